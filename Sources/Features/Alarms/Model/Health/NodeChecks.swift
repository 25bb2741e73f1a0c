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
    let kinds: AlarmKinds

    var findings: [Finding] {
        let stall = isDiskStalled ? finding(.diskStalled, .critical, "writes to its disk take more than 2 s") : nil
        let state = facts.stateTrouble.map { finding(.stateMismatch, .critical, $0) }
        let copy = facts.oldCopy.map { finding(.oldCopy, .critical, $0) }
        let damage = facts.fileDamage.map { finding(.fileDamage, .critical, $0) }
        let other = facts.otherHistory.map { finding(.otherHistory, .critical, $0) }
        let hold = facts.holdReason.map { finding(.held, facts.isHoldUrgent ? .critical : .warning, $0) }
        let unsaved = facts.holdSaveFailure.map {
            finding(.holdUnsaved, .critical, "a restart would undo the last change of its hold. \($0)")
        }
        let jump = facts.clockJump.map { finding(.clockJump, $0.isLeap ? .critical : .warning, $0.text) }
        let first = [hold, stall, space, memory, clock, jump, certificate, state, copy, damage].compactMap { $0 }
        let ofFeatures = kinds.nodeChecks.flatMap { $0.findings(about: node, facts: facts, policy: policy) }
        let share = facts.shareTrouble.map { finding(.shareUnavailable, .warning, $0) }
        return first + ofFeatures + [other, unsaved, share].compactMap { $0 }
    }

    private func finding(_ kind: AlarmKind, _ severity: Severity, _ text: String) -> Finding {
        kind.finding(severity, about: node, text)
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
    func findings(_ policy: AlarmPolicy, kinds: AlarmKinds) -> [Finding] {
        var found = reported
        if timerDelaySeconds > policy.timerDelaySeconds {
            let text = "Timers are up to \(spoken(seconds: timerDelaySeconds)) late (\(dueTimers) due)."
            found.append(AlarmKind.timersOverdue.finding(.warning, "engine", text))
        }
        found += kinds.backlogChecks.flatMap { $0.findings(in: self, policy: policy) }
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
package func spoken(seconds: Int64) -> String {
    let units: [(seconds: Int64, name: String)] = [(86_400, "days"), (3_600, "hours"), (60, "minutes")]
    guard let unit = units.first(where: { seconds >= 2 * $0.seconds }) else { return "\(seconds) s" }
    return "\(seconds / unit.seconds) \(unit.name)"
}
