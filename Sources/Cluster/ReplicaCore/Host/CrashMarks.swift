package import Basics
import RaftCore
package import StateMachine

/// An item whose execution crashed a process, and how often it did.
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

/// The cluster's crash records as known to one node. A command or timer is quarantined after its second crash on any
/// node (`docs/internals/node.md`). A record is kept until its quarantine is committed.
package struct CrashMarks: Sendable {
    /// The number of crashes that leads to quarantine.
    package static let limit = 2

    private struct Subject: Hashable {
        var group: GroupID
        var mark: ExecutionMark
    }

    /// This node's crash records.
    package private(set) var own: [CrashRecord]
    private var others: [NodeID: [CrashRecord]] = [:]
    private var reported: Set<Subject> = []

    package init(own: [CrashRecord]) { self.own = own }

    /// Replaces another node's crash records.
    package mutating func note(_ records: [CrashRecord], of node: NodeID) { others[node] = records }

    /// Returns an input for each item that has newly reached the limit, with its group.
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

    /// Clears a mark once its quarantine is committed or its item is gone.
    package mutating func settle(_ mark: ExecutionMark, group: GroupID) {
        let isSettled: (CrashRecord) -> Bool = { $0.group == group && $0.mark == mark }
        own.removeAll(where: isSettled)
        for node in others.keys { others[node]?.removeAll(where: isSettled) }
        reported.remove(Subject(group: group, mark: mark))
    }
}
