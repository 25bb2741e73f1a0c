import Basics
import RaftCore
import System

/// Stores a log's groups and entries in segments. It appends to the last one and deletes the oldest when they hold no
/// live entries. Unless noted otherwise, only the thread that has the `SegmentRaftLog`'s turn may use it.
final class SegmentStore {
    private let folder: SegmentFolder
    /// The file lock, held until the log is closed.
    private var hold: (any Sendable & AnyObject)?
    private let retention: (@Sendable (GroupID) -> LogIndex?)?
    private var head: SegmentHead
    private var batch = SegmentBatch()
    /// The location of the batch that is committed but not yet published.
    private var committed: (segment: UInt32, offset: Int)?
    /// The new oldest retained entry of each group for which the batch changes it.
    private var newOldest: [GroupID: LogIndex] = [:]
    /// The size of the last batch, used to estimate the next.
    private var lastBytes = 0
    /// A segment whose only live entries are damaged, and so cannot be moved.
    private var damagedSegment: UInt32?
    /// The last segment whose file must not be reused.
    private var retired: UInt32 = 0

    /// Guards the following properties. Only the thread that has the turn changes them.
    private let lock = LogLock()
    /// The number of the oldest segment.
    private var oldest: UInt32
    /// The last segment, and how far it is written.
    private var written: (segment: UInt32, end: Int)
    private var index: SegmentIndex
    /// The last entry of each group that could not be read when it was to be moved.
    private var damaged: [GroupID: LogIndex] = [:]
    /// The newest segment that an inspection has found damaged or missing; zero for none.
    private var unsound: UInt32 = 0
    private var files: [UInt32: any StorageFile]

    /// The limit on cached open files, not counting those being read.
    private static let openFilesLimit = 16
    /// The minimum number of bytes to move per maintenance step.
    private static let movedBytes = 256 << 10
    /// Garbage may take as much space as the live entries, plus this many segments.
    private static let spareSegments = 4

    init(
        _ folder: SegmentFolder,
        _ contents: SegmentContents,
        _ options: RaftLogOptions,
        _ hold: any Sendable & AnyObject
    ) {
        self.folder = folder
        self.hold = hold
        self.retention = options.retention
        self.head = contents.head
        self.oldest = contents.oldest
        self.index = contents.replay.index
        self.files = [contents.head.number: contents.head.file]
        self.written = (contents.head.number, contents.head.place.offset)
    }

    /// Closes the store. After a failure (`isSound` is false) it writes nothing more.
    func close(isSound: Bool) {
        defer { self.hold = nil }
        // An empty batch shows that the last one was synced, so damage to it is not mistaken for a torn write.
        guard isSound, self.head.room >= SegmentBatch.headBytes else { return }
        var end = SegmentBatch()
        try? self.head.append(&end, isSynced: self.folder.isSynced)
    }

    // MARK: Transactions

    /// Adds an accepted write to the batch; `status` is the group's status after it.
    func write(_ write: LogWrite, _ plan: GroupHead.Plan, _ status: GroupStatus) {
        let isReplaced = write.snapshot != nil || write.stateGeneration != nil
        if isReplaced {
            var begin = status
            if let first = write.entries.first {
                begin.lastIndex = LogIndex(first.index.rawValue - 1)
                begin.lastTerm = write.snapshot?.term ?? .zero
            }
            if write.snapshot != nil { self.newOldest[write.group] = status.firstIndex }
            self.batch.add(SegmentGroup(status: begin, oldest: self.oldest(of: status)))
        } else if let first = plan.removedFrom {
            self.batch.addTruncation(of: write.group, from: first)
        }
        for entry in write.entries { self.batch.add(entry, of: write.group) }
        if !isReplaced, plan.changesRecord { self.batch.add(status.hardState, of: write.group) }
    }

    /// Adds the record of a new or compacted group.
    func save(_ status: GroupStatus) {
        // Retention cannot bring back entries that are already gone.
        let wanted = self.retention?(status.group) ?? status.firstIndex
        let oldest = min(status.firstIndex, max(self.oldest(of: status), wanted))
        self.newOldest[status.group] = oldest
        self.batch.add(SegmentGroup(status: status, oldest: oldest))
    }

    func removeGroup(_ group: GroupID) {
        self.newOldest[group] = LogIndex(.max)
        self.batch.addDeletion(of: group)
    }

    /// Makes the batch durable. `heads` are the groups as they were before it.
    func commit(_ heads: [GroupID: GroupHead]) throws {
        guard !self.batch.isEmpty else { return }
        self.lastBytes = self.batch.bytes.count
        // Keep a reserve, so that the compaction that frees space can be written even on a full disk.
        let hasEntries = self.batch.changes.contains { if case .entry = $0 { true } else { false } }
        let reserve = hasEntries || self.newOldest.isEmpty ? self.folder.segmentBytes / 64 : 0
        if self.head.room < self.lastBytes + reserve { try self.makeWay(heads, room: self.lastBytes + reserve) }
        let offset = self.head.place.offset
        try self.head.append(&self.batch, isSynced: self.folder.isSynced)
        if self.folder.marksSyncs { self.head.markSynced() }
        self.committed = (self.head.number, offset)
    }

    /// Discards the batch.
    func rollback() {
        self.batch.removeAll()
        self.newOldest = [:]
        self.committed = nil
    }

    /// Makes the last commit visible. Called under the log's lock, so readers see it atomically.
    func publish() {
        guard let (segment, offset) = self.committed else { return }
        let end = self.head.place.offset
        self.lock.withLock {
            self.index.apply(self.batch.changes, segment: segment, offset: offset)
            self.written = (segment, end)
        }
        self.batch.removeAll()
        // Compaction may have discarded the damaged entries.
        if !self.newOldest.isEmpty { self.damagedSegment = nil }
        self.newOldest = [:]
        self.committed = nil
    }

    /// The group's oldest retained entry.
    private func oldest(of status: GroupStatus) -> LogIndex {
        min(status.firstIndex, self.newOldest[status.group] ?? self.index.oldest(of: status.group) ?? status.firstIndex)
    }

    // MARK: Reading

    /// The term of an entry, which may be in the current batch.
    func term(of index: LogIndex, in status: GroupStatus) throws -> Term {
        for case .entry(let group, index, let place, _) in self.batch.changes.reversed() where group == status.group {
            let found = self.batch.bytes.withUnsafeBytes { bytes in
                SegmentRecord(in: bytes, at: place)?.entryPlace(in: bytes)?.term
            }
            if let found { return found }
        }
        let reader = try self.reader(of: status, from: index, through: index, maxBytes: 0)
        guard let entry = try reader.entries().first else {
            throw RaftLogError(.corrupted, group: status.group, index: index, "The log is damaged: entry missing")
        }
        return entry.term
    }

    /// A reader for a range that must exist, up to a size. Called from any thread.
    func reader(of status: GroupStatus, from first: LogIndex, through last: LogIndex, maxBytes: Int) throws
        -> EntryReader
    {
        try self.lock.withLock {
            let runs = self.index.runs(of: status.group, from: first, through: last, maxBytes: maxBytes)
            guard runs.first?.first == first else {
                throw RaftLogError(.corrupted, group: status.group, index: first, "The log is damaged: entry missing")
            }
            return try self.reader(of: status.group, runs, maxBytes: maxBytes)
        }
    }

    /// The group's oldest readable entry, which may already be compacted.
    func oldestKept(of status: GroupStatus) -> LogIndex {
        self.lock.withLock { min(status.firstIndex, self.index.oldest(of: status.group) ?? status.firstIndex) }
    }

    /// See `DurableLog.burden(of:maxBytes:)`. Called from any thread.
    func burden(of group: GroupID, maxBytes: Int) -> LogPressure {
        self.lock.withLock {
            LogPressure(
                heaviest: self.index.heaviest(of: group, maxBytes: maxBytes),
                damaged: self.damaged[group] ?? .zero
            )
        }
    }

    /// See `DurableLog.inspect(pause:)`. Called from any thread.
    func inspect(_ pause: (_ bytes: Int) throws -> Void) throws -> [String] {
        var findings: [String] = []
        var next: UInt32 = 0
        while true {
            let finding: String?
            do {
                guard let inspection = try self.inspection(from: &next) else { return findings }
                finding = try inspection.finding(pause)
            } catch let missing as RaftLogError where missing.code == .corrupted {
                finding = missing.description
            }
            if let finding {
                findings.append(finding)
                self.lock.withLock { self.unsound = max(self.unsound, next) }
            }
            next += 1
        }
    }

    /// The inspection of the first live segment from `next` on.
    private func inspection(from next: inout UInt32) throws -> SegmentInspection? {
        try self.lock.withLock {
            next = max(next, self.oldest)
            guard next <= self.written.segment else { return nil }
            let end = next == self.written.segment ? self.written.end : nil
            let file = try self.file(of: next)
            // An open file stays readable after it is deleted, so check. For the last segment the next write does that.
            guard end != nil || file.isInPlace() else { throw self.folder.missingError(next) }
            return SegmentInspection(file: file, name: self.folder.path(of: next), end: end)
        }
    }

    /// Called with the lock.
    private func reader(of group: GroupID, _ runs: [EntryRun], maxBytes: Int) throws -> EntryReader {
        let parts = try runs.map { run in
            (run: run, file: try self.file(of: run.segment), name: self.folder.path(of: run.segment))
        }
        return EntryReader(group: group, parts: parts, maxBytes: maxBytes)
    }

    private func file(of segment: UInt32) throws -> any StorageFile {
        if let file = self.files[segment] { return file }
        if self.files.count >= Self.openFilesLimit, let other = self.files.keys.sorted().first(where: self.isUnread) {
            self.files[other] = nil
        }
        let file = try self.folder.open(segment)
        self.files[segment] = file
        return file
    }

    /// Whether no reader or writer is using the segment.
    private func isUnread(_ segment: UInt32) -> Bool {
        guard var object: AnyObject = self.files.removeValue(forKey: segment) else { return true }
        let isUnread = isKnownUniquelyReferenced(&object)
        self.files[segment] = object as? any StorageFile
        return isUnread
    }

    // MARK: Maintenance

    /// Whether to roll over to a new segment now, so that no write has to wait for it.
    private var isHeadFull: Bool {
        let size = self.folder.segmentBytes
        return self.head.room < max(size / 16, min(size / 4, 2 * self.lastBytes))
    }

    private var isOldestUnused: Bool { self.oldest < self.head.number && !self.index.isUsed(self.oldest) }

    /// Whether there is enough garbage to justify moving the oldest segment's live entries; at worst every entry is
    /// written twice. Otherwise an idle group would pin everything that the others have written since.
    private var holdsGarbage: Bool {
        let sealed = Int(self.head.number - self.oldest)
        guard sealed > Self.spareSegments, self.damagedSegment != self.oldest else { return false }
        return (sealed - Self.spareSegments) * self.folder.segmentBytes > 2 * self.index.usedBytes
    }

    /// Whether there is maintenance to do. It runs after the writers have their outcomes.
    var isMaintenanceDue: Bool { self.isHeadFull || self.isOldestUnused || self.holdsGarbage }

    /// Performs one maintenance step.
    func maintain(_ heads: [GroupID: GroupHead]) throws {
        if self.isHeadFull {
            try self.makeWay(heads, room: 0)
        } else if self.isOldestUnused {
            try self.release()
        } else if self.holdsGarbage {
            try self.moveOldest(heads)
        }
    }

    /// The state of a repair after a step.
    enum Repair {
        case done
        case goesOn
        /// Waits for groups to compact past their unreadable entries (`burden`).
        case waits
    }

    /// Has `repair` remove all present segments. No later one is made of their files, which keep their old bytes.
    func retireSegments() throws {
        try self.folder.removeSpare()
        self.retired = self.head.number
        self.lock.withLock { self.unsound = self.head.number }
    }

    /// One step towards removing the damaged segments. Like all segments, they are removed oldest first.
    func repair(_ heads: [GroupID: GroupHead]) throws -> Repair {
        let unsound = self.lock.withLock { self.unsound }
        guard self.oldest <= unsound else { return .done }
        if self.head.number == unsound || self.isHeadFull {
            try self.makeWay(heads, room: 0)
        } else if self.isOldestUnused {
            try self.release()
        } else {
            self.damagedSegment = nil
            try self.moveOldest(heads)
            if self.damagedSegment != nil { return .waits }
        }
        return .goesOn
    }

    /// Rolls over to a new segment. On a full disk, first frees the oldest segment if it is unused or can be emptied.
    private func makeWay(_ heads: [GroupID: GroupHead], room: Int) throws {
        do {
            try self.advance(heads, room: room)
        } catch let error as StorageError where error.kind == .full {
            guard try self.isOldestUnused || self.vacateOldest() else { throw error }
            try self.release()
            try self.advance(heads, room: room)
        }
    }

    /// Moves the oldest segment's live entries if the head has room, so that an idle group cannot block the others'
    /// writes.
    private func vacateOldest() throws -> Bool {
        guard self.oldest < self.head.number else { return false }
        var moved = SegmentBatch()
        self.addOldest(to: &moved)
        guard !moved.isEmpty, moved.bytes.count + self.folder.segmentBytes / 64 <= self.head.room else { return false }
        try self.append(&moved)
        return self.isOldestUnused
    }

    /// Starts a new segment with a checkpoint of all groups.
    private func advance(_ heads: [GroupID: GroupHead], room: Int) throws {
        guard room < 1 << 30, self.head.number < .max else {
            throw RaftLogError(.invalidWrite, "A write has \(room) bytes; the limit is 1 GiB")
        }
        let number = self.head.number + 1
        let needed = (self.oldest..<number).first { self.index.isUsed($0) } ?? number
        var checkpoint = SegmentBatch()
        checkpoint.add(.checkpoint, number: UInt64(needed))
        for (group, head) in heads.sorted(by: { $0.key < $1.key }) {
            let oldest = min(head.status.firstIndex, self.index.oldest(of: group) ?? head.status.firstIndex)
            checkpoint.add(SegmentGroup(status: head.status, oldest: oldest))
        }
        let next = try self.folder.make(number, &checkpoint, room: room)
        if needed < number { try self.head.finish(self.index, isSynced: self.folder.isSynced) }
        self.head = next
        self.lock.withLock {
            self.files[number] = next.file
            self.written = (number, next.place.offset)
        }
        try self.removeSegments(before: needed)
    }

    /// Records that the oldest segments are no longer needed, and removes them.
    private func release() throws {
        let needed = (self.oldest..<self.head.number).first { self.index.isUsed($0) } ?? self.head.number
        var batch = SegmentBatch()
        batch.add(.release, number: UInt64(needed))
        guard self.head.room >= batch.bytes.count else { return }
        try self.head.append(&batch, isSynced: self.folder.isSynced)
        try self.removeSegments(before: needed)
    }

    private func removeSegments(before needed: UInt32) throws {
        while self.oldest < needed {
            let (segment, isUnread) = self.lock.withLock {
                let (segment, isUnread) = (self.oldest, self.isUnread(self.oldest))
                self.files[segment] = nil
                self.oldest += 1
                return (segment, isUnread)
            }
            // A file that is still being read must not be reused for another segment.
            try self.folder.remove(segment, mayReuse: isUnread && segment > self.retired)
        }
    }

    /// Copies some live entries from the oldest segment to the head.
    private func moveOldest(_ heads: [GroupID: GroupHead]) throws {
        var moved = SegmentBatch()
        self.addOldest(to: &moved)
        guard !moved.isEmpty else {
            // Leave the log as it is until the group compacts past these unreadable entries (`burden`).
            self.damagedSegment = self.oldest
            return
        }
        if self.head.room < moved.bytes.count { try self.advance(heads, room: moved.bytes.count) }
        try self.append(&moved)
    }

    private func append(_ moved: inout SegmentBatch) throws {
        let offset = self.head.place.offset
        try self.head.append(&moved, isSynced: self.folder.isSynced)
        let changes = moved.changes
        self.lock.withLock { self.index.apply(changes, segment: self.head.number, offset: offset) }
    }

    /// Adds the readable entries, and records the unreadable ones as damaged.
    private func addOldest(to batch: inout SegmentBatch) {
        let limit = max(Self.movedBytes, 4 * self.lastBytes)
        for (group, runs) in self.index.runs(in: self.oldest) {
            for run in runs where batch.bytes.count < limit {
                do {
                    let reader = try self.lock.withLock { try self.reader(of: group, [run], maxBytes: .max) }
                    for entry in try reader.entries() { batch.add(entry, of: group, isMoved: true) }
                } catch {
                    let last = LogIndex(run.end.rawValue - 1)
                    self.lock.withLock { self.damaged[group] = max(self.damaged[group] ?? .zero, last) }
                }
            }
        }
    }
}
