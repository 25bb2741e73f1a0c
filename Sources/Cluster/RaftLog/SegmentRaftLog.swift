package import Basics
package import RaftCore
import Synchronization
package import System

/// The durable log, stored in fixed-size append-only segment files, with one write and one sync per commit.
///
/// A segment starts with a checkpoint of all groups, so opening the log reads only the last one in full; the others end
/// with an index of their entries. Segments are deleted oldest first, once none of their entries is needed. When they
/// hold mostly garbage, the remaining live entries are appended again.
///
/// **Group commit by combining.** A writer queues its request. If no thread has the turn (the exclusive right to
/// write), it takes it, performs all queued requests in one transaction with one sync, delivers the outcomes, and
/// passes the turn to a thread that queued meanwhile. A single writer needs no thread switch, and many writers share
/// each sync.
///
/// **Memory.** The heads (bounds, hard state, snapshot) of all groups and the newest entries are kept in memory.
/// Reading recent entries does not touch the disk, and no read waits for the turn.
///
/// It uses neither `O_DIRECT`, which not every file system has, nor `sync_file_range`, which guarantees nothing.
///
/// `@unchecked Sendable`: `lock` guards all mutable stored properties. Changing `heads` or `store` takes both the lock
/// and the turn, so the thread that has the turn may read them without the lock.
package final class SegmentRaftLog: DurableLog, @unchecked Sendable {
    let options: RaftLogOptions
    let lock = LogLock()
    var turns = LogTurns()
    var heads: [GroupID: GroupHead]
    var caches: LogCaches
    /// Why the log is no longer usable.
    var failure: RaftLogError?
    /// Nil after `close`.
    var store: SegmentStore?
    /// Wakes the background thread, which the first non-blocking write starts.
    var background: ThreadSignal?
    /// The number of transactions so far, each with one sync.
    var flushes = 0
    /// Accessed only by the thread that has the turn.
    var gathering = WriteCoalescing()
    /// The length of the queue, readable without the lock.
    let queued = Atomic<Int>(0)

    /// The size limit of one transaction in queued bytes. A larger request gets a transaction of its own.
    static let transactionBytesLimit = 32 << 20

    /// Opens the log in a dedicated folder, and creates it unless `options.mustExist` is set.
    ///
    /// Throws if the log belongs to another node, a segment is missing or the last segment is damaged. A torn write is
    /// dropped. Damage to older entries is detected when they are read.
    package init(folder: any StorageFolder, identity: LogIdentity, options: RaftLogOptions = RaftLogOptions()) throws {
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

    /// Opens the log in an existing folder of the file system.
    package convenience init(path: String, identity: LogIdentity, options: RaftLogOptions = RaftLogOptions()) throws {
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
            throw RaftLogError(.unavailable, group: group, index: index, "The log does not have this entry")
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

    /// Reads committed entries from `first` on, up to a size but at least one if there is any. Includes compacted
    /// entries for as long as the `retention` option keeps them.
    ///
    /// - Throws: `.compacted` if the first one is no longer kept.
    package func committedEntries(of group: GroupID, from first: LogIndex, maxBytes: Int) throws -> [LogEntry] {
        try self.storedEntries(of: group, maxBytes: maxBytes) { status in
            let oldest = self.store?.oldestKept(of: status) ?? status.firstIndex
            guard first >= oldest else {
                throw RaftLogError(
                    .compacted,
                    group: group,
                    index: first,
                    "The log starts at entry \(oldest), after \(first)"
                )
            }
            return (first, status.hardState.commit)
        }
    }

    /// Reads from the disk. `range` is evaluated under the lock, because the log may have been truncated or compacted
    /// meanwhile. An empty range returns no entries.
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
                    let message = "The log is damaged: term \(entry.term) follows term \(term)"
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

    /// Marks the whole log as failed if `body` hits a disk failure.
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
                "The log starts at entry \(status.firstIndex), after \(first)"
            )
        }
        guard last <= status.lastIndex else {
            throw RaftLogError(
                .unavailable,
                group: status.group,
                index: last,
                "The log ends at entry \(status.lastIndex), before \(last)"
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
        throw RaftLogError(.unknownGroup, group: group, "The log does not have this group")
    }
}
