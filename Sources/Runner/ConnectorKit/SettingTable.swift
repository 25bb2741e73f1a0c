import FEELChecking
package import JSON

/// An input, header, property or function of a connector.
package struct ConnectorSetting: Sendable {
    package enum Support: String, Sendable {
        case implemented, unsupported
        /// It is accepted, and there is nothing for it to do.
        case withoutEffect = "without effect"
    }

    enum Trait {
        case required
        /// It is an identifier rather than a credential.
        case naming
        /// It decides which server the connector connects to.
        case destination
        /// Versions that were deployed before level 3 ignore it.
        case added
        /// Those versions have no default for it.
        case addedDefault
        /// Those versions may have a value that is not among its choices.
        case addedCheck
    }

    package let name: String
    package let meaning: String
    package let defaultValue: String?
    /// The values that work here; empty for any.
    package let choices: [String]
    package let support: Support
    let traits: [Trait]

    init(
        _ name: String,
        _ meaning: String = "",
        default value: String? = nil,
        oneOf choices: [String] = [],
        support: Support = .implemented,
        is traits: [Trait] = []
    ) {
        (self.name, self.meaning, defaultValue) = (name, meaning, value)
        (self.choices, self.support, self.traits) = (choices, support, traits)
    }

    static func flag(_ name: String, _ meaning: String, default value: Bool? = false, is traits: [Trait] = []) -> Self {
        Self(name, meaning, default: value.map { String($0) }, oneOf: ["true", "false"], is: traits + [.addedCheck])
    }

    /// - Parameter advice: what to do instead.
    static func unsupported(_ name: String, _ advice: String) -> Self { Self(name, advice, support: .unsupported) }

    /// The value as the table spells it; nil if it is none of the choices.
    func choice(_ text: String) -> String? { choices.first { $0.lowercased() == text.lowercased() } }
}

/// A setting of a connector that does not take effect.
package struct ConnectorFinding: Hashable, Sendable {
    /// Whether the connector refuses to work, rather than going on without the setting.
    package let isUnsupported: Bool
    package let text: String

    /// With a full stop, unless it ends with the checker's code.
    package var sentence: String { text.hasSuffix("]") ? text : text + "." }

    package init(isUnsupported: Bool, _ text: String) { (self.isUnsupported, self.text) = (isUnsupported, text) }
}

/// All settings of one kind that Camunda documents. Jobs, webhooks, `check` and the manual follow from these tables.
///
/// `isCurrent` is false for a version that was deployed before level 3. It keeps working as it did then.
package struct SettingTable: Sendable {
    package let title: String
    /// What a setting is called, such as "input".
    package let noun: String
    package let settings: [ConnectorSetting]
    /// Equal for all accepted spellings of a name.
    var spelling: @Sendable (String) -> String = { $0 }
    /// Whether it would be unsafe or wrong to go on without this unknown setting.
    var refusesUnknown: @Sendable (String) -> Bool = { _ in false }

    subscript(name: String) -> ConnectorSetting? { settings.first { spelling($0.name) == spelling(name) } }

    func names(_ trait: ConnectorSetting.Trait) -> [String] {
        settings.filter { $0.traits.contains(trait) }.map(\.name)
    }

    /// - Parameter value: nil if it is empty, or not known yet.
    package func finding(_ name: String, _ value: String?, isCurrent: Bool = true) -> ConnectorFinding? {
        let subject = "The \(noun) '\(name.prefix(100))'"
        guard let setting = self[name] else {
            let isRefused = isCurrent && refusesUnknown(name)
            let text = "\(subject) is unknown\(isRefused ? "" : ", and has no effect"). Correct or remove it"
            return ConnectorFinding(isUnsupported: isRefused, text)
        }
        if setting.support == .unsupported {
            let text = "\(subject) is not supported. \(setting.meaning)"
            return ConnectorFinding(isUnsupported: isCurrent && value != nil, text)
        }
        guard let value, !setting.choices.isEmpty, setting.choice(value) == nil else { return nil }
        let isRefused = isCurrent || !setting.traits.contains { $0 == .added || $0 == .addedCheck }
        let text = "\(subject) has a value that is not supported. Use one of \(setting.choices.joined(separator: ", "))"
        return ConnectorFinding(isUnsupported: isRefused, text)
    }

    /// For nested values, whose dotted paths are the names.
    ///
    /// - Parameter allowsOwn: whether an unknown name is reported only if it looks like a typo.
    func findings(in values: JSONValue, below prefix: String = "", isCurrent: Bool, allowsOwn: Bool)
        -> [ConnectorFinding]
    {
        (values.objectValue?.members ?? []).flatMap { member -> [ConnectorFinding] in
            let path = prefix + member.key
            if settings.contains(where: { $0.name.hasPrefix(path + ".") }) {
                return findings(in: member.value, below: path + ".", isCurrent: isCurrent, allowsOwn: allowsOwn)
            }
            if allowsOwn, self[path] == nil {
                var known = NameScope()
                known.declare(settings.map(\.name))
                guard known.intended(by: path) != nil else { return [] }
            }
            return finding(path, member.value.input(""), isCurrent: isCurrent).map { [$0] } ?? []
        }
    }

    /// The value that applies: the given one or the default, spelt as in the table.
    func value(of setting: ConnectorSetting, given: String?, isCurrent: Bool) -> String? {
        if !isCurrent, setting.traits.contains(.added) { return nil }
        if let given { return setting.choice(given) ?? given }
        return isCurrent || !setting.traits.contains(.addedDefault) ? setting.defaultValue : nil
    }

    /// Nested values with their defaults.
    package func applied(to values: JSONValue, isCurrent: Bool) -> JSONValue {
        settings.reduce(values) { values, setting in
            let given = values.input(setting.name)
            let applying = value(of: setting, given: given, isCurrent: isCurrent)
            return applying == given ? values : values.settingInput(setting.name, to: applying.map { .string($0) })
        }
    }
}

extension JSONValue {
    /// A copy with another value at a dotted path.
    package func settingInput(_ path: String, to value: JSONValue?) -> JSONValue {
        let names = path.split(separator: ".", maxSplits: 1).map(String.init)
        var object = objectValue ?? JSONObject()
        let inner = names.count == 1 ? value : (object[names[0]] ?? .null).settingInput(names[1], to: value)
        object.set(names[0], inner ?? .null)
        return .object(object)
    }
}
