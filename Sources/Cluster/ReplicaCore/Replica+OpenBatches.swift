import Identifiers
import RaftCore
import StateMachine

/// Pipelining: several batches may be replicating at once, so that commands do not wait for earlier ones on a slow
/// network. They commit in order. Losing leadership rolls all of them back, newest first.
extension Replica {
    /// Whether the open batches allow another one now.
    var mayOpenBatch: Bool {
        guard let last = openBatches.last else { return true }
        guard mayOpenNext else { return false }
        return queue.clientCount >= limits.commandsPerBatch || time >= last.time + limits.openBatchMilliseconds
    }

    /// When another batch may be opened; nil if that depends on an input, or is already allowed.
    var nextBatchTime: WallTime? {
        guard let last = openBatches.last, mayOpenNext else { return nil }
        let next = last.time + limits.openBatchMilliseconds
        return next > time ? next : nil
    }

    private var mayOpenNext: Bool {
        !queue.isEmpty && openBatches.count < limits.openBatches
            && openBatches.reduce(0, { $0 + $1.byteCount }) < limits.openBytes && !isPauseDue
    }

    /// Whether something waits until no batch is open.
    private var isPauseDue: Bool {
        isSplit || areQuarantinesDue || isSaveWanted || isCheckDue && !mayCheckBetweenBatches
            || memberChanges.hasNext || poisons.hasUnqueued
    }

    /// A state to be compared is saved right after the check entry, so no batch may be open there. And the driver
    /// publishes group 0's state only while no batch is open, which its checks guarantee under load.
    private var mayCheckBetweenBatches: Bool {
        !checks.isShowWanted && !checks.isRequested && group != GroupMachine.clusterGroup
    }

    /// Compares the states without stalling the pipeline: the check entry is open like a batch without events. The
    /// digest is taken now, and reported once the entry is committed.
    ///
    /// - Returns: whether something was proposed.
    func openCheck() throws -> Bool {
        guard let last = openBatches.last, mayCheckBetweenBatches, let entry = proposeCheck() else { return false }
        var reached = last.position
        reached.appliedIndex = entry.index
        reached.appliedTerm = entry.term
        try state.beginNext()
        openBatches.append(
            OpenBatch(
                entry: entry,
                position: reached,
                events: EventSummary(),
                byteCount: 0,
                outcome: BatchOutcome(),
                taken: [],
                // Keep the previous batch's time, so that the check does not delay waiting commands.
                time: last.time,
                check: StateCheck(index: entry.index, digest: state.digest, members: raft.members)
            )
        )
        return true
    }
}
