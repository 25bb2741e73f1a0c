import Identifiers
import RaftCore

/// Linearizable reads that wait until their index is applied, or saved if they read the database.
struct WaitingReads {
    private var reads: [ReadState] = []

    var count: Int { reads.count }

    mutating func add(_ new: [ReadState]) { reads += new }

    /// Whether a read waits for nothing but a save.
    func waitsOnlyForSave(applied: LogIndex) -> Bool {
        reads.contains { ReadSource(of: $0.request) == .saved && $0.index <= applied }
    }

    /// Releases the reads whose index has been reached, by the database or by the rows in memory.
    mutating func release(applied: LogIndex, saved: LogIndex) -> [ReplicaAction] {
        func isReady(_ read: ReadState) -> Bool {
            read.index <= (ReadSource(of: read.request) == .saved ? saved : applied)
        }
        defer { reads.removeAll(where: isReady) }
        return reads.filter(isReady).map { .readReady($0.request) }
    }

    mutating func failAll() -> [ReplicaAction] { exchange(&reads, with: []).map { .readFailed($0.request) } }
}
