/// What a node finds about itself.
extension AlarmKind {
    static let ofNode: [AlarmKind] = [
        .diskStalled, .diskSpace, .shareUnavailable, .memoryHigh, .clockSkew, .clockJump, .certificateExpiry,
        .stateMismatch, .oldCopy, .fileDamage, .featureLevel,
    ]

    package static let diskStalled = AlarmKind(
        "disk-stalled",
        nextStep: "Check the disk with 'dmesg' and 'iostat -x 1'."
    )
    static let diskSpace = AlarmKind(
        "disk-space",
        nextStep: "Free some space or enlarge the volume. Never delete files inside the data folder."
    )
    static let shareUnavailable = AlarmKind(
        "share-unavailable",
        raiseDelay: 5_000,
        nextStep: "Mount the folder, or repair its server. The node then goes on by itself."
    )
    static let memoryHigh = AlarmKind(
        "memory-high",
        raiseDelay: 30_000,
        nextStep: "Give the node more memory, or restart it while all other nodes are up."
    )
    static let clockSkew = AlarmKind(
        "clock-skew",
        raiseDelay: 5_000,
        nextStep: "Check the node's time service with 'chronyc tracking'."
    )
    static let clockJump = AlarmKind(
        "clock-jump",
        raiseDelay: 5_000,
        nextStep: "Check the date. If it is right, run 'thalweg cluster confirm-time'; else correct the clocks."
    )
    static let certificateExpiry = AlarmKind(
        "certificate-expiry",
        nextStep: "Renew it and reload the node. If it is the authority's, replace that."
    )
    static let stateMismatch = AlarmKind(
        "state-mismatch",
        nextStep: "Run 'thalweg cluster status'. With a majority the node repairs itself."
    )
    static let oldCopy = AlarmKind(
        "old-copy",
        nextStep: "Keep clients away, and copy every node's data folder. Then follow the runbook."
    )
    static let fileDamage = AlarmKind(
        "file-damage",
        nextStep: "Check the disk with 'smartctl -a', and the node's log for whether it repaired itself."
    )
    static let featureLevel = AlarmKind(
        "feature-level",
        raiseDelay: 3_600_000,
        excuse: .chore,
        nextStep: "Finish the upgrade, so that all nodes run the same version."
    )
}
