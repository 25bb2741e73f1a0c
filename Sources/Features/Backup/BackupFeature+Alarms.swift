package import Alarms
package import Basics

extension BackupFeature: ChecksNode {
    package var alarms: [AlarmKind] { [.backupLogOld, .backupUnrestorable, .backupsGone] }

    package func findings(about node: NodeID, facts: NodeFacts, policy: AlarmPolicy) -> [Finding] {
        var found: [Finding] = []
        func add(_ kind: AlarmKind, _ severity: Severity, _ text: String, because reason: String? = nil) {
            found.append(kind.finding(severity, about: node, text + (reason.map { ": \($0)" } ?? "")))
        }
        if let trouble = facts.backupTrouble {
            add(.backupUnrestorable, .critical, "a trial restore failed", because: trouble)
        }
        // Each node watches its own location, since a fresh backup elsewhere does not replace it.
        if let age = facts.backupAgeSeconds, age > policy.backupAgeSeconds {
            let text = "'\(facts.backupLocation)' has had no backup for \(spoken(seconds: age))"
            add(.backupOld, .warning, text, because: facts.backupFailure)
        }
        if let delay = facts.archiveDelaySeconds, delay > min(policy.backupLogAgeSeconds, policy.backupAgeSeconds) {
            let text = "the log has not been archived to '\(facts.backupLocation)' for \(spoken(seconds: delay))"
            add(.backupLogOld, .warning, text, because: facts.archiveFailure)
        }
        if let advice = facts.goneBackups { add(.backupsGone, .critical, advice) }
        return found
    }
}

extension AlarmKind {
    static let backupLogOld = AlarmKind(
        "backup-log-old",
        needsQuorum: true,
        nextStep: "Check that node's backup location. Until it works, a restore from there loses recent work."
    )
    static let backupUnrestorable = AlarmKind(
        "backup-unrestorable",
        nextStep: "Fix the cause, then run 'thalweg backup'. The new backup is verified at once."
    )
    static let backupsGone = AlarmKind(
        "backups-gone",
        raiseDelay: 2_000,
        nextStep: "Mount the backups' storage. If they are lost for good, run 'thalweg backup --anew'."
    )
}
