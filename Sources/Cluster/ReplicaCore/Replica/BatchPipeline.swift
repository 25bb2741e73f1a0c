import Basics
import RaftCore
import StateMachine

/// The batches that were proposed and are not committed yet. Several may be replicating at once, so that commands do
/// not wait for earlier ones on a slow network. They commit in order. Losing leadership turns all of them into orphans.
struct BatchPipeline {
    /// Oldest first. Their effects are in the state.
    private(set) var open: [OpenBatch] = []
    private(set) var orphans = OrphanedBatches()
    private let group: GroupID
    private let outbox: ReplicaOutbox

    init(group: GroupID, outbox: ReplicaOutbox) { (self.group, self.outbox) = (group, outbox) }

    /// Whether transfers wait for the commit of an open batch.
    var holdsTransfers: Bool { open.contains { !$0.outgoing.isEmpty } }

    func hasSpace(within limits: ReplicaLimits) -> Bool {
        open.count < limits.openBatches && open.reduce(0, { $0 + $1.byteCount }) < limits.openBytes
    }

    mutating func append(_ batch: OpenBatch) { open.append(batch) }

    /// Holds the responses of a batch without events until the newest open batch is committed.
    mutating func hold(_ batch: BatchInProgress) {
        open[open.count - 1].outcome.add(batch.outcome)
        open[open.count - 1].taken += batch.taken
    }

    mutating func hold(transfers: [(command: InternalCommand, to: GroupID)]) {
        open[open.count - 1].outgoing = transfers
    }

    /// Removes the oldest open batch if this is its entry.
    mutating func take(committed entry: EntryID) -> OpenBatch? { open.first?.entry == entry ? open.removeFirst() : nil }

    /// Turns the open batches into orphans. Their effects are still in the state.
    mutating func detachAll() {
        for batch in open { outbox.add(contentsOf: orphans.add(batch, group: group)) }
        open = []
    }

    /// Answers the clients of the orphans that a committed entry decides.
    mutating func resolveOrphans(by entry: EntryID) {
        if !orphans.isEmpty { outbox.add(contentsOf: orphans.resolve(by: entry, group: group)) }
    }

    mutating func resolveOrphans(by work: StorageApply) { for entry in work.entries { resolveOrphans(by: entry.id) } }

    /// Gives up all batches, because a snapshot hides their outcome.
    mutating func abandonAll() {
        detachAll()
        outbox.add(contentsOf: orphans.abandon())
    }
}
