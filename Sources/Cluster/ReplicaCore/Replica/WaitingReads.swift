import Basics
import RaftCore

/// Linearizable reads that wait until their index is applied, or saved if they read the database.
struct WaitingReads {
    private var reads: [ReadState] = []
    private let limits: ReplicaLimits
    private let outbox: ReplicaOutbox

    init(limits: ReplicaLimits, outbox: ReplicaOutbox) { (self.limits, self.outbox) = (limits, outbox) }

    var count: Int { reads.count }

    /// Asks Raft for a read index.
    func request(_ id: ReadRequestID, from raft: inout RaftNode, isDamaged: Bool) {
        guard count < limits.waitingReads, !isDamaged, (try? raft.readIndex(id)) != nil else {
            return outbox.add(.readFailed(id))
        }
    }

    /// Takes the read indexes that Raft has confirmed or refused.
    ///
    /// - Returns: whether further reads wait now.
    mutating func note(_ confirmed: [ReadState], failed: [ReadRequestID], isDamaged: Bool) -> Bool {
        for id in failed { outbox.add(.readFailed(id)) }
        guard isDamaged else {
            if !confirmed.isEmpty { reads += confirmed }
            return !confirmed.isEmpty
        }
        for read in confirmed { outbox.add(.readFailed(read.request)) }
        return false
    }

    /// Whether a read waits for nothing but a save.
    func waitsOnlyForSave(applied: LogIndex) -> Bool {
        reads.contains { ReadSource(of: $0.request) == .saved && $0.index <= applied }
    }

    /// Releases the reads whose index has been reached, by the database or by the rows in memory.
    mutating func release(applied: LogIndex, saved: LogIndex) {
        func isReady(_ read: ReadState) -> Bool {
            read.index <= (ReadSource(of: read.request) == .saved ? saved : applied)
        }
        for read in reads where isReady(read) { outbox.add(.readReady(read.request)) }
        reads.removeAll(where: isReady)
    }

    mutating func failAll() { for read in exchange(&reads, with: []) { outbox.add(.readFailed(read.request)) } }
}
