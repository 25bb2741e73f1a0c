import Glibc
import Node

/// What has protected a folder's data, so that a forgotten option exposes nothing.
package struct Protections: SettingsFile {
    package enum Kind: String, CaseIterable, Codable, Sendable {
        case logins
        case backupKey = "backup-key"
        case lakeMasks = "lake-masks"

        package var options: [String] {
            switch self {
            case .logins: ["auth"]
            case .backupKey: ["backup-key-file"]
            case .lakeMasks: [Protections.excluding, Protections.masking]
            }
        }
    }

    package static let fileName = "protections.json"
    package static let remedy = "Delete it; the node then keeps the protection of its last start"
    private static let excluding = "lake-exclude-variable"
    private static let masking = "lake-mask-variable"

    private var hasLogins = false
    private var hasBackupKey = false
    /// Whether the operator wants plain backups, although the node manages its own keys.
    package private(set) var declinesBackupKey = false
    /// The lake's rules, in lower case and sorted.
    private var excluded: [String] = []
    private var masked: [String] = []

    package init() {}

    /// What these options of `serve` give.
    package init(_ options: [String: [String]]) {
        func names(_ option: String) -> [String] {
            let words = (options[option] ?? []).flatMap { $0.split { $0 == "," || $0 == " " } }
            return Set(words.map { $0.lowercased() }).sorted()
        }
        hasLogins = options["auth"]?.last == "true"
        hasBackupKey = options["backup-key-file"] != nil
        (excluded, masked) = (names(Self.excluding), names(Self.masking))
    }

    /// A folder that was restored, or last served by release 0.5.0, has only the options of its last start.
    package init(folder: String) throws {
        self = try Self.load(from: folder) ?? Self(Self.lastOptions(in: folder) ?? [:])
    }

    /// The options of a folder's last start, with the settings that apply to it; nil if it has recorded none.
    package static func lastOptions(in folder: String) -> [String: [String]]? {
        guard let own = try? DataFolder.lastOptions(in: folder) else { return nil }
        let entries = (try? StoredSettings.load(from: folder))?.entries ?? []
        let settings = entries.filter { $0.site == nil || $0.site == own["site"]?.last }.map { ($0.name, $0.values) }
        return Dictionary(settings) { $1 }.merging(own) { $1 }
    }

    package func adding(_ other: Protections) -> Protections {
        var sum = self
        sum.hasLogins = hasLogins || other.hasLogins
        sum.hasBackupKey = hasBackupKey || other.hasBackupKey
        sum.declinesBackupKey = declinesBackupKey && !other.hasBackupKey
        sum.excluded = Set(excluded + other.excluded).sorted()
        sum.masked = Set(masked + other.masked).sorted()
        return sum
    }

    /// What remains uncovered by the other. A wider pattern covers a name, and excluding covers masking.
    package func subtracting(_ other: Protections) -> Protections {
        func isCovered(_ name: String, by rules: [String]) -> Bool {
            let isPlain = !name.contains { $0 == "*" || $0 == "?" }
            return rules.contains { $0 == name || isPlain && !$0.contains("[") && fnmatch($0, name, FNM_NOESCAPE) == 0 }
        }
        var rest = self
        rest.hasLogins = hasLogins && !other.hasLogins
        rest.hasBackupKey = hasBackupKey && !other.hasBackupKey
        rest.excluded.removeAll { isCovered($0, by: other.excluded) }
        rest.masked.removeAll { isCovered($0, by: other.excluded + other.masked) }
        return rest
    }

    package mutating func turnOff(_ kind: Kind) {
        switch kind {
        case .logins: hasLogins = false
        case .backupKey: (hasBackupKey, declinesBackupKey) = (false, true)
        case .lakeMasks: (excluded, masked) = ([], [])
        }
    }

    /// Why the folder must not be served with these options; nil if it may. A server that writes no backups or no lake
    /// needs no protection for them.
    package func objection(to options: [String: [String]], folder: String) -> String? {
        let lost = subtracting(Protections(options))
        let rules =
            lost.excluded.map { "--\(Self.excluding) '\($0)'" } + lost.masked.map { "--\(Self.masking) '\($0)'" }
        let checks: [(isLost: Bool, kind: Kind, name: String, option: String)] = [
            (lost.hasLogins, .logins, "logins", "--auth"),
            (lost.hasBackupKey && options["backup-dir"] != nil, .backupKey, "a backup key", "--backup-key-file"),
            (!rules.isEmpty && options["lake"] != nil, .lakeMasks, "masks for the lake", rules.joined(separator: " ")),
        ]
        let texts = checks.filter(\.isLost).map {
            "'\(folder)' has had \($0.name). Add \($0.option), or turn that off with: thalweg unprotect "
                + "\($0.kind.rawValue) --data \(folder)"
        }
        return texts.isEmpty ? nil : texts.joined(separator: "\n")
    }
}

extension OptionLayers {
    package var words: [String: [String]] { values.mapValues(\.words) }

    /// Takes other settings. A protection that they drop is turned off, since an administrator has asked for that.
    package mutating func change(to settings: StoredSettings) {
        let before = Protections(words)
        stored = settings
        protections = protections.subtracting(before.subtracting(Protections(words)))
    }
}
