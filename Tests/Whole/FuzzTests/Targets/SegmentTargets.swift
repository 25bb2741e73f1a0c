import Basics
import RaftCore

@testable import RaftLog

extension FuzzTarget {
    /// A segment whose records say anything. Damage does not get behind the checksums, so they are right.
    static let segment = FuzzTarget(
        name: "log-segment",
        what: "the Raft log's segments when they are read",
        bytesLimit: 2_048,
        seeds: { [segmentSeed(entries: 0), segmentSeed(entries: 1), segmentSeed(entries: 9)] },
        run: { SegmentInput($0).problem() }
    )

    private static func segmentSeed(entries: UInt8) -> [UInt8] {
        let record = Array(GroupRecord.encode(sampleStatuses[0]).dropLast(4))
        var input: [UInt8] = [2, 0, 0, 0, 1, 3, 0, 7, UInt8(record.count - 1)] + record + [0, 0, 0]
        for index in 0..<entries { input += [0, 5, 0, 7, index + 1, 1, 2, index, index, index] }
        return input + [4, 1, 7, 1, 2, 0, 7, 0, 2, 8, 0, 7]
    }
}

/// Batches of records as an input tells them: kind, detail, group, and then what a record of that kind has.
private struct SegmentInput {
    private static let header = SegmentHeader(
        number: 1,
        identity: LogIdentity(node: NodeID(1), directory: 1),
        size: 0
    )

    private var bytes = Self.header.encode()
    private var place = BatchPlace(segment: Self.header, number: 0, offset: SegmentHeader.byteCount)
    private var checksum: UInt32

    init(_ input: [UInt8]) {
        self.checksum = self.bytes.withUnsafeBytes { $0.number(at: SegmentHeader.byteCount - 4, UInt32.self) }
        var cursor = InputCursor(input)
        var batch = SegmentBatch()
        while !cursor.isAtEnd {
            let kind = cursor.byte()
            if kind == 0 {
                self.end(&batch)
            } else {
                let (detail, group) = (cursor.byte(), GroupID(UInt32(cursor.byte())))
                batch.add(kind, detail: detail, group, Self.body(of: kind, group, &cursor))
            }
        }
        self.end(&batch)
    }

    private mutating func end(_ batch: inout SegmentBatch) {
        self.checksum = batch.seal(self.place, after: self.checksum)
        self.bytes += batch.bytes
        self.place.offset += batch.bytes.count
        self.place.number += 1
        batch.removeAll()
    }

    private static func body(of kind: UInt8, _ group: GroupID, _ cursor: inout InputCursor) -> [UInt8] {
        var body: [UInt8] = []
        switch SegmentRecord.Kind(rawValue: kind) {
        case .checkpoint, .release, .truncation, .seal: body.append(number: UInt64(cursor.byte()))
        case .group:
            body = FuzzTarget.sealed(cursor.chunk(), group: group)
            for _ in 0..<3 { body.append(number: Self.number(&cursor)) }
        case .hardState: for _ in 0..<3 { body.append(number: Self.number(&cursor)) }
        case .entry, .movedEntry:
            for _ in 0..<2 { body.append(number: Self.number(&cursor)) }
            body += cursor.chunk()
        default: body = cursor.chunk()
        }
        return body
    }

    /// Small as a rule, so that records fit together.
    private static func number(_ cursor: inout InputCursor) -> UInt64 {
        let first = cursor.byte()
        return first < 255 ? UInt64(first) : UInt64(bitPattern: cursor.int64())
    }

    func problem() -> String? {
        self.bytes.withUnsafeBytes { bytes in
            do throws(RaftLogError) {
                var replay = SegmentReplay(cacheBytes: 1 << 10)
                var scan = try SegmentScan(bytes, of: "segment")
                var last: [SegmentRecord] = []
                while let records = try scan.next(in: bytes) {
                    last = records
                    try replay.apply(records, in: bytes, segment: 1)
                }
                guard scan.place.offset == bytes.count else { return "ended before the last batch" }
                if let start = last.first?.start {
                    let end = UnsafeRawBufferPointer(rebasing: bytes[(start - 4)...])
                    if let places = SegmentFooter.decode(end, of: Self.header, at: start) { replay.apply(places) }
                }
                try replay.check()
                return Self.problem(with: replay)
            } catch {
                return nil
            }
        }
    }

    /// What was accepted is the same after the next segment has begun with it.
    private static func problem(with replay: SegmentReplay) -> String? {
        var checkpoint = SegmentBatch()
        checkpoint.add(.checkpoint, number: 1)
        for (_, group) in replay.groups.sorted(by: { $0.key < $1.key }) { checkpoint.add(group) }
        let begin = Self.header.encode()
        _ = checkpoint.seal(BatchPlace(segment: Self.header, number: 0, offset: begin.count), after: 0)
        let bytes = begin + checkpoint.bytes
        return bytes.withUnsafeBytes { bytes in
            var next = replay
            var records: [SegmentRecord] = []
            var position = SegmentHeader.byteCount
            while let record = SegmentRecord(in: bytes, at: position) {
                records.append(record)
                position = record.end
            }
            do throws(RaftLogError) { try next.apply(records, in: bytes, segment: 2) } catch { return "\(error)" }
            return next.groups == replay.groups ? nil : "other groups after writing and reading them again"
        }
    }
}
