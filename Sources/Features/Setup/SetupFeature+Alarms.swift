package import Alarms

extension SetupFeature: RaisesAlarms {
    package var alarms: [AlarmKind] { [.recoveryKitStale] }
}

extension AlarmKind {
    package static let recoveryKitStale = AlarmKind(
        "recovery-kit-stale",
        raiseDelay: 5_000,
        parts: ["ca", "secrets-key", "backup-key"],
        nextStep: "Run 'thalweg cluster recovery-kit FILE', and keep that file away from the cluster."
    )
}
