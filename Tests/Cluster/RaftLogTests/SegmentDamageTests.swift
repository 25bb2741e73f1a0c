import Basics
import Foundation
import RaftCore
import RaftLog
import SimulatedDisk
import Testing

/// Segments that are damaged, cut, gone or somebody else's.
struct SegmentDamageTests {
    private static let payloadBytes = 500

    /// The files of a log with 100 entries of group one, one a write, and the newest commit index.
    private static func files(isClosed: Bool = true) throws -> [String: [UInt8]] {
        let disk = SimulatedDisk()
        let log = try LogFixture.open(on: disk)
        try log.createGroup(.one, incarnation: .first, configuration: .three)
        for index in 1...100 as ClosedRange<UInt64> {
            let hardState = HardState(term: Term(1), commit: LogIndex(index - 1))
            try log.append(.one(hardState, entries: Self.entries(index...index)))
        }
        let image = disk.image
        if isClosed { log.close() }
        let last = isClosed ? disk.image : image
        return Dictionary(uniqueKeysWithValues: last.paths.map { ($0, last.contents(of: $0) ?? []) })
    }

    private static func entries(_ indexes: ClosedRange<UInt64>) -> [LogEntry] {
        .run(indexes, term: 1, payloadBytes: Self.payloadBytes)
    }

    private static func open(_ files: [String: [UInt8]]) throws -> SegmentRaftLog {
        let disk = SimulatedDisk(DiskImage(files: files))
        return try LogFixture.open(on: disk, mustExist: true) { $0.cacheBytes = 0 }
    }

    private static func name(_ number: Int) -> String {
        "/segment-" + String(repeating: "0", count: 10 - "\(number)".count) + "\(number).log"
    }

    /// Where the payload of an entry lies.
    private static func place(of index: UInt64, in files: [String: [UInt8]]) throws -> (path: String, offset: Int) {
        let payload = Data(Self.entries(index...index)[0].payload)
        for (path, bytes) in files.sorted(by: { $0.key < $1.key }) {
            if let range = Data(bytes).range(of: payload) { return (path, range.lowerBound) }
        }
        throw RaftLogError(.unavailable, index: LogIndex(index), "Expected the entry in a file")
    }

    @Test(arguments: [true, false])
    func `1000 changed bits never give other entries`(isClosed: Bool) throws {
        let files = try Self.files(isClosed: isClosed)
        let expected = Self.entries(1...100)
        let paths = files.keys.filter { $0.contains("segment-") }.sorted()
        #expect(paths.count > 4)
        var random = SplitMix64(seed: 7)
        var (refused, found, harmless) = (0, 0, 0)

        for round in 0..<500 {
            let path = paths[Int(random.next(below: UInt64(paths.count)))]
            var damaged = files
            let byte = Int(random.next(below: UInt64(files[path]?.count ?? 0)))
            damaged[path]?[byte] ^= 1 << UInt8(random.next(below: 8))
            var log: SegmentRaftLog?
            do {
                let opened = try Self.open(damaged)
                log = opened
                let entries = try opened.all()
                #expect(entries == expected, "round \(round), byte \(byte) of \(path)")
                harmless += 1
            } catch let error as RaftLogError {
                #expect(error.code == .corrupted, "round \(round), byte \(byte) of \(path): \(error)")
                if log == nil { refused += 1 } else { found += 1 }
            }
        }

        #expect(refused > 20)
        #expect(found > 100)
        #expect(harmless < 250)
    }

    @Test func `no changed bit in the newest write of a killed process loses its entry silently`() throws {
        let files = try Self.files(isClosed: false)
        let (path, offset) = try Self.place(of: 100, in: files)
        var refused = 0

        // From the head of the batch to the end of the mark behind it.
        for byte in stride(from: offset - 48, to: offset + Self.payloadBytes + 68, by: 3) {
            var damaged = files
            damaged[path]?[byte] ^= 1 << UInt8(byte % 8)
            do {
                let last = try Self.open(damaged).status(of: .one).lastIndex
                #expect(last == LogIndex(100), "byte \(byte)")
            } catch let error as RaftLogError {
                #expect(error.code == .corrupted && error.message.contains(path), "byte \(byte): \(error)")
                refused += 1
            }
        }

        #expect(refused > Self.payloadBytes / 3)
    }

    @Test func `a damaged entry is named by file, group and index when it is read, and the others can be read`() throws
    {
        var files = try Self.files()
        let (path, offset) = try Self.place(of: 42, in: files)
        files[path]?[offset + 100] ^= 4

        let log = try Self.open(files)
        let error = #expect(throws: RaftLogError.self) { try log.all() }
        let verification = #expect(throws: RaftLogError.self) { try log.verify(.one) }

        #expect(error?.code == .corrupted)
        #expect(error?.group == .one)
        #expect(error?.index == LogIndex(42))
        #expect(error?.message.contains(path) == true)
        #expect(verification?.index == LogIndex(42))
        let others = try log.entries(of: .one, from: LogIndex(43), through: LogIndex(60), maxBytes: .max)
        #expect(others == Self.entries(43...60))
        try log.append(.one(entries: Self.entries(101...101)))
    }

    @Test func `an inspection finds every changed bit that was written, and says how much it has read`() throws {
        let files = try Self.files()
        var read = 0
        #expect(try Self.open(files).inspect { read += $0 }.isEmpty)
        #expect(read > 50_000)

        for index in [3, 42, 77] as [UInt64] {
            var damaged = files
            let (path, offset) = try Self.place(of: index, in: files)
            damaged[path]?[offset] ^= 1
            let findings = try Self.open(damaged).inspect { _ in }
            #expect(findings.count == 1)
            #expect(findings.first?.contains("byte \(offset - 24) of '\(path)'") == true, "\(findings)")
        }
    }

    @Test func `damage before sound records of the last segment is named by file, byte, group and index`() throws {
        var files = try Self.files(isClosed: false)
        let (path, offset) = try Self.place(of: 99, in: files)
        files[path]?[offset + 7] ^= 1

        let error = #expect(throws: RaftLogError.self) { try Self.open(files) }

        #expect(error?.code == .corrupted)
        #expect(error?.group == .one)
        #expect(error?.index == LogIndex(99))
        // The record has 24 bytes before the payload.
        #expect(error?.message.contains("byte \(offset - 24) of '\(path)'") == true)
    }

    @Test func `a write that was cut short is dropped, and the log goes on behind the one before it`() throws {
        let files = try Self.files(isClosed: false)
        let (path, offset) = try Self.place(of: 100, in: files)

        for lost in [offset - 40, offset - 8, offset, offset + 300] {
            var torn = files
            for position in lost..<offset + Self.payloadBytes + 68 { torn[path]?[position] = 0 }
            let log = try Self.open(torn)
            #expect(try log.all() == Self.entries(1...99))
            try log.append(.one(entries: Self.entries(100...101)))
            #expect(try log.all() == Self.entries(1...101))
        }
    }

    @Test func `a segment that is missing is named`() throws {
        let files = try Self.files()
        let last = files.keys.filter { $0.hasPrefix("/segment-0") }.count

        for number in [1, 3, last] {
            var rest = files
            rest[Self.name(number)] = nil
            let error = #expect(throws: RaftLogError.self) { try Self.open(rest) }
            #expect(error?.code == .corrupted)
            #expect(
                error?.message.contains("Segment \(number) of the log is missing") == true,
                "\(String(describing: error))"
            )
        }
    }

    @Test(arguments: [1, 3])
    func `a log that lacks an older segment keeps its promises, and a snapshot repairs it`(missing: Int) throws {
        // given
        var files = try Self.files()
        let before = try Self.open(files).status(of: .one)
        files[Self.name(missing)] = nil
        let disk = SimulatedDisk(DiskImage(files: files))
        let log = try LogFixture.open(on: disk, mustExist: true) { $0.discardsOlderSegments = true }
        #expect(try log.status(of: .one) == before)
        #expect(throws: RaftLogError.self) { try log.verify(.one) }
        #expect(disk.image.contents(of: Self.name(2)) == files[Self.name(2)], "opening removes nothing")

        // when
        let snapshot = SnapshotMetadata(index: LogIndex(120), term: Term(1), configuration: .three)
        try log.append(LogWrite(group: .one, incarnation: .first, snapshot: snapshot, stateGeneration: 1))
        try log.append(LogWrite(group: .one, incarnation: .first, entries: Self.entries(121...122)))

        // then
        let repaired = try LogFixture.open(on: SimulatedDisk(disk.afterPowerCut(.losesAll)), mustExist: true)
        #expect(try repaired.all() == Self.entries(121...122))
    }

    @Test func `a log that lacks its last segment cannot be opened for repair`() throws {
        var files = try Self.files()
        files[Self.name(files.keys.count { $0.hasPrefix("/segment-0") })] = nil

        let error = #expect(throws: RaftLogError.self) {
            try LogFixture.open(on: SimulatedDisk(DiskImage(files: files))) { $0.discardsOlderSegments = true }
        }

        #expect(error?.code == .corrupted)
    }

    @Test func `an inspection names a segment that was deleted while the log is open`() throws {
        let disk = SimulatedDisk(DiskImage(files: try Self.files()))
        let log = try LogFixture.open(on: disk, mustExist: true)

        disk.delete(Self.name(3))

        let findings = try log.inspect { _ in }
        #expect(findings.count == 1 && findings.allSatisfy { $0.contains("Segment 3 of the log is missing") })
    }

    @Test func `an open log that lacks a segment is sound again once its group has let go of what was in it`() throws {
        // given
        let disk = SimulatedDisk(DiskImage(files: try Self.files()))
        let log = try LogFixture.open(on: disk, mustExist: true) { $0.cacheBytes = 0 }
        disk.delete(Self.name(3))
        #expect(try log.inspect { _ in }.count == 1)
        #expect(try log.repair {} == false)
        let lost = try log.burden(of: .one, maxBytes: .max).damaged
        #expect(lost > 20 && lost < 90)

        // when
        try log.compact(.one, incarnation: .first, through: LogIndex(90), configuration: .three)

        // then
        #expect(try log.repair {})
        #expect(try log.inspect { _ in }.isEmpty)
        let restarted = try LogFixture.open(on: SimulatedDisk(disk.afterPowerCut(.losesAll)), mustExist: true)
        #expect(try restarted.all() == Self.entries(91...100))
    }

    @Test func `an open log whose newest segment is damaged goes on in another, with all it has promised`() throws {
        // given
        let disk = SimulatedDisk()
        let log = try LogFixture.open(on: disk)
        try log.createGroup(.one, incarnation: .first, configuration: .three)
        try log.append(.one(HardState(term: Term(2), vote: NodeID(2), commit: .zero), entries: Self.entries(1...3)))
        let before = try log.status(of: .one)
        disk.flipBit(of: Self.name(1), at: 8 * 100)
        #expect(try log.inspect { _ in }.count == 1)

        // when
        #expect(try log.repair {})

        // then
        #expect(try log.inspect { _ in }.isEmpty)
        let restarted = try LogFixture.open(on: SimulatedDisk(disk.afterPowerCut(.losesAll)), mustExist: true)
        #expect(try restarted.status(of: .one) == before)
        #expect(try restarted.all() == Self.entries(1...3))
    }

    @Test func `a segment that is deleted while it is open is found missing, and loses nothing`() throws {
        let fixture = try LogFixture()
        let log = try SegmentRaftLog(
            path: fixture.folder.path,
            identity: LogFixture.identity,
            options: RaftLogOptions(cacheBytes: 0, preallocates: false, segmentBytes: 12 << 10, isSynced: false)
        )
        try log.createGroup(.one, incarnation: .first, configuration: .three)
        for index in 1...60 as ClosedRange<UInt64> {
            try log.append(.one(HardState(term: Term(1)), entries: Self.entries(index...index)))
        }
        try FileManager.default.removeItem(atPath: fixture.folder.path + Self.name(2))

        #expect(try log.inspect { _ in }.count == 1)
        #expect(try log.repair {})

        log.close()
        #expect(try fixture.open(mustExist: true).all() == Self.entries(1...60))
    }

    @Test func `a segment that is cut, empty or in the place of another is refused`() throws {
        let files = try Self.files()
        let last = Self.name(files.keys.filter { $0.hasPrefix("/segment-0") }.count)
        let size = files[last]?.count ?? 0

        for length in [0, 30, 64, 200, size / 2, size - 1] {
            var cut = files
            cut[last]?.removeLast(size - length)
            let error = #expect(throws: RaftLogError.self) { try Self.open(cut) }
            #expect(error?.code == .corrupted, "\(length)")
        }
        var swapped = files
        swapped[Self.name(2)] = files[Self.name(3)]
        let error = #expect(throws: RaftLogError.self) { try Self.open(swapped) }
        #expect(error?.message.contains("instead of segment 2") == true)
    }

    @Test func `a log of another node or of another folder is refused`() throws {
        let fixture = try LogFixture()
        try fixture.openWithEntries(1).close()

        for identity in [
            LogIdentity(node: NodeID(2), directory: LogFixture.identity.directory),
            LogIdentity(node: NodeID(1), directory: 5),
        ] {
            let error = #expect(throws: RaftLogError.self) { try fixture.open(identity: identity) }
            #expect(error?.code == .foreignIdentity)
        }
        #expect(try fixture.open().all() == .run(1...1, term: 1))
    }

    @Test func `a log that must exist is not made anew`() throws {
        let fixture = try LogFixture()

        #expect(throws: RaftLogError.self) { try fixture.open(mustExist: true) }
    }

    @Test func `a second opening is refused while the first one lasts`() throws {
        let fixture = try LogFixture()
        let log = try fixture.openWithEntries(1)

        let error = #expect(throws: RaftLogError.self) { try fixture.open() }
        log.close()

        #expect(error?.code == .locked)
        #expect(try fixture.open().all() == .run(1...1, term: 1))
    }

    @Test(arguments: [true, false])
    func `what is written to a segment that is gone or another one is not acknowledged`(isReplaced: Bool) throws {
        let fixture = try LogFixture()
        let log = try fixture.openWithEntries(3)
        let path = fixture.path("segment-0000000001.log")
        try FileManager.default.moveItem(atPath: path, toPath: fixture.path("away"))
        if isReplaced { try Data().write(to: URL(fileURLWithPath: path)) }

        let error = #expect(throws: RaftLogError.self) { try log.append(.one(entries: .run(4...4, term: 1))) }
        let later = #expect(throws: RaftLogError.self) { try log.status(of: .one) }

        #expect(error?.code == .failed)
        #expect(error?.message.contains("removed, moved or unmounted") == true)
        #expect(later?.code == .failed)
    }
}
