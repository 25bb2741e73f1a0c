package import CommandParsing
package import FeatureKit
import StateMachine

/// An option of `serve` that can be a setting of the cluster.
package struct SettingDeclaration: Sendable {
    package let option: OptionSummary
    package let traits: SettingTraits
    package let defaultValue: String?

    /// Nil for an option that stays local.
    package init?(_ option: OptionSummary) {
        guard let traits = option.annotations.compactMap({ $0 as? SettingTraits }).first else { return nil }
        self.option = option
        self.traits = traits
        defaultValue = option.isFlag ? "false" : option.defaultText ?? Self.statedDefault(in: option.abstract)
    }

    package var name: String { option.name }
    /// Whether the previous release would not start with it, so that it needs the next feature level.
    package var isAdded: Bool { self.traits.level > .floor }

    /// An optional property has no default that the parser knows, but its help states one.
    private static func statedDefault(in help: String) -> String? {
        let words = help.split(separator: " ")
        let value = zip(words, words.dropFirst()).first { $0.hasSuffix("Default:") && $1.first?.isNumber == true }?.1
        return value.map { String($0.prefix { $0.isLetter || $0.isNumber }) }
    }

    /// A stored value as people may see it.
    package func text(of entry: StoredSettings.Entry) -> String {
        switch traits.form {
        case .value: entry.values.joined(separator: ", ")
        case .file: "(file of \(entry.values.joined().utf8.count) bytes)"
        case .secretFile: "(encrypted)"
        }
    }

    func text(_ value: LayeredValue) -> String { value.entry.map(text(of:)) ?? value.words.joined(separator: ", ") }

    /// Equal for values that do the same, such as `24h` and `1d`, or a default and its explicit form.
    func meaning(of value: LayeredValue?) -> [String] {
        (value?.words ?? defaultValue.map { [$0] } ?? []).map { Self.meaning(of: $0) }
    }

    static func meaning(of word: String) -> String { Duration(option: word).map { "\($0)" } ?? word }

    /// A duration's seconds, or a number; nil for anything else.
    static func magnitude(of word: String) -> Int64? {
        Duration(option: word)?.components.seconds ?? Int64(word)
    }
}
