package import Identifiers
package import RaftCore
package import StorageFiles
import Synchronization

/// The durable log in segments: files of fixed size that are only appended to, with one write and one sync a commit.
///
/// A segment begins with all that is known of the groups, so that only the last one has to be read when the log is
/// opened; the others end with a list of where their entries lie. They go from the oldest on, once nobody needs an
/// entry in them. When most of what lies there is not needed, the little that is gets appended again.
///
/// **Group commit by combining.** A thread that wants something durable queues it. If nobody has the turn it takes it,
/// does all that is queued in one transaction with one sync, hands out the outcomes, and passes the turn to a thread
/// that has queued meanwhile. So one writer costs no change of threads, and many share each sync.
///
/// **Memory.** Heads (bounds, hard state, snapshot) of all groups and the newest entries are kept in memory; a read of
/// what was just written does not touch the disk, and no read waits for the turn.
///
/// `@unchecked Sendable`: `lock` guards all stored properties that change. `heads` and `store` change only with lock
/// and turn, so that whoever has the turn may read them without the lock.
package final class SegmentRaftLog: DurableLog, @unchecked Sendable {
    let options: RaftLogOptions
    let lock = LogLock()
    var turns = LogTurns()
    var heads: [GroupID: GroupHead]
    var caches: LogCaches
    /// Why the log can be used no more.
    var failure: RaftLogError?
    /// Nil after `close`.
    var store: SegmentStore?
    /// Wakes the background thread, which exists from the first call that does not wait.
    var background: ThreadSignal?
    /// The number of transactions so far, each with one sync.
    var flushes = 0
    /// Touched with the turn only.
    var gathering = WriteCoalescing()
    /// The length of the queue, to be looked at without the lock.
    let queued = Atomic<Int>(0)

    /// The most that is put into one transaction, in bytes of queued work; a single larger write goes alone.
    static let transactionBytesLimit = 32 << 20

    /// Opens the log in a folder that has nothing else in it; makes a new one unless told not to.
    ///
    /// Refuses what cannot be a log of this node, a segment that is missing, and damage in the last one. A write
    /// that was cut short is dropped. Damage of older entries is found when they are read.
    package init(
        folder: any StorageFolder,
        identity: LogIdentity,
        options: RaftLogOptions = RaftLogOptions()
    ) throws {
        do {
            let hold = try folder.hold(SegmentName.lock)
            let files = SegmentFolder(folder, identity, options)
            let contents = try SegmentContents.open(files, options)
            self.options = options
            self.heads = contents.replay.groups.mapValues { GroupHead($0.status) }
            self.caches = contents.replay.caches
            self.store = SegmentStore(files, contents, options, hold)
        } catch {
            throw RaftLogError(wrapping: error)
        }
    }

    /// Opens the log in a folder of the system's, which must exist.
    package convenience init(
        path: String,
        identity: LogIdentity,
        options: RaftLogOptions = RaftLogOptions()
    ) throws {
        try self.init(folder: SystemFolder(path), identity: identity, options: options)
    }

    deinit { self.background?.post() }

    /// The number of transactions, and so of syncs, since the log was opened.
    package var flushCount: Int { self.lock.withLock { self.flushes } }

    // MARK: Reading

    package func groups() throws -> [GroupID] {
        try self.lock.withLock {
            try self.checkUsable()
            return self.heads.keys.sorted()
        }
    }

    package func status(of group: GroupID) throws -> GroupStatus {
        try self.lock.withLock {
            try self.checkUsable()
            return try self.head(of: group).status
        }
    }

    package func term(of index: LogIndex, in group: GroupID) throws -> Term {
        let cached: Term? = try self.lock.withLock {
            try self.checkUsable()
            let status = try self.head(of: group).status
            if index == status.snapshot.index { return status.snapshot.term }
            if index == status.lastIndex { return status.lastTerm }
            try Self.check(index, index, within: status)
            return self.caches.entry(at: index, of: group)?.term
        }
        if let cached { return cached }
        guard let entry = try self.entries(of: group, from: index, through: index, maxBytes: 0).first else {
            throw RaftLogError(.unavailable, group: group, index: index, "Expected an entry, but got none")
        }
        return entry.term
    }

    package func entries(
        of group: GroupID,
        from first: LogIndex,
        through last: LogIndex,
        maxBytes: Int
    ) throws -> [LogEntry] {
        guard first <= last else { return [] }
        let cached: [LogEntry]? = try self.lock.withLock {
            try self.checkUsable()
            try Self.check(first, last, within: self.head(of: group).status)
            return self.caches.entries(of: group, from: first, through: last, maxBytes: maxBytes)
        }
        return try cached
            ?? self.storedEntries(of: group, maxBytes: maxBytes) { status in
                try Self.check(first, last, within: status)
                return (first, last)
            }
    }

    /// Reads committed entries in order, from `first` on and up to a size, but at least one if there is any: also those
    /// that the group itself does not need any more, for as long as the option `retention` keeps them.
    ///
    /// - Throws: `.compacted` if the first one is not kept any more.
    package func committedEntries(of group: GroupID, from first: LogIndex, maxBytes: Int) throws -> [LogEntry] {
        try self.storedEntries(of: group, maxBytes: maxBytes) { status in
            let oldest = self.store?.oldestKept(of: status) ?? status.firstIndex
            guard first >= oldest else {
                throw RaftLogError(
                    .compacted,
                    group: group,
                    index: first,
                    "Expected an index of at least \(oldest), but got \(first)"
                )
            }
            return (first, status.hardState.commit)
        }
    }

    /// Reads from the disk. The range is asked for when it is sure to hold; it may have been truncated or compacted
    /// meanwhile. An empty one is nothing.
    private func storedEntries(
        of group: GroupID,
        maxBytes: Int,
        _ range: (GroupStatus) throws -> (first: LogIndex, last: LogIndex)
    ) throws -> [LogEntry] {
        try self.failing(group) {
            let reader: EntryReader? = try self.lock.withLock {
                try self.checkUsable()
                let status = try self.head(of: group).status
                let (first, last) = try range(status)
                guard first <= last else { return nil }
                return try self.store?.reader(of: status, from: first, through: last, maxBytes: maxBytes)
            }
            return try reader?.entries() ?? []
        }
    }

    package func burden(of group: GroupID, maxBytes: Int) throws -> LogPressure {
        let store = try self.lock.withLock {
            try self.checkUsable()
            return self.store
        }
        return store?.burden(of: group, maxBytes: maxBytes) ?? LogPressure(heaviest: .zero, damaged: .zero)
    }

    package func verify(_ group: GroupID) throws {
        var next = try self.status(of: group).firstIndex
        var term = Term.zero
        while true {
            let entries = try self.storedEntries(of: group, maxBytes: 1 << 20) { status in
                next = max(next, status.firstIndex)
                return (next, status.lastIndex)
            }
            guard let last = entries.last else { return }
            for entry in entries {
                guard entry.term >= term else {
                    let message = "Expected a term of at least \(term), but got \(entry.term)"
                    throw RaftLogError(.corrupted, group: group, index: entry.index, message)
                }
                term = entry.term
            }
            next = LogIndex(last.index.rawValue + 1)
        }
    }

    package func inspect(pause: (_ bytes: Int) throws -> Void) throws -> [String] {
        let store = try self.lock.withLock {
            try self.checkUsable()
            return self.store
        }
        return try store?.inspect(pause) ?? []
    }

    /// A failure of the disk is one of the whole log.
    private func failing<Value>(_ group: GroupID, _ body: () throws -> Value) throws -> Value {
        do {
            return try body()
        } catch {
            let error = RaftLogError(wrapping: error, group: group)
            if error.code == .failed { self.fail(error) }
            throw error
        }
    }

    static func check(_ first: LogIndex, _ last: LogIndex, within status: GroupStatus) throws(RaftLogError) {
        guard first >= status.firstIndex else {
            throw RaftLogError(
                .compacted,
                group: status.group,
                index: first,
                "Expected an index of at least \(status.firstIndex), but got \(first)"
            )
        }
        guard last <= status.lastIndex else {
            throw RaftLogError(
                .unavailable,
                group: status.group,
                index: last,
                "Expected an index of at most \(status.lastIndex), but got \(last)"
            )
        }
    }

    // MARK: Failure

    func fail(_ error: RaftLogError) {
        let isFirst = self.lock.withLock {
            guard self.failure == nil else { return false }
            self.failure = RaftLogError(.failed, group: error.group, index: error.index, error.message)
            return true
        }
        if isFirst { self.options.onFailure?(error) }
    }

    func checkUsable() throws(RaftLogError) {
        if let failure = self.failure { throw failure }
    }

    func head(of group: GroupID) throws(RaftLogError) -> GroupHead {
        if let head = self.heads[group] { return head }
        throw RaftLogError(.unknownGroup, group: group, "Expected a group of this log, but got another one")
    }
}
