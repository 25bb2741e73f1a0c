import Basics

/// Finds the groups that have a leader, and yet can commit nothing. Times are milliseconds in which the node was awake.
struct StandstillDetector: Sendable {
    /// Longer than an election, and than a write to a busy disk.
    private static let patience: Int64 = 5_000

    /// The groups that have something to commit, and since when they have committed nothing.
    private var waiting: [GroupID: (commit: LogIndex, since: Int64)] = [:]

    /// - Returns: why, by group.
    mutating func observe(_ picture: ClusterHealth, now: Int64) -> [GroupID: String] {
        let before = exchange(&waiting, with: [:])
        var reasons: [GroupID: String] = [:]
        for (group, (_, lead)) in picture.leads {
            let voters = picture.voters(of: lead).map { picture[$0] }
            guard !voters.isEmpty else { continue }
            if let reason = Self.lackOfSpace(among: voters) {
                reasons[group] = reason
                continue
            }
            // A disk that hangs reports no entries, so those that wait for it are not seen.
            let isStalled = voters.count { $0?.heartbeat?.has(.diskStalled) != true } * 2 <= voters.count
            guard isStalled || lead.followers.contains(where: { $0.match > lead.commitIndex }) else { continue }
            let since = before[group].flatMap { $0.commit == lead.commitIndex ? $0.since : nil } ?? now
            waiting[group] = (lead.commitIndex, since)
            guard now - since > Self.patience else { continue }
            reasons[group] =
                isStalled ? "the disks of most of its voters hang" : "no majority has stored its entries for 5 s"
        }
        return reasons
    }

    /// Known without any command, so that an idle cluster tells the truth too.
    private static func lackOfSpace(among voters: [ClusterHealth.Entry?]) -> String? {
        let running = voters.compactMap { $0 }.filter { !$0.liveness.isDown && $0.liveness != .stopped }
        var full = running.filter { $0.heartbeat?.storesNoEntries == true }
        if full.isEmpty || (running.count - full.count) * 2 > voters.count {
            // A voter that still stores entries may have too little room to lead.
            guard !running.isEmpty, running.allSatisfy({ $0.heartbeat?.has(.diskSpace) == true }) else { return nil }
            full = running
        }
        let names = full.map { "node \($0.node)" }.joined(separator: " and ")
        return "the disk is nearly full on \(names); free some space"
    }
}

extension Heartbeat {
    /// Ends the summary of `disk-space` on a node that refuses its leader's entries. Earlier releases say so too.
    static let replicationStop = "executing and replicating commands"

    var storesNoEntries: Bool {
        findings.contains {
            $0.isOf(.diskSpace) && $0.summary.hasSuffix("\(Self.replicationStop).")
        }
    }

    fileprivate func has(_ kind: AlarmKind) -> Bool {
        findings.contains { $0.isOf(kind) && $0.severity == .critical }
    }
}
