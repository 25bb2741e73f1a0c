import Basics

/// Consecutive entries of one group in one segment, possibly interleaved with other records. One run indexes many
/// entries, and is short enough that a lookup reads little extra data.
struct EntryRun: Equatable {
    /// The location of a record.
    struct Place: Equatable {
        var segment: UInt32
        var offset: Int
        var byteCount: Int
    }

    var first: LogIndex
    var count: UInt32
    var segment: UInt32
    /// Where the search for the first entry starts; other records may precede it.
    var offset: UInt32
    /// The bytes from there to the end of the last entry.
    var length: UInt32
    /// The total size of the entries' own records.
    var bytes: UInt32

    /// Limits on `bytes` and `length`; beyond them a new run starts.
    private static let bytesLimit = 32 << 10
    private static let lengthLimit = 256 << 10

    /// The index after the last entry.
    var end: LogIndex { LogIndex(self.first.rawValue + UInt64(self.count)) }

    init(_ index: LogIndex, at place: Place) {
        self.first = index
        self.count = 1
        self.segment = place.segment
        self.offset = UInt32(place.offset)
        self.length = UInt32(place.byteCount)
        self.bytes = UInt32(place.byteCount)
    }

    init(first: LogIndex, count: UInt32, segment: UInt32, offset: UInt32, length: UInt32, bytes: UInt32) {
        self.first = first
        self.count = count
        self.segment = segment
        self.offset = offset
        self.length = length
        self.bytes = bytes
    }

    /// Whether the entry can be the run's next one.
    func accepts(_ index: LogIndex, at place: Place) -> Bool {
        index == self.end && place.segment == self.segment && place.offset >= Int(self.offset) + Int(self.length)
            && Int(self.bytes) + place.byteCount <= Self.bytesLimit
            && place.offset + place.byteCount - Int(self.offset) <= Self.lengthLimit
    }

    /// Appends an entry for which `accepts` is true.
    mutating func extend(to place: Place) {
        self.count += 1
        self.length = UInt32(place.offset + place.byteCount) - self.offset
        self.bytes += UInt32(place.byteCount)
    }

    /// The part of the run within the range, with the same file offset; nil if it is empty.
    func clamped(to range: Range<UInt64>) -> EntryRun? {
        let first = max(self.first.rawValue, range.lowerBound)
        let end = min(self.end.rawValue, range.upperBound)
        guard first < end else { return nil }
        var part = self
        part.first = LogIndex(first)
        part.count = UInt32(end - first)
        part.bytes = UInt32(UInt64(self.bytes) * (end - first) / UInt64(self.count))
        return part
    }
}
