import Identifiers
import RaftCore
import StateMachine

/// Several batches may be on their way to the other members at the same time: where that takes long, commands do not
/// wait for those before them. They commit in order; losing leadership takes all of them back, from the newest on.
extension Replica {
    /// Whether a batch may be executed as far as open ones are concerned.
    var mayOpenBatch: Bool {
        guard let last = openBatches.last else { return true }
        guard mayOpenNext else { return false }
        return queue.clientCount >= limits.commandsPerBatch || time >= last.time + limits.openBatchMilliseconds
    }

    /// When a batch may be executed beside open ones; nil when that depends on an input, or is so already.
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
            || openChange == nil && !waitingChanges.isEmpty || poisons.contains { !$0.isQueued }
    }

    /// A state that is to be shown is saved right behind the check entry, so nothing may be open there. And the driver
    /// publishes what group 0 knows only while no batch is open: its checks see to it that this happens under load.
    private var mayCheckBetweenBatches: Bool {
        !isShowWanted && !isCheckWanted && group != GroupMachine.clusterGroup
    }

    /// Has the states compared without holding up any batch: the check entry is open like a batch without events. The
    /// digest is taken now, and told once the entry is committed.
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
                // Commands that wait do not wait any longer for it.
                time: last.time,
                check: StateCheck(index: entry.index, digest: state.digest, members: raft.members)
            )
        )
        return true
    }
}
