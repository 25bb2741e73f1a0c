import Basics
import RaftCore

/// The state of a log, rebuilt by replaying its segments' records. Their checksums have been verified, but their
/// contents are not trusted.
struct SegmentReplay {
    private(set) var groups: [GroupID: SegmentGroup] = [:]
    private(set) var index = SegmentIndex()
    private(set) var caches: LogCaches
    /// The number of the oldest segment that is needed.
    private(set) var oldestSegment: UInt64 = 0
    /// Whether the last segment has a seal, which means that it should have a successor.
    private(set) var isSealed = false
    /// The changes of the current batch.
    private var changes: [SegmentBatch.Change] = []

    init(cacheBytes: Int) { self.caches = LogCaches(bytesLimit: cacheBytes) }

    /// Applies the footer of a sealed segment.
    mutating func apply(_ places: [(group: GroupID, runs: [EntryRun])]) {
        for (group, runs) in places { for run in runs { self.index.insert(run, of: group) } }
    }

    /// Applies the records of one batch.
    mutating func apply(
        _ records: [SegmentRecord],
        in bytes: UnsafeRawBufferPointer,
        segment: UInt32
    ) throws(RaftLogError) {
        guard let start = records.first?.start else { return }
        self.changes.removeAll(keepingCapacity: true)
        var isCheckpoint = false
        for record in records {
            guard let kind = SegmentRecord.Kind(rawValue: record.kind) else {
                throw Self.newer("kind of record", record.kind, record)
            }
            switch kind {
            case .batch, .places: break
            case .checkpoint:
                self.groups = [:]
                self.caches.removeAll()
                self.isSealed = false
                self.oldestSegment = try Self.number(of: record, in: bytes)
                isCheckpoint = true
            case .release: self.oldestSegment = try Self.number(of: record, in: bytes)
            case .seal: self.isSealed = true
            case .group: try self.replace(record, bytes, place: record.start - start)
            case .deletion:
                self.groups[record.group] = nil
                self.caches.remove(record.group)
                self.changes.append(.deletion(record.group))
            case .hardState, .entry, .movedEntry, .truncation:
                guard var group = self.groups.removeValue(forKey: record.group) else {
                    throw Self.damaged("a record of a group that is there", "one of another", record)
                }
                try self.follow(record, kind, bytes, place: record.start - start, &group)
                self.groups[record.group] = group
            }
        }
        self.index.apply(self.changes, segment: segment, offset: start)
        if isCheckpoint { self.index.removeGroups(notIn: Set(self.groups.keys)) }
        self.caches.evict()
    }

    private mutating func replace(
        _ record: SegmentRecord,
        _ bytes: UnsafeRawBufferPointer,
        place: Int
    ) throws(RaftLogError) {
        let body = UnsafeRawBufferPointer(rebasing: bytes[record.body])
        let group = try SegmentGroup.decode(body, of: record.group)
        self.groups[record.group] = group
        let last = group.status.lastIndex
        self.changes.append(.bounds(record.group, oldest: group.oldest, last: last, place: place))
        var change = LogTransaction.CacheChange(group: record.group)
        change.truncatedFrom = LogIndex(last.rawValue + 1)
        change.compactedThrough = group.status.snapshot.index
        self.caches.apply(change)
    }

    private mutating func follow(
        _ record: SegmentRecord,
        _ kind: SegmentRecord.Kind,
        _ bytes: UnsafeRawBufferPointer,
        place: Int,
        _ group: inout SegmentGroup
    ) throws(RaftLogError) {
        let size = record.end - record.start
        switch kind {
        case .hardState: group.status.hardState = try Self.hardState(of: record, in: bytes)
        case .entry:
            let entry = try Self.entry(of: record, in: bytes)
            guard entry.index.rawValue == group.status.lastIndex.rawValue + 1, entry.term >= group.status.lastTerm,
                entry.index.rawValue < GroupHead.indexLimit
            else {
                let expected = "\(group.status.lastIndex.rawValue + 1) of term \(group.status.lastTerm) or later"
                throw Self.damaged("entry \(expected)", "entry \(entry.index) of term \(entry.term)", record)
            }
            group.status.lastIndex = entry.index
            group.status.lastTerm = entry.term
            self.changes.append(.entry(record.group, entry.index, place: place, byteCount: size))
            self.caches.apply(LogTransaction.CacheChange(group: record.group, entries: [entry]))
        case .movedEntry:
            guard let index = record.entryPlace(in: bytes)?.index, index >= group.oldest,
                index <= group.status.lastIndex
            else { throw Self.damaged("an entry that was there", "another one", record) }
            self.changes.append(.movedEntry(record.group, index, place: place, byteCount: size))
        case .truncation:
            let first = LogIndex(try Self.number(of: record, in: bytes))
            guard first >= group.status.firstIndex, first <= group.status.lastIndex else {
                let range = "\(group.status.firstIndex) to \(group.status.lastIndex)"
                throw Self.damaged("a truncation from \(range)", "\(first)", record)
            }
            group.status.lastIndex = LogIndex(first.rawValue - 1)
            // The entries that follow set it.
            group.status.lastTerm = .zero
            self.changes.append(.truncation(record.group, first, place: place))
            self.caches.apply(LogTransaction.CacheChange(group: record.group, truncatedFrom: first))
        case .batch, .checkpoint, .group, .deletion, .release, .places, .seal: break
        }
    }

    /// Checks that no group has a gap between its oldest and newest entries.
    func check() throws(RaftLogError) {
        for (group, held) in self.groups.sorted(by: { $0.key < $1.key }) {
            let status = held.status
            guard status.isEmpty || status.lastTerm <= status.hardState.term else {
                let message =
                    "The log is damaged: it has an entry of term \(status.lastTerm) in term \(status.hardState.term)"
                throw RaftLogError(.corrupted, group: group, index: status.lastIndex, message)
            }
            let missing =
                status.hardState.commit > status.lastIndex
                ? LogIndex(status.lastIndex.rawValue + 1)
                : self.index.firstGap(of: group, from: held.oldest, through: status.lastIndex)
            guard let missing else { continue }
            throw RaftLogError(.corrupted, group: group, index: missing, "The log is damaged: this entry is missing")
        }
    }

    // MARK: Bodies

    private static func number(
        of record: SegmentRecord,
        in bytes: UnsafeRawBufferPointer
    ) throws(RaftLogError) -> UInt64 {
        guard record.body.count == 8 else { throw Self.damaged("8 bytes", "\(record.body.count)", record) }
        return bytes.number(at: record.body.lowerBound, UInt64.self)
    }

    private static func hardState(
        of record: SegmentRecord,
        in bytes: UnsafeRawBufferPointer
    ) throws(RaftLogError) -> HardState {
        guard record.body.count == 24 else { throw Self.damaged("24 bytes", "\(record.body.count)", record) }
        let start = record.body.lowerBound
        return HardState(
            term: Term(bytes.number(at: start, UInt64.self)),
            vote: record.detail == 0 ? nil : NodeID(bytes.number(at: start + 8, UInt64.self)),
            commit: LogIndex(bytes.number(at: start + 16, UInt64.self))
        )
    }

    private static func entry(
        of record: SegmentRecord,
        in bytes: UnsafeRawBufferPointer
    ) throws(RaftLogError) -> LogEntry {
        guard record.body.count >= 16 else { throw Self.damaged("16 bytes", "\(record.body.count)", record) }
        guard let entry = record.entry(in: bytes) else { throw Self.newer("kind of entry", record.detail, record) }
        return entry
    }

    private static func damaged(_ expected: String, _ got: String, _ record: SegmentRecord) -> RaftLogError {
        RaftLogError(
            .corrupted,
            group: record.group,
            "The log is damaged: byte \(record.start) of a segment has \(got) instead of \(expected)"
        )
    }

    private static func newer(_ what: String, _ value: UInt8, _ record: SegmentRecord) -> RaftLogError {
        RaftLogError(
            .newerVersion,
            group: record.group,
            "The log has the unknown \(what) \(value). Use a newer release"
        )
    }
}
