import Basics
import RaftCore

/// One record of a segment. Its layout:
///
/// body length (4 bytes), kind (1), detail (1), group (2), body, zero padding to a multiple of eight, checksum (4).
///
/// The checksum covers the previous record's checksum and this record's preceding bytes. So a record is valid only at
/// its position in the chain, yet can be verified from just the four bytes before it. Numbers are little-endian.
struct SegmentRecord {
    enum Kind: UInt8 {
        /// The header of a batch; see `SegmentBatch`.
        case batch = 1
        /// Begins the first batch of a segment, which has the records of all groups. Body: the number of the oldest
        /// segment that is needed (8).
        case checkpoint = 2
        /// A group's new status; see `SegmentGroup`.
        case group = 3
        /// Body: term, vote, commit index (8 each); the detail says whether there is a vote.
        case hardState = 4
        /// Body: index, term (8 each), payload; the detail is the entry's kind.
        case entry = 5
        /// An entry copied from an older segment so that it can be deleted. Same body as `entry`.
        case movedEntry = 6
        /// Removes the entries from an index (8) on.
        case truncation = 7
        /// Removes a group and its entries.
        case deletion = 8
        /// Segments before a number (8) are not needed.
        case release = 9
        /// The locations of a group's entries in this segment; see `SegmentFooter`.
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

    /// Parses the header of the record at `position`; nil if the record does not fit in the bytes.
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

    /// Whether the checksum is valid. The four bytes before the record must be present.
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

    /// The entry's index and term; nil if the record is not an entry.
    func entryPlace(in bytes: UnsafeRawBufferPointer) -> (index: LogIndex, term: Term)? {
        guard self.kind == Kind.entry.rawValue || self.kind == Kind.movedEntry.rawValue, self.body.count >= 16 else {
            return nil
        }
        let start = self.body.lowerBound
        return (LogIndex(bytes.number(at: start, UInt64.self)), Term(bytes.number(at: start + 8, UInt64.self)))
    }

    /// The whole entry; nil if the record is not an entry, or its kind is unknown to this release.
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
