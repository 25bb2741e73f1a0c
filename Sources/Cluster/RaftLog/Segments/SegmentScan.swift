import RaftCore

/// Iterates over a segment's batches and finds where the valid ones end.
struct SegmentScan {
    let header: SegmentHeader
    private let name: String
    /// Where the next batch is, or will be.
    private(set) var place: BatchPlace
    /// The checksum of the last record, to which the next one is chained.
    private(set) var checksum: UInt32

    /// The first eight bytes of every batch header: its length, kind and zeros.
    private static let mark: UInt64 = 12 | UInt64(SegmentRecord.Kind.batch.rawValue) << 32

    /// Starts at the segment's first batch. The name is used in error messages.
    init(_ bytes: UnsafeRawBufferPointer, of name: String) throws(RaftLogError) {
        self.header = try SegmentHeader.decode(bytes, of: name)
        self.name = name
        self.place = BatchPlace(segment: self.header, number: 0, offset: SegmentHeader.byteCount)
        self.checksum = bytes.number(at: SegmentHeader.byteCount - 4, UInt32.self)
    }

    /// The records of the next batch; nil if there is no complete one.
    ///
    /// - Throws: `.corrupted` if the batch is incomplete but later ones exist.
    mutating func next(in bytes: UnsafeRawBufferPointer) throws(RaftLogError) -> [SegmentRecord]? {
        guard let length = Self.length(in: bytes, at: self.place) else {
            try self.refuseDamage(in: bytes, at: self.place.offset)
            return nil
        }
        let end = self.place.offset + SegmentBatch.headBytes + length
        var records: [SegmentRecord] = []
        var checksum = self.checksum
        var position = self.place.offset
        while position < end {
            guard let record = SegmentRecord(in: bytes, at: position), record.end <= end,
                record.checksum(in: bytes, after: checksum) == record.storedChecksum(in: bytes)
            else {
                try self.refuseDamage(in: bytes, at: position)
                return nil
            }
            checksum = record.storedChecksum(in: bytes)
            position = record.end
            records.append(record)
        }
        self.place.offset = end
        self.place.number += 1
        self.checksum = checksum
        return records
    }

    /// The length after the batch header at `place`; nil if there is no valid header for that location. `bytes` start
    /// at offset `start` of the segment.
    private static func length(in bytes: UnsafeRawBufferPointer, from start: Int = 0, at place: BatchPlace) -> Int? {
        let position = place.offset - start
        guard position + SegmentBatch.headBytes <= bytes.count, bytes.number(at: position, UInt64.self) == Self.mark,
            bytes.number(at: position + 8, UInt32.self) == place.number
        else { return nil }
        let length = Int(bytes.number(at: position + 12, UInt32.self))
        guard bytes.number(at: position + 16, UInt32.self) == place.checksum(length: length) else { return nil }
        return length
    }

    /// Whether a valid batch header is at `offset` and its batch extends to the end of `bytes`, which start at offset
    /// `start` of the segment.
    static func isLastBatch(
        at offset: Int,
        of segment: SegmentHeader,
        in bytes: UnsafeRawBufferPointer,
        from start: Int
    ) -> Bool {
        guard offset - start + SegmentBatch.headBytes <= bytes.count else { return false }
        let number = bytes.number(at: offset - start + 8, UInt32.self)
        let place = BatchPlace(segment: segment, number: number, offset: offset)
        return Self.length(in: bytes, from: start, at: place) == bytes.count - (offset - start) - SegmentBatch.headBytes
    }

    /// An incomplete last batch is a torn write that was never acknowledged. If a later batch exists, it was synced and
    /// is corrupt.
    private func refuseDamage(in bytes: UnsafeRawBufferPointer, at offset: Int) throws(RaftLogError) {
        guard let later = self.laterBatch(in: bytes) else { return }
        let record = SegmentRecord(in: bytes, at: offset)
        let entry = record?.entryPlace(in: bytes)
        throw RaftLogError(
            .corrupted,
            group: entry == nil ? nil : record?.group,
            index: entry?.index,
            "The record at byte \(offset) of '\(self.name)' is damaged, and intact ones follow at byte \(later)"
        )
    }

    private func laterBatch(in bytes: UnsafeRawBufferPointer) -> Int? {
        var position = self.place.offset + 8
        while position + SegmentBatch.headBytes <= bytes.count {
            if bytes.number(at: position, UInt64.self) == Self.mark {
                let number = bytes.number(at: position + 8, UInt32.self)
                let place = BatchPlace(segment: self.header, number: number, offset: position)
                if number > self.place.number, Self.length(in: bytes, at: place) != nil { return position }
            }
            position += 8
        }
        return nil
    }
}
