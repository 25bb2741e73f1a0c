import Basics
import Testing

@testable import RaftCore
@testable import RaftLog

/// What is in a segment stays readable: changes here need a new version and a decoder for this one.
struct SegmentFormatTests {
    private static let header = SegmentHeader(
        number: 3,
        identity: LogIdentity(node: NodeID(2), directory: 0x0102_0304_0506_0708),
        size: 4096
    )

    private static func text(_ bytes: some Sequence<UInt8>) -> String {
        bytes.map { String($0, radix: 16) }.joined(separator: " ")
    }

    @Test func `a header of version 1 has the same bytes for ever`() throws {
        let bytes = Self.header.encode()

        let expected =
            "74 68 77 67 2d 6c 6f 67 1 0 0 0 0 0 0 0 3 0 0 0 0 0 0 0 2 0 0 0 0 0 0 0 8 7 6 5 4 3 "
            + "2 1 0 10 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 6 0 b9 e2"
        #expect(Self.text(bytes) == expected)
        #expect(try bytes.withUnsafeBytes { try SegmentHeader.decode($0, of: "a") } == Self.header)
    }

    @Test func `a header of a newer version is named as such`() {
        var newer = Array(Self.header.encode().dropLast(4))
        newer[8] = 2
        var checksum = CRC32C()
        checksum.add(newer)
        newer.append(number: checksum.value)

        let error = #expect(throws: RaftLogError.self) {
            try newer.withUnsafeBytes { try SegmentHeader.decode($0, of: "a") }
        }

        #expect(error?.code == .newerVersion)
    }

    @Test func `a batch has the same bytes for ever, and is read in its place alone`() throws {
        var batch = SegmentBatch()
        batch.addTruncation(of: GroupID(1), from: LogIndex(5))
        batch.add(
            LogEntry(term: Term(7), index: LogIndex(5), kind: .configurationChange, payload: [1, 2, 3]),
            of: GroupID(1)
        )
        batch.add(HardState(term: Term(7), vote: NodeID(9), commit: LogIndex(4)), of: GroupID(1))
        let begin = Self.header.encode()
        let previous = begin.withUnsafeBytes { $0.number(at: 60, UInt32.self) }

        _ = batch.seal(BatchPlace(segment: Self.header, number: 0, offset: 64), after: previous)

        let expected =
            "c 0 0 0 1 0 0 0 0 0 0 0 60 0 0 0 67 4 4b ac e6 11 9d fa 8 0 0 0 7 0 1 0 5 0 0 0 0 0 "
            + "0 0 0 0 0 0 fe 3f 89 83 13 0 0 0 5 1 1 0 5 0 0 0 0 0 0 0 7 0 0 0 0 0 0 0 1 2 3 0 d8 "
            + "d5 79 23 18 0 0 0 4 1 1 0 7 0 0 0 0 0 0 0 9 0 0 0 0 0 0 0 4 0 0 0 0 0 0 0 0 0 0 0 bd "
            + "bb 6a 41"
        #expect(Self.text(batch.bytes) == expected)
        let segment = begin + batch.bytes
        try segment.withUnsafeBytes { bytes in
            var scan = try SegmentScan(bytes, of: "a")
            let records = try #require(try scan.next(in: bytes))
            #expect(records.map(\.kind) == [1, 7, 5, 4])
            #expect(records[2].entry(in: bytes)?.payload == [1, 2, 3])
            #expect(try scan.next(in: bytes) == nil)
        }
        // The same bytes eight further on are no batch.
        let moved = begin + [UInt8](repeating: 0, count: 8) + batch.bytes
        try moved.withUnsafeBytes { bytes in
            var scan = try SegmentScan(bytes, of: "a")
            #expect(try scan.next(in: bytes) == nil)
        }
    }
}
