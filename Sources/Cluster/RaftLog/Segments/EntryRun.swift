import Identifiers

/// Consecutive entries of a group that lie in order in one segment, with other records between them. So the index needs
/// one of these for many entries, and a search reads little more than it wants.
struct EntryRun: Equatable {
    /// Where a record lies.
    struct Place: Equatable {
        var segment: UInt32
        var offset: Int
        var byteCount: Int
    }

    var first: LogIndex
    var count: UInt32
    var segment: UInt32
    /// Where the search for the first entry begins; there may be others before it.
    var offset: UInt32
    /// The bytes from there to the end of the last entry.
    var length: UInt32
    /// What the entries' own records take.
    var bytes: UInt32

    /// A run ends when its own records take so much, or when it stretches so far.
    private static let bytesLimit = 32 << 10
    private static let lengthLimit = 256 << 10

    /// The index behind the last entry.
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

    /// Takes an entry that it accepts.
    mutating func extend(to place: Place) {
        self.count += 1
        self.length = UInt32(place.offset + place.byteCount) - self.offset
        self.bytes += UInt32(place.byteCount)
    }

    /// The part of it within the range; nil if there is none. It is read from the same place on.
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
