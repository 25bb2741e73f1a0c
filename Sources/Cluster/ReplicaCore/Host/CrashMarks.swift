package import Identifiers
import RaftCore
package import StateMachine

/// What ended processes, and how often.
package struct CrashRecord: Hashable, Sendable {
    package var group: GroupID
    package var mark: ExecutionMark
    package var times: UInt8

    package init(group: GroupID, mark: ExecutionMark, times: UInt8) {
        self.group = group
        self.mark = mark
        self.times = times
    }
}

/// What has ended processes of the cluster, as far as a node knows: one poisoned command or timer is put aside after
/// its second crash, wherever that was (`docs/internals/commands.md`). Nothing is forgotten before it is quarantined by
/// a committed event.
package struct CrashMarks: Sendable {
    /// How often a command may end processes before it is put aside.
    package static let limit = 2

    private struct Subject: Hashable {
        var group: GroupID
        var mark: ExecutionMark
    }

    /// What has ended this node's process.
    package private(set) var own: [CrashRecord]
    private var others: [NodeID: [CrashRecord]] = [:]
    private var reported: Set<Subject> = []

    package init(own: [CrashRecord]) { self.own = own }

    /// Takes note of what has ended the process of another node.
    package mutating func note(_ records: [CrashRecord], of node: NodeID) { others[node] = records }

    /// What is to be put aside and was not reported yet, with what each group's replica is to be told.
    package mutating func takeGuilty() -> [(group: GroupID, input: ReplicaInput)] {
        var crashes: [Subject: Int] = [:]
        var order: [Subject] = []
        for record in own + others.sorted(by: { $0.key < $1.key }).flatMap(\.value) {
            let subject = Subject(group: record.group, mark: record.mark)
            if crashes[subject] == nil { order.append(subject) }
            crashes[subject, default: 0] += Int(record.times)
        }
        return order.compactMap { subject in
            guard let count = crashes[subject], count >= Self.limit, reported.insert(subject).inserted else {
                return nil
            }
            let reason = "Executing this ended the server \(count) times; see the log for the fault."
            return (subject.group, .poisoned(subject.mark, reason: reason))
        }
    }

    /// It is quarantined by a committed event, or gone: it is to blame for nothing any more.
    package mutating func settle(_ mark: ExecutionMark, group: GroupID) {
        let isSettled: (CrashRecord) -> Bool = { $0.group == group && $0.mark == mark }
        own.removeAll(where: isSettled)
        for node in others.keys { others[node]?.removeAll(where: isSettled) }
        reported.remove(Subject(group: group, mark: mark))
    }
}
