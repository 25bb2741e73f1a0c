import Basics
import RaftCore

/// Records that are written with one call and take effect atomically.
///
/// The first record holds the batch's number and length, with its own checksum that depends on the segment and offset.
/// A batch is written only after the previous one was synced. So a damaged batch followed by a later batch's header is
/// corruption. Without such a header it was never acknowledged, or a power cut lost the marker after it
/// (`SegmentHead.markSynced`).
struct SegmentBatch {
    /// A batch's effect on the index of entries.
    enum Change: Equatable {
        /// `place` is the record's offset within the batch.
        case entry(GroupID, LogIndex, place: Int, byteCount: Int)
        case movedEntry(GroupID, LogIndex, place: Int, byteCount: Int)
        /// Removes the entries from the index on.
        case truncation(GroupID, LogIndex, place: Int)
        /// Keeps only the entries from `oldest` to `last`.
        case bounds(GroupID, oldest: LogIndex, last: LogIndex, place: Int)
        case deletion(GroupID)
    }

    /// The size of the record that begins a batch.
    static let headBytes = SegmentRecord.byteCount(ofBody: 12)

    private(set) var bytes = [UInt8](repeating: 0, count: Self.headBytes)
    private(set) var changes: [Change] = []

    /// Larger buffers are freed after use.
    private static let keptBytes = 4 << 20

    var isEmpty: Bool { self.bytes.count == Self.headBytes }

    mutating func removeAll() {
        if self.bytes.capacity > Self.keptBytes {
            self = SegmentBatch()
        } else {
            self.bytes.removeLast(self.bytes.count - Self.headBytes)
            self.changes.removeAll(keepingCapacity: true)
        }
    }

    // MARK: Records

    mutating func add(_ entry: LogEntry, of group: GroupID, isMoved: Bool = false) {
        let place = self.bytes.count
        let length = 16 + entry.payload.count
        self.bytes.reserveCapacity(place + SegmentRecord.byteCount(ofBody: length))
        let kind = isMoved ? SegmentRecord.Kind.movedEntry : .entry
        self.begin(kind.rawValue, detail: entry.kind.rawValue, group, length: length)
        self.bytes.append(number: entry.index.rawValue)
        self.bytes.append(number: entry.term.rawValue)
        self.bytes.append(contentsOf: entry.payload)
        self.end(from: place)
        let size = self.bytes.count - place
        self.changes.append(
            isMoved
                ? .movedEntry(group, entry.index, place: place, byteCount: size)
                : .entry(group, entry.index, place: place, byteCount: size)
        )
    }

    mutating func add(_ hardState: HardState, of group: GroupID) {
        let place = self.bytes.count
        self.begin(SegmentRecord.Kind.hardState.rawValue, detail: hardState.vote == nil ? 0 : 1, group, length: 24)
        self.bytes.append(number: hardState.term.rawValue)
        self.bytes.append(number: hardState.vote?.rawValue ?? 0)
        self.bytes.append(number: hardState.commit.rawValue)
        self.end(from: place)
    }

    mutating func add(_ group: SegmentGroup) {
        let (status, place) = (group.status, self.bytes.count)
        self.add(.group, status.group, group.encode())
        self.changes.append(.bounds(status.group, oldest: group.oldest, last: status.lastIndex, place: place))
    }

    mutating func addTruncation(of group: GroupID, from index: LogIndex) {
        self.changes.append(.truncation(group, index, place: self.bytes.count))
        self.add(.truncation, group, number: index.rawValue)
    }

    mutating func addDeletion(of group: GroupID) {
        self.add(.deletion, group, [])
        self.changes.append(.deletion(group))
    }

    /// Adds a record whose body is one number.
    mutating func add(_ kind: SegmentRecord.Kind, _ group: GroupID = .cluster, number: UInt64) {
        var body: [UInt8] = []
        body.append(number: number)
        self.add(kind, group, body)
    }

    mutating func add(_ kind: SegmentRecord.Kind, _ group: GroupID, _ body: [UInt8]) {
        self.add(kind.rawValue, detail: 0, group, body)
    }

    mutating func add(_ kind: UInt8, detail: UInt8, _ group: GroupID, _ body: [UInt8]) {
        let place = self.bytes.count
        self.begin(kind, detail: detail, group, length: body.count)
        self.bytes.append(contentsOf: body)
        self.end(from: place)
    }

    private mutating func begin(_ kind: UInt8, detail: UInt8, _ group: GroupID, length: Int) {
        self.bytes.append(number: UInt32(truncatingIfNeeded: length))
        self.bytes.append(kind)
        self.bytes.append(detail)
        self.bytes.append(number: UInt16(truncatingIfNeeded: group.rawValue))
    }

    /// Pads the record; `seal` writes its checksum.
    private mutating func end(from place: Int) {
        let size = (self.bytes.count - place + 4 + 7) & ~7
        self.bytes.append(contentsOf: repeatElement(0, count: place + size - self.bytes.count))
    }

    // MARK: Checksum chain

    /// Fills in the header and checksums for the given location, chained to the previous record's checksum.
    ///
    /// - Returns: the checksum of the last record.
    mutating func seal(_ place: BatchPlace, after previous: UInt32) -> UInt32 {
        var head: [UInt8] = []
        head.append(number: UInt32(12))
        head.append(SegmentRecord.Kind.batch.rawValue)
        head.append(contentsOf: [0, 0, 0])
        head.append(number: place.number)
        head.append(number: UInt32(truncatingIfNeeded: self.bytes.count - Self.headBytes))
        head.append(number: place.checksum(length: self.bytes.count - Self.headBytes))
        self.bytes.replaceSubrange(0..<head.count, with: head)
        var checksum = previous
        self.bytes.withUnsafeMutableBytes { bytes in
            var position = 0
            while let record = SegmentRecord(in: UnsafeRawBufferPointer(bytes), at: position) {
                checksum = record.checksum(in: UnsafeRawBufferPointer(bytes), after: checksum)
                bytes.storeBytes(of: checksum.littleEndian, toByteOffset: record.end - 4, as: UInt32.self)
                position = record.end
            }
        }
        return checksum
    }
}

/// The location of a batch; unique within a log.
struct BatchPlace: Equatable {
    var segment: SegmentHeader
    /// Its number in the segment, from 0 on.
    var number: UInt32
    /// Its first byte in the segment.
    var offset: Int

    /// The checksum of a batch's header. It includes the directory ID, which no client knows, so no payload can forge a
    /// batch.
    func checksum(length: Int) -> UInt32 {
        var checksum = CRC32C()
        checksum.add(self.segment.identity.directory)
        checksum.add(self.segment.number)
        checksum.add(UInt64(self.offset))
        checksum.add(self.number)
        checksum.add(UInt32(truncatingIfNeeded: length))
        return checksum.value
    }
}
