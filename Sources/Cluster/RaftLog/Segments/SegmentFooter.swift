import Basics
import RaftCore

/// The last batch of a finished segment: an index of the entries that were live at the time. With it, opening the log
/// reads only the last segment in full.
enum SegmentFooter {
    private static let runBytes = 24
    private static let sealBytes = SegmentRecord.byteCount(ofBody: 8)
    /// A larger footer is treated as corruption.
    private static let byteLimit = 1 << 30

    /// Adds each group's runs and the seal record.
    static func add(_ places: [(group: GroupID, runs: [EntryRun])], at offset: Int, to batch: inout SegmentBatch) {
        for (group, runs) in places {
            var body: [UInt8] = []
            body.reserveCapacity(runs.count * Self.runBytes)
            for run in runs {
                body.append(number: run.first.rawValue)
                for number in [run.count, run.offset, run.length, run.bytes] { body.append(number: number) }
            }
            batch.add(.places, group, body)
        }
        batch.add(.seal, number: UInt64(offset))
    }

    /// The footer's offset, read from the file's last bytes; nil if there is no footer.
    static func offset(in tail: UnsafeRawBufferPointer, ofFileWith byteCount: Int) -> Int? {
        let start = tail.count - Self.sealBytes
        guard start >= 4, let record = SegmentRecord(in: tail, at: start),
            record.kind == SegmentRecord.Kind.seal.rawValue, record.body.count == 8, record.isSound(in: tail)
        else { return nil }
        let offset = tail.number(at: record.body.lowerBound, UInt64.self)
        guard offset >= UInt64(SegmentHeader.byteCount), offset <= UInt64(byteCount - Self.sealBytes),
            byteCount - Int(offset) <= Self.byteLimit
        else { return nil }
        return Int(offset)
    }

    /// How many of a file's last bytes `offset(in:ofFileWith:)` needs.
    static let tailBytes = Self.sealBytes + 4

    /// Decodes a footer, passed with the four bytes before it; nil if it is damaged or left over from an earlier use of
    /// the file.
    static func decode(
        _ bytes: UnsafeRawBufferPointer,
        of segment: SegmentHeader,
        at offset: Int
    ) -> [(group: GroupID, runs: [EntryRun])]? {
        guard SegmentScan.isLastBatch(at: offset, of: segment, in: bytes, from: offset - 4) else { return nil }
        let number = UInt32(truncatingIfNeeded: segment.number)
        var places: [(group: GroupID, runs: [EntryRun])] = []
        var position = 4
        while position < bytes.count {
            guard let record = SegmentRecord(in: bytes, at: position), record.isSound(in: bytes) else { return nil }
            position = record.end
            guard record.kind == SegmentRecord.Kind.places.rawValue else { continue }
            guard let runs = Self.runs(of: record, in: bytes, number, limit: offset) else { return nil }
            places.append((record.group, runs))
        }
        return places
    }

    private static func runs(
        of record: SegmentRecord,
        in bytes: UnsafeRawBufferPointer,
        _ segment: UInt32,
        limit: Int
    ) -> [EntryRun]? {
        guard record.body.count % Self.runBytes == 0 else { return nil }
        var runs: [EntryRun] = []
        for start in stride(from: record.body.lowerBound, to: record.body.upperBound, by: Self.runBytes) {
            let run = EntryRun(
                first: LogIndex(bytes.number(at: start, UInt64.self)),
                count: bytes.number(at: start + 8, UInt32.self),
                segment: segment,
                offset: bytes.number(at: start + 12, UInt32.self),
                length: bytes.number(at: start + 16, UInt32.self),
                bytes: bytes.number(at: start + 20, UInt32.self)
            )
            guard run.count > 0, run.first.rawValue < GroupHead.indexLimit, Int(run.offset) >= SegmentHeader.byteCount,
                Int(run.offset) + Int(run.length) <= limit, run.bytes <= run.length
            else { return nil }
            runs.append(run)
        }
        return runs
    }
}
