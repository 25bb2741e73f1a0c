import Basics
import RaftCore
import StateMachine

/// Batches that were proposed here before leadership was lost, and may still be committed. Its functions return the
/// responses that have become possible.
struct OrphanedBatches {
    private var batches: [OpenBatch] = []

    var isEmpty: Bool { batches.isEmpty }
    var areInOrder: Bool { zip(batches, batches.dropFirst()).allSatisfy { $0.entry.index <= $1.entry.index } }

    /// Parked requests changed nothing, so they are redirected at once.
    mutating func add(_ open: OpenBatch, group: GroupID) -> [ReplicaAction] {
        let parked = Set(open.outcome.parked.map(\.id))
        var batch = open
        batch.taken.removeAll { parked.contains($0) }
        batch.events = EventSummary()
        batch.outgoing = []
        batches.append(batch)
        let reason = "this node no longer leads group \(group)"
        return open.taken.filter(parked.contains).map { .answer($0, .misdirected(reason: reason)) }
    }

    /// A batch is decided once an entry at its index is committed: either its own, or another leader's, in which case
    /// it never commits. Nor does a later batch of an earlier term.
    mutating func resolve(by entry: EntryID, group: GroupID) -> [ReplicaAction] {
        func isDecided(_ batch: OpenBatch) -> Bool {
            batch.entry.index <= entry.index || batch.entry.term < entry.term
        }
        var actions: [ReplicaAction] = []
        for batch in batches where isDecided(batch) {
            if batch.entry == entry {
                actions += Self.responses(ofCommitted: batch)
            } else {
                let reason = "leadership of group \(group) was lost before the command counted"
                for id in batch.taken { actions.append(.answer(id, .misdirected(reason: reason))) }
            }
        }
        batches.removeAll(where: isDecided)
        return actions
    }

    /// Gives up all batches, because their outcome will never be known here.
    mutating func abandon() -> [ReplicaAction] {
        let reason = "leadership was lost before the command was committed"
        return exchange(&batches, with: []).flatMap(\.taken).map { .answer($0, .unknown(reason: reason)) }
    }

    private static func responses(ofCommitted batch: OpenBatch) -> [ReplicaAction] {
        var actions: [ReplicaAction] = []
        var waiting = Set(batch.taken)
        for (id, answer) in batch.outcome.answers {
            actions.append(.answer(id, answer))
            waiting.remove(id)
        }
        for (id, answer) in batch.outcome.repeats {
            actions.append(.answerAgain(id, answer))
            waiting.remove(id)
        }
        for case .answer(let id, let answer) in batch.outcome.effects { actions.append(.answer(id, .answered(answer))) }
        let instances = Dictionary(batch.outcome.awaited) { $1 }
        for id in batch.taken where waiting.contains(id) {
            let reason = "leadership was lost before the answer was there"
            actions.append(.answer(id, .unknown(reason: reason, instance: instances[id])))
        }
        return actions
    }
}
