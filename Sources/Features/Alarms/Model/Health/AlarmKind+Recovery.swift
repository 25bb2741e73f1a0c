/// About backups, holds and takeovers.
extension AlarmKind {
    static let ofRecovery: [AlarmKind] = [.otherHistory, .held, .holdUnsaved, .takeover, .workSetAside]

    package static let backupOld = AlarmKind(
        "backup-old",
        nextStep: "Look for the reason in the log, check the backup folder, and take a backup now."
    )
    package static let otherHistory = AlarmKind(
        "other-history",
        nextStep: "Choose: restore the backup that the alarm names, or run 'thalweg backup keep-history'."
    )
    static let held = AlarmKind(
        "held",
        raiseDelay: 2_000,
        nextStep: "Run 'thalweg hold'. Lift it only when no other copy of the cluster runs."
    )
    static let holdUnsaved = AlarmKind(
        "hold-unsaved",
        raiseDelay: 2_000,
        nextStep: "Repair the node's disk, and do not restart the node until this alarm has cleared."
    )
    static let takeover = AlarmKind(
        "takeover",
        nextStep: "Send clients to the new site, and keep them away from the old one."
    )
    static let workSetAside = AlarmKind(
        "work-set-aside",
        staysUntilAcknowledged: true,
        nextStep: "Submit that work again where needed, then acknowledge the alarm, which clears it."
    )
}
