package import Alarms

extension SettingsFeature: RaisesAlarms {
    package var alarms: [AlarmKind] { [.settingsDiffer, .settingsUnusable, .retentionUnknown] }
}

extension AlarmKind {
    package static let settingsDiffer = AlarmKind(
        "settings-differ",
        raiseDelay: 5_000,
        source: "?",
        excuse: .chore,
        nextStep: "Give the nodes the same value, with 'thalweg settings' or 'thalweg cluster setup'."
    )
    static let settingsUnusable = AlarmKind(
        "settings-unusable",
        raiseDelay: 5_000,
        nextStep: "Give the node what it lacks, or change the setting with 'thalweg settings set'."
    )
    static let retentionUnknown = AlarmKind(
        "retention-unknown",
        raiseDelay: 3_600_000,
        source: "?",
        nextStep: "Set it with 'thalweg settings set', and restart the nodes."
    )
}
