import Basics
import RaftCore
import StateMachine

/// A replica contradicts itself, so what it would write or send next cannot be trusted.
package struct BrokenInvariant: Error, CustomStringConvertible {
    let sentence: String

    package var description: String {
        "an invariant is broken: \(sentence). The replica stopped before that could reach its disk or its peers. "
            + "Start the node again, and report this as a bug with its log"
    }
}

extension Replica {
    private typealias Expectation = (Bool, @autoclosure () -> String) -> Void

    /// Checks the invariants that protect the log and the state. Servers call it after every step.
    func requireSafety() throws(BrokenInvariant) {
        try require(raft.checkSafety)
        try require(checkPosition)
        try require(checkOpenBatches)
    }

    /// The part that also holds within a step, where a save may begin.
    func requireSoundPosition() throws(BrokenInvariant) { try require(checkPosition) }

    private func require(_ check: (Expectation) -> Void) throws(BrokenInvariant) {
        var first: String?
        check { condition, sentence in
            if !condition, first == nil { first = sentence() }
        }
        if let first { throw BrokenInvariant(sentence: first) }
    }

    /// Checks all that must hold between any two steps, progress and limits too. Called by the simulator after each.
    ///
    /// - Returns: one sentence per violation; none when all is well.
    package func checkInvariants() -> [String] {
        var violations = raft.checkInvariants()
        func expect(_ condition: Bool, _ sentence: @autoclosure () -> String) {
            if !condition { violations.append("replica of group \(group) at \(raft.id): \(sentence())") }
        }
        checkPosition(expect)
        checkOpenBatches(expect)
        checkState(expect)
        checkBatches(expect)
        checkWaiting(expect)
        expect(outbox.isEmpty, "actions were left behind")
        return violations
    }

    private func checkPosition(_ expect: Expectation) {
        let saved = state.position
        let applied = position.appliedIndex
        expect(saved.appliedIndex <= position.appliedIndex, "the state holds \(saved.appliedIndex), beyond \(applied)")
        expect(saved.time <= position.time, "group time went back")
        expect(saved.keyCounter <= position.keyCounter, "keys are given twice")
        expect(applied <= raft.commitIndex, "\(applied) is applied and not committed")
    }

    private func checkOpenBatches(_ expect: Expectation) {
        var previous = position.appliedIndex
        for batch in pipeline.open {
            expect(batch.entry.index == previous.next, "an open batch is not the next entry")
            expect(batch.position.appliedIndex == batch.entry.index, "an open batch is misplaced")
            previous = batch.entry.index
        }
        expect(!hasOpenBatch || was.leader, "a batch is open, and nobody leads")
    }

    private func checkState(_ expect: Expectation) {
        let saved = state.position
        let applied = position.appliedIndex
        expect(saved == position || saver.schedule.isPending || damage != nil, "nobody saves what was applied")
        expect(!saver.schedule.isStuck || saver.schedule.isPending, "nobody tries again to save")
        if damage != nil {
            expect(reads.count == 0, "somebody waits to read a damaged state")
            expect(block == nil, "a damaged state waits for an entry to be voided")
        }
        expect(integrity.isSound || integrity.lookahead != nil, "nobody reads on in the log")
        if let block { expect(block.index > applied, "entry \(block.index) cannot be applied, and was") }
    }

    private func checkBatches(_ expect: Expectation) {
        if hasOpenBatch {
            expect(integrity.isSound, "a batch is open on a state that cannot go on")
        } else {
            expect(!areQuarantinesDue || damage != nil, "something waits for batches, and none is open")
        }
        expect(pipeline.open.count <= limits.openBatches, "\(pipeline.open.count) batches are open")
        expect(pipeline.orphans.areInOrder, "batches of lost leaderships are out of order")
    }

    private func checkWaiting(_ expect: Expectation) {
        for (earlier, later) in zip(applier.waiting, applier.waiting.dropFirst()) {
            expect(earlier.entry.index < later.entry.index, "entries that wait for space are out of order")
        }
        expect(queuedCommands <= limits.queuedCommands, "\(queuedCommands) commands wait")
        expect(parkedRequests <= limits.parkedRequests, "\(parkedRequests) long polls wait")
        expect(reads.count <= limits.waitingReads, "\(reads.count) reads wait")
        let changes = members.changes.waitingCount
        expect(changes <= limits.waitingChanges, "\(changes) changes of members wait")
        expect(was.leader || parkedRequests == 0, "long polls wait at a replica that does not lead")
        expect(was.leader || queuedCommands == 0, "commands wait at a replica that does not lead")
    }
}
