package import Basics
package import StateMachine

/// Moves ended instances and the event stream to the history. Used by one thread.
///
/// An instance is first copied durably: from memory if it was never saved (`EndedInstances`), and otherwise from the
/// saved state. Then the group's thread removes it. A crash in between leaves it in both, which readers expect and the
/// next call resolves. The state becomes durable later than the history, so a crash can also bring back instances that
/// left it long ago. After a start, nothing is therefore copied until the state has reached its index at the last copy,
/// and the history is then checked for duplicates.
package final class HistoryArchiver {
    /// Index of the last entry of the event stream that is durable in the history. The log may be truncated up to it.
    package private(set) var appliedIndex: LogIndex
    /// Counts the history's transactions. The state records the step that contains the instances that it has removed.
    package private(set) var step: Int64

    /// Beyond this size the oldest partitions are deleted early; nil for no limit.
    package var byteLimit: UInt64?

    private var live: StateFile
    private var folder: HistoryFolder
    /// In milliseconds.
    private let retention: Int64
    private let packedFrom: Int
    private var current: HistoryPartition?
    /// Instances of the saved state that were found in the history after a start, and not yet reported as archived.
    private var found: Set<Int64> = []
    /// Instances that were reported as archived and may still be in the state, and the step of each.
    private var handedOut: Set<Int64> = []
    private var handedOutSteps: [(step: Int64, keys: [Int64])] = []
    /// The applied index that the state must reach to be as recent as what the history has from it.
    private var requiredStateIndex: Int64
    private var isRecovered = false
    /// Partitions that were deleted on a full disk, and that the newest one still lists.
    private var stillListed: [HistoryFolder.Partition] = []

    /// - Parameters:
    ///   - live: the state database; call `switchTo` when it is replaced.
    ///   - retention: how long the history is kept, from ten seconds to a hundred years.
    ///   - packedFrom: the smallest batch of instances that is packed. Searches visit every pack, so packs should be
    ///     few.
    /// - Throws: `StateStoreError` or `SQLiteError` if the newest partition cannot be opened.
    package init(live: StateFile, folder: HistoryFolder, retention: Duration, packedFrom: Int = 64) throws {
        let seconds = min(max(retention.components.seconds, 10), 3_155_760_000)
        self.live = live
        self.folder = folder
        self.retention = seconds * 1000
        self.packedFrom = packedFrom
        self.appliedIndex = .zero
        self.step = 0
        self.requiredStateIndex = 0
        try self.openNewest()
    }

    /// Switches to the state and history of a snapshot. Keys that were returned earlier must not be removed from the
    /// new state.
    /// - Throws: `StateStoreError` or `SQLiteError` if the newest partition cannot be opened; the call may be repeated.
    package func switchTo(live: StateFile, folder: HistoryFolder) throws {
        self.current = nil
        self.found = []
        self.handedOut = []
        self.handedOutSteps = []
        self.stillListed = []
        self.isRecovered = false
        self.appliedIndex = .zero
        self.step = 0
        self.requiredStateIndex = 0
        self.live = live
        self.folder = folder
        try self.openNewest()
    }

    /// Set if the newest partition is damaged or lost. The history's position is then unknown, so it cannot be written.
    package var damage: HistoryDamage? { self.folder.partitions.last.flatMap { self.folder.damage(of: $0.start) } }

    /// The last entry whose events or ended instances the history had when it was opened, or whose events it has now.
    package var furthestIndex: LogIndex { max(self.appliedIndex, LogIndex(UInt64(clamping: self.requiredStateIndex))) }

    /// Whether there is no history yet.
    package var isNew: Bool { self.folder.partitions.isEmpty }

    /// When `dropExpired` has something to do next; nil without a history, or if damage hides where its oldest
    /// partition ends.
    package var nextExpiry: GroupTime? {
        guard let end = self.folder.partitions.first?.end, end < GroupTime(.max - self.retention) else { return nil }
        return end + self.retention
    }

    /// Closes the connection to free its memory. It is reopened on demand.
    package func closeFiles() { self.current = nil }

    private func openNewest() throws {
        guard let newest = self.folder.partitions.last, self.damage == nil else { return }
        let current = try self.open(newest)
        self.appliedIndex = LogIndex(UInt64(clamping: try current.value(.appliedIndex)))
        self.step = try current.value(.step)
        self.requiredStateIndex = try current.value(.stateIndex)
        self.current = current
    }

    private func open(_ partition: HistoryFolder.Partition) throws -> HistoryPartition {
        try HistoryPartition(partition, in: self.folder, live: self.live, packedFrom: self.packedFrom)
    }

    /// Starts the history of a new group.
    /// - Parameter index: of the last entry that is not part of the event stream.
    /// - Throws: `StateStoreError` (`gap`) if there is a history.
    package func begin(after index: LogIndex, now: GroupTime) throws {
        guard self.folder.partitions.isEmpty else {
            throw StateStoreError(.gap, "Expected no history yet, but got one as far as entry \(self.appliedIndex)")
        }
        self.appliedIndex = index
        _ = try self.partition(at: now)
    }

    /// The span of a partition in milliseconds: an eighth of the retention, at least ten seconds, at most a day.
    package var partitionLength: Int64 { min(max(self.retention / 8, 10_000), 86_400_000) }

    /// Copies ended instances of the saved state to the history, durably.
    /// - Parameter limit: number of instances.
    /// - Returns: instances that are safe in the history, each once; the group's thread must remove them from the state
    ///   (`SQLiteState.removeArchived`), and then report that (`forgetHandedOut`).
    /// - Throws: `SQLiteError`; nothing has changed, and the call may be repeated.
    package func archive(limit: Int, now: GroupTime) throws -> [Key] {
        guard limit > 0 else { return [] }
        let partition = try self.partition(at: now)
        guard try self.recover(partition) else { return [] }
        let wanted = try partition.copy(
            limit: limit,
            besides: self.handedOut,
            isNew: { !self.found.contains($0) }
        )
        return try self.handOut(wanted, partition)
    }

    /// Writes instances from memory to the history, durably.
    ///
    /// - Returns: those that are safe in the history, which the group's thread must drop (`SQLiteState.forgetEnded`).
    ///   None until the history's content is known after a start; they are then archived from the saved state.
    /// - Throws: like `archive`.
    package func add(_ ended: [EndedInstances], now: GroupTime) throws -> [Key] {
        guard !ended.isEmpty else { return [] }
        let partition = try self.partition(at: now)
        guard try self.recover(partition) else { return [] }
        // Instances that were saved meanwhile, or restored by a crash, may already be archived. They leave with a save.
        let fresh = ended.filter { instances in
            !instances.keys.contains {
                self.found.contains($0.rawValue) || self.handedOut.contains($0.rawValue)
            }
        }
        guard let last = fresh.last else { return [] }
        try partition.insert(fresh, stateIndex: last.index)
        return try self.handOut(fresh.flatMap { $0.keys.map(\.rawValue) }, partition)
    }

    private func handOut(_ keys: [Int64], _ partition: HistoryPartition) throws -> [Key] {
        self.step = try partition.value(.step)
        guard !keys.isEmpty else { return [] }
        self.found.subtract(keys)
        self.handedOut.formUnion(keys)
        self.handedOutSteps.append((self.step, keys))
        return keys.map { Key($0) }
    }

    /// Records that the state has removed all instances archived up to a step.
    package func forgetHandedOut(through step: Int64) {
        let gone = self.handedOutSteps.prefix { $0.step <= step }
        for known in gone { self.handedOut.subtract(known.keys) }
        self.handedOutSteps.removeFirst(gone.count)
    }

    /// Appends entries to the event stream, durably. Skips those that it already has, and rejects a gap.
    /// - Parameter entries: consecutive entries.
    /// - Throws: `StateStoreError` (`gap`), `HistoryDamage`, `SQLiteError`.
    package func append(entries: [HistoryEntry], now: GroupTime) throws {
        if let damage { throw damage }
        let fresh = try EventStreamEnd(group: self.folder.group, index: self.appliedIndex).fresh(entries)
        guard let last = fresh.last else { return }
        let partition = try self.partition(at: now)
        try partition.append(fresh)
        self.appliedIndex = last.index
        self.step = try partition.value(.step)
    }

    /// Deletes partitions that ended longer ago than the retention, or that exceed `byteLimit`.
    /// - Parameter readers: the group's pool, which closes its connections to them.
    /// - Returns: the partitions that were deleted.
    @discardableResult
    package func dropExpired(now: GroupTime, readers: ReaderPool?) throws -> [HistoryFolder.Partition] {
        let expired = try self.expired(now: now, agedBy: now)
        try self.drop(expired, now: now, readers: readers)
        return expired
    }

    /// The partitions that ended longer ago than the retention, or that exceed `byteLimit`; oldest first.
    /// - Parameter time: the time at which their age is measured.
    package func expired(now: GroupTime, agedBy time: GroupTime) throws -> [HistoryFolder.Partition] {
        if !self.stillListed.isEmpty { _ = try self.ifSpaceAllows { try self.unlist([]) } }
        let excess = try self.excess(now: now)
        return self.folder.partitions.filter { $0.end <= time + -self.retention || excess.contains($0) }
    }

    /// Those of the expired partitions that may go although events are unread: the ones before these events, and the
    /// oldest that exceed `byteLimit`, or that exceed `room` together with the later expired ones.
    package func dispensable(
        _ expired: [HistoryFolder.Partition],
        unreadSince time: GroupTime,
        room: UInt64,
        now: GroupTime
    ) throws -> [HistoryFolder.Partition] {
        let excess = try self.excess(now: now)
        var bytes: UInt64 = 0
        for (place, partition) in expired.enumerated().reversed() {
            bytes += try self.folder.byteCount(of: partition)
            if partition.end <= time || bytes > room || excess.contains(partition) { return Array(expired[...place]) }
        }
        return []
    }

    /// Deletes the first of the partitions that `expired` has returned.
    package func drop(_ expired: [HistoryFolder.Partition], now: GroupTime, readers: ReaderPool?) throws {
        guard let newest = self.folder.partitions.last, !expired.isEmpty else { return }
        let closed = expired.filter { $0 != newest }
        // Unlist them first, then delete them: a crash in between leaves only unreferenced files. A full disk needs
        // the opposite order, in which a crash makes them count as lost.
        if try !closed.isEmpty && !self.ifSpaceAllows({ try self.unlist(closed) }) { self.stillListed += closed }
        try self.remove(closed, readers: readers)
        if !self.stillListed.isEmpty { try self.unlist([]) }
        guard expired.contains(newest) else { return }
        // The newest partition holds the history's position, so roll over before deleting it.
        _ = try self.partition(at: now)
        try self.unlist([newest])
        try self.remove([newest], readers: readers)
    }

    private func unlist(_ partitions: [HistoryFolder.Partition]) throws {
        let current = try self.partition(at: .min)
        try current.forget(self.stillListed + partitions)
        self.stillListed = []
        self.step = try current.value(.step)
    }

    private func remove(_ partitions: [HistoryFolder.Partition], readers: ReaderPool?) throws {
        for partition in partitions {
            self.folder.forget(partition)
            readers?.releaseDroppedPartitions()
            try self.folder.removeFiles(of: partition.start)
        }
    }

    /// - Returns: false if the write has failed because the disk is full.
    private func ifSpaceAllows(_ write: () throws -> Void) throws -> Bool {
        do {
            try write()
            return true
        } catch let failure as any StorageFailure where failure.isOutOfSpace {
            return false
        }
    }

    /// The oldest partitions that make the history exceed its limit. Only closed ones can be deleted, so the newest is
    /// closed early when it reaches an eighth of the limit.
    private func excess(now: GroupTime) throws -> [HistoryFolder.Partition] {
        guard let byteLimit, let newest = self.folder.partitions.last else { return [] }
        if try self.folder.byteCount(of: newest) > max(byteLimit / 8, 1 << 20) {
            let start = max(now, newest.start + 1)
            let end = max(start + self.partitionLength, newest.end)
            // On a full disk the older ones have to go first.
            _ = try self.ifSpaceAllows {
                _ = try self.partition(at: .min)
                _ = try self.begin(HistoryFolder.Partition(start: start, end: end))
            }
        }
        var bytes: UInt64 = 0
        let partitions = self.folder.partitions
        for (place, partition) in partitions.enumerated().reversed() {
            bytes += try self.folder.byteCount(of: partition)
            if bytes > byteLimit { return Array(partitions[...place].prefix(partitions.count - 1)) }
        }
        return []
    }

    /// The partition to write to at a time, rolling over if necessary. An earlier time stays in the current partition.
    private func partition(at now: GroupTime) throws -> HistoryPartition {
        if let damage { throw damage }
        // After a rollover that failed half way.
        if self.current == nil, let newest = self.folder.partitions.last {
            self.current = try self.open(newest)
        }
        if let current, now < current.partition.end { return current }
        let aligned = GroupTime(max(now.rawValue, 0) / self.partitionLength * self.partitionLength)
        let start = max(aligned, self.current?.partition.end ?? 0)
        return try self.begin(HistoryFolder.Partition(start: start, end: aligned + self.partitionLength))
    }

    /// Closes the current partition, and starts a new one.
    private func begin(_ next: HistoryFolder.Partition) throws -> HistoryPartition {
        try HistoryPartition.create(
            next,
            in: self.folder,
            appliedIndex: self.appliedIndex,
            stateIndex: self.current?.value(.stateIndex) ?? 0,
            step: self.step
        )
        if let last = self.current?.partition {
            self.current = nil
            try HistoryPartition.seal(self.folder.path(of: last.start), vfs: self.folder.vfs)
        }
        let partition = try self.open(next)
        self.current = partition
        return partition
    }

    /// Determines, once after a start, which ended instances of the state are already in the history.
    /// - Returns: false while the state is still older than the history.
    private func recover(_ partition: HistoryPartition) throws -> Bool {
        if self.isRecovered { return true }
        guard try partition.liveIndex() >= self.requiredStateIndex else { return false }
        for known in self.folder.partitions where self.folder.damage(of: known.start) == nil {
            let path = self.folder.path(of: known.start)
            self.found.formUnion(try HistoryPartition.copied(path, vfs: self.folder.vfs, live: self.live))
        }
        self.isRecovered = true
        return true
    }
}
