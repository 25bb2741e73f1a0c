import Basics
import RaftCore

/// A log that can give one entry a wrong term, for a planted defect.
final class MisreadStorage: RaftStorage {
    /// The next lookup of this index returns this term.
    var misread: EntryID?
    private let stored: MemoryStorage

    init(_ stored: MemoryStorage) { self.stored = stored }

    var firstIndex: LogIndex { self.stored.firstIndex }
    var lastIndex: LogIndex { self.stored.lastIndex }

    func initialState() -> (hardState: HardState, configuration: ClusterConfiguration) { self.stored.initialState() }

    func term(of index: LogIndex) throws(RaftStorageError) -> Term {
        guard let misread = self.misread, misread.index == index else { return try self.stored.term(of: index) }
        self.misread = nil
        return misread.term
    }

    func entries(from: LogIndex, to: LogIndex, maxBytes: Int) throws(RaftStorageError) -> [LogEntry] {
        try self.stored.entries(from: from, to: to, maxBytes: maxBytes)
    }

    func snapshot() -> Snapshot { self.stored.snapshot() }
}
