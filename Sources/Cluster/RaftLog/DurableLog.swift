package import Basics
package import RaftCore

/// One atomic write to a group's log.
package struct LogWrite: Sendable, Hashable {
    package var group: GroupID
    package var incarnation: IncarnationID
    /// The new hard state, if it has changed. Its term and commit index never decrease.
    package var hardState: HardState?
    /// A received snapshot. It replaces the group's whole log, including any entries after its index.
    package var snapshot: SnapshotMetadata?
    /// The generation of the state that replaces the group's current one, and greater than it. Nil keeps the current
    /// one.
    package var stateGeneration: UInt64?
    /// Consecutive entries. Existing entries from the first one's index on are truncated first.
    package var entries: [LogEntry]

    package init(
        group: GroupID,
        incarnation: IncarnationID,
        hardState: HardState? = nil,
        snapshot: SnapshotMetadata? = nil,
        stateGeneration: UInt64? = nil,
        entries: [LogEntry] = []
    ) {
        self.group = group
        self.incarnation = incarnation
        self.hardState = hardState
        self.snapshot = snapshot
        self.stateGeneration = stateGeneration
        self.entries = entries
    }
}

/// The stored status of one group.
package struct GroupStatus: Sendable, Hashable {
    package var group: GroupID
    package var incarnation: IncarnationID
    package var hardState: HardState
    /// Covers the entries before `firstIndex`.
    package var snapshot: SnapshotMetadata
    /// Which of the group's state generations on this node is current; initially 0. It changes in the same transaction
    /// as a received snapshot, so the snapshot, the truncated log and the state are always consistent.
    package var stateGeneration: UInt64
    /// The newest entry's index, or the snapshot's if there is no entry.
    package var lastIndex: LogIndex
    /// The term of the entry at `lastIndex`.
    package var lastTerm: Term

    package init(
        group: GroupID,
        incarnation: IncarnationID,
        hardState: HardState,
        snapshot: SnapshotMetadata,
        stateGeneration: UInt64 = 0,
        lastIndex: LogIndex,
        lastTerm: Term
    ) {
        self.group = group
        self.incarnation = incarnation
        self.hardState = hardState
        self.snapshot = snapshot
        self.stateGeneration = stateGeneration
        self.lastIndex = lastIndex
        self.lastTerm = lastTerm
    }

    /// The oldest entry's index, if there is any.
    package var firstIndex: LogIndex { LogIndex(self.snapshot.index.rawValue + 1) }
    package var isEmpty: Bool { self.lastIndex == self.snapshot.index }
}

/// Reasons to compact a group's log even though lagging followers still need its entries.
package struct LogPressure: Hashable, Sendable {
    /// Compacting through this entry brings the log within the given size; zero if it already is.
    package var heaviest: LogIndex
    /// The last entry known to be unreadable; zero if there is none.
    package var damaged: LogIndex
}

/// The durable log that all groups of a node share. Thread-safe.
///
/// A write returns once the data is on disk, and concurrent writes share one sync. All errors are `RaftLogError`. After
/// a `.failed` error every later call fails the same way and the process must exit: what reached the disk is unknown,
/// and a successful retry would prove nothing.
package protocol DurableLog: AnyObject, Sendable {
    /// All groups in ascending order.
    func groups() throws -> [GroupID]

    /// Throws `.unknownGroup`.
    func status(of group: GroupID) throws -> GroupStatus

    /// Creates a group's log after `snapshot`, on which all its initial members agree. The hard state takes that
    /// snapshot's term and index, without a vote. A group whose snapshot lists voters can hold an election at once; one
    /// with an empty snapshot waits to hear from a leader. Throws `.groupExists`.
    func createGroup(_ group: GroupID, incarnation: IncarnationID, snapshot: SnapshotMetadata) throws

    /// Removes a group and all its data.
    func deleteGroup(_ group: GroupID, incarnation: IncarnationID) throws

    /// The term of the entry at `index`, which may also be the snapshot's. Throws `.compacted` or `.unavailable`.
    func term(of index: LogIndex, in group: GroupID) throws -> Term

    /// Returns entries in order, up to a total `LogEntry.byteCount` of `maxBytes`, but at least one. Throws
    /// `.compacted` or `.unavailable` if part of the range is outside the log.
    func entries(of group: GroupID, from first: LogIndex, through last: LogIndex, maxBytes: Int) throws -> [LogEntry]

    /// Does not access the disk.
    func burden(of group: GroupID, maxBytes: Int) throws -> LogPressure

    /// Makes the writes durable atomically. At most one write per group.
    func append(_ writes: [LogWrite]) throws

    /// The non-blocking form of `append(_:)`. `completion` is called once, on the log's or another writer's thread (or
    /// synchronously if the write cannot be queued), and must not block. One caller's writes are applied in call order.
    func append(_ writes: [LogWrite], completion: @escaping @Sendable (Result<Void, RaftLogError>) -> Void)

    /// Discards the entries up to and including `index`, which must be committed. `configuration` is the membership as
    /// of that index or a later one (a node uses the membership in its state, which is never older). Idempotent. Throws
    /// `.diskFull`, leaving the log unchanged, if there is no space.
    func compact(
        _ group: GroupID,
        incarnation: IncarnationID,
        through index: LogIndex,
        configuration: ClusterConfiguration
    ) throws

    /// Reads and verifies all entries of a group. Slow; meant for maintenance and tests.
    func verify(_ group: GroupID) throws

    /// Verifies the checksums of all files, concurrently with other work, and returns descriptions of any damage.
    /// `pause` is called with the size of each chunk; it may block to throttle, or throw to cancel.
    func inspect(pause: (_ bytes: Int) throws -> Void) throws -> [String]

    /// Removes the files that `inspect` found damaged or missing, concurrently with other work. Readable entries are
    /// rewritten; unreadable ones are reported through `burden`, and their groups must compact past them. `pause` is
    /// called between steps and may throw to cancel.
    ///
    /// - Returns: whether those files are gone. If not, call it again later.
    func repair(pause: () throws -> Void) throws -> Bool

    /// Replaces all files like `repair`, so that none keeps the bytes of compacted entries.
    func purge(pause: () throws -> Void) throws -> Bool

    /// Finishes writes in progress and closes the files. Every later call throws `.closed`.
    func close()
}

extension DurableLog {
    package func append(_ write: LogWrite) throws { try self.append([write]) }

    /// Creates a group's log with the given membership at index zero.
    package func createGroup(_ group: GroupID, incarnation: IncarnationID, configuration: ClusterConfiguration) throws {
        try self.createGroup(group, incarnation: incarnation, snapshot: SnapshotMetadata(configuration: configuration))
    }
}
