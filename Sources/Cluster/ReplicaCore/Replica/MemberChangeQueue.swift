import Basics
import RaftCore
import StateMachine

/// The changes of members that operators have asked for. One at a time is proposed.
struct MemberChangeQueue {
    private var waiting: [(id: RequestID, change: MemberChange)] = []
    private var open: (id: RequestID, entry: EntryID, isApplied: Bool)?

    var waitingCount: Int { waiting.count }
    var isOpen: Bool { open != nil }
    var hasNext: Bool { open == nil && !waiting.isEmpty }
    var isIdle: Bool { open == nil && waiting.isEmpty }

    mutating func append(_ change: MemberChange, id: RequestID) { waiting.append((id, change)) }
    mutating func next() -> (id: RequestID, change: MemberChange)? { hasNext ? waiting.removeFirst() : nil }

    mutating func noteProposal(of id: RequestID, as entry: EntryID) {
        precondition(open == nil, "two changes of members are open")
        open = (id, entry, false)
    }

    /// - Returns: the response to the open change, if this entry decides it.
    mutating func noteApplied(_ committed: CommittedEntry, isJoint: Bool, group: GroupID) -> [ReplicaAction] {
        guard let change = open else { return [] }
        if change.entry == committed.entry.id {
            guard committed.membership != nil else {
                return close(as: .impossible(reason: "the members cannot be changed like this any more"))
            }
            open?.isApplied = true
        } else if committed.entry.index >= change.entry.index, !change.isApplied {
            return close(as: .misdirected(reason: "leadership of group \(group) was lost before the change counted"))
        }
        // A joint change is done when its second half is.
        return open?.isApplied == true && !isJoint ? close(as: .done) : []
    }

    /// - Returns: the responses to all changes, after leadership was lost.
    mutating func dropAll(group: GroupID) -> [ReplicaAction] {
        let outcome = RequestOutcome.misdirected(reason: "this node no longer leads group \(group)")
        let redirected = exchange(&waiting, with: []).map { ReplicaAction.answer($0.id, outcome) }
        return redirected + close(as: .unknown(reason: "leadership was lost while the members were being changed"))
    }

    private mutating func close(as outcome: RequestOutcome) -> [ReplicaAction] {
        open.take().map { [.answer($0.id, outcome)] } ?? []
    }
}
