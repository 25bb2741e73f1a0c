import Basics

extension NodeID {
    /// The source of alarms about the node.
    var source: String { "node-\(self)" }
}

/// Finds a node's own problems.
struct NodeChecks {
    private static let clockLimitMilliseconds: UInt64 = 500
    private static let lowDiskBytes: UInt64 = 1 << 30
    private static let day: Int64 = 86_400

    let node: NodeID
    let facts: NodeFacts
    let peers: [PeerReport]
    let isDiskStalled: Bool
    let policy: AlarmPolicy

    var findings: [Finding] {
        let stall = isDiskStalled ? finding(.diskStalled, .critical, "writes to its disk take more than 2 s") : nil
        let state = facts.stateTrouble.map { finding(.stateMismatch, .critical, $0) }
        let copy = facts.oldCopy.map { finding(.oldCopy, .critical, $0) }
        let damage = facts.fileDamage.map { finding(.fileDamage, .critical, $0) }
        let backup = facts.backupTrouble.map {
            finding(.backupUnrestorable, .critical, "a trial restore failed: \($0)")
        }
        let gone = facts.goneBackups.map { finding(.backupsGone, .critical, $0) }
        let other = facts.otherHistory.map { finding(.otherHistory, .critical, $0) }
        let hold = facts.holdReason.map { finding(.held, facts.isHoldUrgent ? .critical : .warning, $0) }
        let unsaved = facts.holdSaveFailure.map {
            finding(.holdUnsaved, .critical, "a restart would undo the last change of its hold. \($0)")
        }
        let jump = facts.clockJump.map { finding(.clockJump, $0.isLeap ? .critical : .warning, $0.text) }
        return [
            hold, stall, space, memory, clock, jump, certificate, state, copy, damage, backup, oldBackup, oldArchive,
            gone, other, unsaved, facts.shareTrouble.map { finding(.shareUnavailable, .warning, $0) },
        ]
        .compactMap { $0 }
    }

    /// Each node watches its own location, since a fresh backup elsewhere does not replace it.
    private var oldBackup: Finding? {
        guard let age = facts.backupAgeSeconds, age > policy.backupAgeSeconds else { return nil }
        let text = "'\(facts.backupLocation)' has had no backup for \(spoken(seconds: age))"
        return finding(.backupOld, .warning, text + (facts.backupFailure.map { ": \($0)" } ?? ""))
    }

    private var oldArchive: Finding? {
        let limit = min(policy.backupLogAgeSeconds, policy.backupAgeSeconds)
        guard let delay = facts.archiveDelaySeconds, delay > limit else { return nil }
        let text = "the log has not been archived to '\(facts.backupLocation)' for \(spoken(seconds: delay))"
        return finding(.backupLogOld, .warning, text + (facts.archiveFailure.map { ": \($0)" } ?? ""))
    }

    private func finding(_ kind: AlarmKind, _ severity: Severity, _ text: String) -> Finding {
        kind.finding(severity, node.source, "Node \(node): \(text).")
    }

    private var space: Finding? {
        guard let (available, total) = facts.disk else { return nil }
        if facts.isRefusingCommands {
            let stopped = facts.isReplicationPaused && !peers.isEmpty ? Heartbeat.replicationStop : "executing commands"
            return finding(.diskSpace, .critical, "its disk is nearly full, so it has stopped \(stopped)")
        }
        guard available < min(Self.lowDiskBytes, total / 4) else { return nil }
        return finding(.diskSpace, .warning, "only \(available >> 20) MiB are free on its disk")
    }

    private var memory: Finding? {
        guard let (resident, limit) = facts.memory, resident > limit / 10 * 9 else { return nil }
        return finding(.memoryHigh, .warning, "it uses \(resident >> 20) of \(limit >> 20) MiB of memory")
    }

    private var clock: Finding? {
        if let trouble = facts.timeTrouble { return finding(.clockSkew, .critical, trouble) }
        if let stray = facts.strayClock { return finding(.clockSkew, .warning, stray) }
        let offsets = peers.filter { $0.liveness == .up }.compactMap { facts.links[$0.node]?.clockOffsetMilliseconds }
        let large = offsets.map(\.magnitude).filter { $0 > Self.clockLimitMilliseconds }
        guard large.count * 2 > offsets.count, let offset = large.min() else { return nil }
        return finding(.clockSkew, .warning, "its clock differs from the others' by \(offset) ms")
    }

    private var certificate: Finding? {
        let ends = [facts.certificateSecondsLeft, facts.clientCertificateSecondsLeft]
        guard let left = ends.compactMap({ $0 }).min(), left <= 30 * Self.day else { return nil }
        let isOwn = left == facts.certificateSecondsLeft
        let subject = isOwn ? "its certificate, or the authority's," : "its certificate for clients (--tls-cert)"
        let severity: Severity = left <= Self.day ? .critical : left <= 7 * Self.day ? .warning : .info
        let when = left <= 0 ? "has expired" : "expires in \(spoken(seconds: left))"
        return finding(.certificateExpiry, severity, "\(subject) \(when)")
    }
}

extension NodeFacts.Backlog {
    func findings(_ policy: AlarmPolicy) -> [Finding] {
        var found = reported
        if timerDelaySeconds > policy.timerDelaySeconds {
            let text = "Timers are up to \(spoken(seconds: timerDelaySeconds)) late (\(dueTimers) due)."
            found.append(AlarmKind.timersOverdue.finding(.warning, "engine", text))
        }
        if brokenSchedules > 0 || scheduleDelaySeconds > policy.timerDelaySeconds {
            let text =
                brokenSchedules > 0
                ? "Schedules are broken and do not fire: \(brokenSchedules)."
                : "Schedules are up to \(spoken(seconds: scheduleDelaySeconds)) late."
            found.append(AlarmKind.schedulesOverdue.finding(.warning, "schedules", text))
        }
        if lostRuns > 0 {
            let text = "Runs were missed or have failed in the last hour: \(lostRuns)."
            found.append(AlarmKind.runsMissed.finding(.warning, "schedules", text))
        }
        for runs in failedRuns {
            let name = (runs.tenant.map { "\($0)/" } ?? "") + runs.schedule
            let text =
                "A run of schedule '\(name)' has failed: instance \(runs.latestInstance) has an incident."
                + (runs.count > 1 ? " Earlier failed runs: \(runs.count - 1)." : "")
            found.append(AlarmKind.runFailed.finding(.warning, "schedule-\(name)", text))
        }
        found += lapses.compactMap { $0.finding(policy, beside: failedRuns) }
        let unattended = jobs.filter { !$0.value.isWorkedOn && $0.value.oldestSeconds > policy.jobWaitSeconds }
        for (type, queue) in unattended.sorted(by: { $0.key < $1.key }) {
            let text =
                "No worker takes jobs of type '\(type.prefix(100))': \(queue.waiting) waiting, "
                + "the oldest for \(spoken(seconds: queue.oldestSeconds))."
            found.append(AlarmKind.jobsUnattended.finding(.warning, "job-\(type)", text))
        }
        return found
    }
}

/// A duration in the largest unit of which it has at least two.
func spoken(seconds: Int64) -> String {
    let units: [(seconds: Int64, name: String)] = [(86_400, "days"), (3_600, "hours"), (60, "minutes")]
    guard let unit = units.first(where: { seconds >= 2 * $0.seconds }) else { return "\(seconds) s" }
    return "\(seconds / unit.seconds) \(unit.name)"
}
