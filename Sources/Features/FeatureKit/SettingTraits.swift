package import CommandParsing
package import StateMachine

/// How an option of `serve` behaves as a setting of the cluster (`docs/internals/node.md`).
package struct SettingTraits: Sendable {
    /// What the cluster stores.
    package enum Form: String, Sendable {
        case value
        /// The content of the file that the option names.
        case file
        /// The same, encrypted with the secrets key.
        case secretFile
    }

    /// Which nodes must have the same value, or raise an alarm.
    package enum Agreement: Sendable {
        case none
        case all
        /// All, except that a site's own setting may differ.
        case site
    }

    package var form = Form.value
    package var agreement = Agreement.none
    /// Whether the data folder remembers the value, because the default might delete more.
    package var isRemembered = false
    /// The value to use in a folder whose earlier value is not known.
    package var keepingAll: String?
    /// The option without which a stored value is not used.
    package var companion: String?
    /// For a file that a running node can read again: the content that means the same as no file.
    package var blank: String?
    /// For a folder: whether the node does not create it.
    package var mustExist = false
    /// For a duration or a number of megabytes: the data that a smaller value deletes.
    package var deletes: String?
    /// For a secret: how the names of the settings begin that must not be used without it.
    package var family: String?
    /// Whether a running node follows a change.
    package var isLive = false
    /// The feature level of the first release that starts with it.
    package var level = FeatureLevel.first

    package static let live = SettingTraits(agreement: .site, isLive: true)
    package static let plain = SettingTraits()
    package static let agreed = SettingTraits(agreement: .all)
    package static let agreedInSite = SettingTraits(agreement: .site)
    package static let existingFolder = SettingTraits(mustExist: true)
    package static let file = SettingTraits(form: .file)
    package static let secretFile = SettingTraits(form: .secretFile)

    package static func secretFile(of family: String) -> SettingTraits {
        SettingTraits(form: .secretFile, family: family)
    }

    package static func reloadedSecretFile(blank: String) -> SettingTraits {
        SettingTraits(form: .secretFile, blank: blank)
    }

    /// How long data is kept.
    package static func retention(with companion: String? = nil) -> SettingTraits {
        SettingTraits(agreement: .site, isRemembered: true, keepingAll: "36500d", companion: companion)
    }

    package func deleting(_ data: String) -> SettingTraits {
        var traits = self
        traits.deletes = data
        return traits
    }

    /// For a setting that the previous release lacks.
    package func since(_ level: FeatureLevel) -> SettingTraits {
        var traits = self
        traits.level = level
        return traits
    }

    /// A limit that nodes may choose differently, such as a grace period or disk space.
    package static func remembered(with companion: String? = nil) -> SettingTraits {
        SettingTraits(isRemembered: true, companion: companion)
    }
}

extension ArgumentHelp {
    /// The help of an option that `thalweg settings` can set. Never use it for keys, or for access to a machine.
    package static func setting(
        _ abstract: String,
        valueName: String? = nil,
        _ setting: SettingTraits = .plain,
        within range: ClosedRange<Int>? = nil,
        traits: [OptionTrait] = []
    ) -> ArgumentHelp {
        self.local(abstract, valueName: valueName, within: range, traits: traits).annotated(setting)
    }
}
