package import Alarms

extension DrillsFeature: RaisesAlarms {
    package var alarms: [AlarmKind] { [.levelKept, .drillFailed] }
}

extension AlarmKind {
    /// Its number changes only with an upgrade, which is when people read it.
    package static let levelKept = AlarmKind(
        "level-kept",
        raiseDelay: 2_000,
        excuse: .chore,
        followsSummary: true,
        nextStep: "Run 'thalweg cluster upgrade --finish' once you will not go back to the old release."
    )
    static let drillFailed = AlarmKind(
        "drill-failed",
        source: "drill-?",
        staysUntilAcknowledged: true,
        nextStep: "Read the report, fix the cause, and run the drill again."
    )
}
