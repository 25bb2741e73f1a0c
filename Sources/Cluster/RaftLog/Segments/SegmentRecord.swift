import Checksum
import Identifiers
import RaftCore

/// One record of a segment, as it lies in bytes:
///
/// length of the body (4 bytes), kind (1), detail (1), group (2), body, zeros up to a multiple of eight, checksum (4).
///
/// The checksum is over the record before it, by that one's own checksum, and over all that comes before it in this
/// one. So each record vouches for its place, and can still be checked alone: the four bytes before it are all it
/// takes. Numbers are little-endian.
struct SegmentRecord {
    enum Kind: UInt8 {
        /// Begins what is written and synced together; see `SegmentBatch`.
        case batch = 1
        /// Begins the first batch of a segment, which has the records of all groups. Body: the number of the oldest
        /// segment that is needed (8).
        case checkpoint = 2
        /// A group as it is from now on; see `SegmentGroup`.
        case group = 3
        /// Body: term, vote, commit index (8 each); the detail says whether there is a vote.
        case hardState = 4
        /// Body: index, term (8 each), payload; the detail is the entry's kind.
        case entry = 5
        /// An entry that is in an older segment too, which is to go. Like `entry`.
        case movedEntry = 6
        /// Entries from an index (8) on are no more.
        case truncation = 7
        /// A group and all of it is no more.
        case deletion = 8
        /// Segments before a number (8) are not needed.
        case release = 9
        /// Where a group's entries lie in this segment; see `SegmentPlaces`.
        case places = 10
        /// Ends the last batch of a segment that has a successor. Body: where that batch begins (8).
        case seal = 11
    }

    static let headerBytes = 8
    private static let checksumBytes = 4

    /// A raw value of `Kind`, or what a newer release has written.
    let kind: UInt8
    let detail: UInt8
    let group: GroupID
    /// Where the record begins.
    let start: Int
    let body: Range<Int>
    /// Where the next record begins.
    let end: Int

    /// The size of a record with a body of that size.
    static func byteCount(ofBody count: Int) -> Int { (Self.headerBytes + count + Self.checksumBytes + 7) & ~7 }

    /// Reads the head of the record at `position`; nil if there cannot be one in these bytes.
    init?(in bytes: UnsafeRawBufferPointer, at position: Int) {
        guard position >= 0, bytes.count - position >= Self.headerBytes + Self.checksumBytes else { return nil }
        let length = Int(bytes.number(at: position, UInt32.self))
        let size = Self.byteCount(ofBody: length)
        guard size <= bytes.count - position else { return nil }
        self.kind = bytes[position + 4]
        self.detail = bytes[position + 5]
        self.group = GroupID(UInt32(bytes.number(at: position + 6, UInt16.self)))
        self.start = position
        self.body = position + Self.headerBytes..<position + Self.headerBytes + length
        self.end = position + size
    }

    /// Whether the record is what was written behind the one before it. There must be four bytes before it.
    func isSound(in bytes: UnsafeRawBufferPointer) -> Bool {
        let previous = bytes.number(at: self.start - Self.checksumBytes, UInt32.self)
        return self.checksum(in: bytes, after: previous) == self.storedChecksum(in: bytes)
    }

    func storedChecksum(in bytes: UnsafeRawBufferPointer) -> UInt32 {
        bytes.number(at: self.end - Self.checksumBytes, UInt32.self)
    }

    func checksum(in bytes: UnsafeRawBufferPointer, after previous: UInt32) -> UInt32 {
        var checksum = CRC32C()
        checksum.add(previous)
        checksum.add(UnsafeRawBufferPointer(rebasing: bytes[self.start..<self.end - Self.checksumBytes]))
        return checksum.value
    }

    /// The entry's index and term; nil if the record is no entry.
    func entryPlace(in bytes: UnsafeRawBufferPointer) -> (index: LogIndex, term: Term)? {
        guard self.kind == Kind.entry.rawValue || self.kind == Kind.movedEntry.rawValue, self.body.count >= 16 else {
            return nil
        }
        let start = self.body.lowerBound
        return (LogIndex(bytes.number(at: start, UInt64.self)), Term(bytes.number(at: start + 8, UInt64.self)))
    }

    /// The whole entry; nil if the record is none, or one of a kind that this release does not know.
    func entry(in bytes: UnsafeRawBufferPointer) -> LogEntry? {
        guard let (index, term) = self.entryPlace(in: bytes), let kind = EntryKind(rawValue: self.detail) else {
            return nil
        }
        let payload = [UInt8](bytes[self.body.lowerBound + 16..<self.body.upperBound])
        return LogEntry(term: term, index: index, kind: kind, payload: payload)
    }
}

extension UnsafeRawBufferPointer {
    /// A little-endian number, which must be within the bytes.
    @inline(__always)
    func number<Value: FixedWidthInteger & BitwiseCopyable>(at position: Int, _: Value.Type) -> Value {
        Value(littleEndian: self.loadUnaligned(fromByteOffset: position, as: Value.self))
    }
}
