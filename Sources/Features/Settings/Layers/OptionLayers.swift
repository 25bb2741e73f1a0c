import BackupCore
package import CommandParsing
package import FeatureKit

/// The value of an option on one node, and the layer that it comes from.
package struct LayeredValue: Equatable, Sendable {
    package enum Source: String, Codable, CaseIterable, Sendable {
        case commandLine, site, cluster, remembered
        /// The folder's earlier retention is not known, so everything is kept.
        case unknown
        case `default`
    }

    package var words: [String]
    package var source: Source
    /// The stored setting, if it is the source.
    package var entry: StoredSettings.Entry?

    init(_ words: [String], from source: Source) {
        self.words = words
        self.source = source
    }

    init(_ entry: StoredSettings.Entry) {
        self.init(entry.values, from: entry.site == nil ? .cluster : .site)
        self.entry = entry
    }
}

/// Decides each option of `serve`: command line, site, cluster, remembered value, default. Pure.
package struct OptionLayers: Sendable {
    /// The options that can be settings.
    package let declarations: [SettingDeclaration]
    package let declared: ServeOptions
    package let optionNames: Set<String>
    private let flagNames: Set<String>
    package var commandLine: OptionWords
    package var stored = StoredSettings()
    package var remembered = RememberedOptions()
    package var retentions = Retentions()
    package var protections = Protections()
    /// Whether only the command line and the retentions count.
    package var isRescue = false
    /// Count before all layers, to check values that no node would use yet.
    package var trial: [StoredSettings.Entry] = []
    /// What the node could not decrypt at its start.
    private var sealed: [StoredSettings.Entry] = []

    package init(_ options: [OptionSummary], commandLine: OptionWords) {
        declarations = options.compactMap(SettingDeclaration.init)
        declared = ServeOptions(options)
        optionNames = Set(options.map(\.name))
        flagNames = Set(options.filter(\.isFlag).map(\.name))
        self.commandLine = commandLine
    }

    package subscript(name: String) -> SettingDeclaration? { declarations.first { $0.name == name } }

    package var site: String? { (commandLine["site"] ?? ownOptions["site"])?.last }

    private var ownOptions: OptionWords { isRescue ? [:] : remembered.values }

    /// The options that have another value than their default.
    package var values: [String: LayeredValue] {
        var values = allValues
        for declaration in declarations where !applies(declaration, among: values) {
            // On the command line it stays, and is a mistake.
            if values[declaration.name]?.source != .commandLine { values[declaration.name] = nil }
        }
        return values
    }

    /// False for a retention of something that the node does not keep, such as backups.
    package func applies(_ declaration: SettingDeclaration, among values: [String: LayeredValue]) -> Bool {
        declaration.traits.companion.map { values[$0] != nil } ?? true
    }

    /// From the lowest layer to the highest.
    private var allValues: [String: LayeredValue] {
        var values: [String: LayeredValue] = [:]
        for name in retentions.unknown {
            values[name] = self[name]?.traits.keepingAll.map { LayeredValue([$0], from: .unknown) }
        }
        for (name, word) in retentions.values where self[name]?.traits.isRemembered == true {
            values[name] = LayeredValue([word], from: .remembered)
        }
        for (name, words) in ownOptions { values[name] = LayeredValue(words, from: .remembered) }
        // An entry without a site comes before those of the sites.
        for entry in entries { values[entry.name] = LayeredValue(entry) }
        for (name, words) in commandLine { values[name] = LayeredValue(words, from: .commandLine) }
        for entry in trial { values[entry.name] = LayeredValue(entry) }
        return values
    }

    /// The stored settings that concern this node.
    package var entries: [StoredSettings.Entry] {
        let families = unreadable.compactMap { self[$0.name]?.traits.family }
        return (isRescue ? [] : stored.entries).filter { entry in
            (entry.site == nil || entry.site == site) && !sealed.contains(entry)
                && !families.contains { entry.name.hasPrefix($0) }
        }
    }

    /// The settings that the node does without, until they are set again or it starts with their key.
    package var unreadable: [StoredSettings.Entry] { sealed.filter(stored.entries.contains) }

    /// Does without the secrets that cannot be decrypted, as after a restore with an older recovery kit. Only a node
    /// that serves can be given new ones.
    package mutating func setAside(where isUnreadable: (StoredSettings.Entry) throws -> Bool) rethrows {
        // Without a site's value, that of the cluster applies.
        while let entry = try entries.first(where: {
            try self[$0.name]?.traits.form == .secretFile && values[$0.name]?.entry == $0 && isUnreadable($0)
        }) {
            sealed.append(entry)
        }
    }

    /// The options that come from the settings or the machine's remembered options, sorted.
    package var inheritedNames: [String] {
        Set(entries.map(\.name) + ownOptions.keys).subtracting(commandLine.keys).sorted()
    }

    /// What the folder must remember of a start with these layers.
    package var nextRetentions: Retentions {
        var next = retentions
        for (name, value) in allValues where self[name]?.traits.isRemembered == true && value.source != .unknown {
            next.values[name] = value.words.last
            next.unknown.removeAll { $0 == name }
        }
        return next
    }

    /// Whether some retention is longer than with the other values. One without a value or a default is for ever.
    package func keepsLonger(than others: [String: LayeredValue]) -> Bool {
        let values = values
        return declarations.contains { declaration in
            func duration(_ values: [String: LayeredValue]) -> Duration? {
                (values[declaration.name]?.words.last ?? declaration.defaultValue).flatMap { Duration(option: $0) }
            }
            guard declaration.traits.isRemembered || declaration.traits.agreement != .none,
                applies(declaration, among: others), let other = duration(others)
            else { return false }
            return duration(values).map { $0 > other } ?? true
        }
    }

    /// Treats the folder as one whose retentions were never recorded.
    package mutating func forgetRetentions() {
        retentions = Retentions()
        retentions.unknown = declarations.filter { $0.traits.keepingAll != nil }.map(\.name).sorted()
    }

    /// What backups record beside the command line: the machine's own options, and whether a setting names a bucket,
    /// so that a restore names its variables. The settings come back with the data.
    package var recordedArguments: [String] {
        values.sorted { $0.key < $1.key }.flatMap { name, value -> [String] in
            let isBucket = value.entry != nil && value.words.contains { $0.hasPrefix("s3://") }
            if isBucket { return [RecordedOptions.bucketSetting] }
            guard value.source == .remembered && ownOptions[name] != nil else { return [] }
            guard flagNames.contains(name) else { return value.words.map { "--\(name)=\($0)" } }
            return value.words.last == "true" ? ["--\(name)"] : []
        }
    }
}
