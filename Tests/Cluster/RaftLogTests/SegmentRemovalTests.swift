import Basics
import Foundation
import RaftCore
import RaftLog
import SimulatedDisk
import Synchronization
import Testing

/// Which segments stay, and for how long.
struct SegmentRemovalTests {
    private static let segmentBytes = 12 << 10

    /// Appends entries of 1000 bytes to group one, and keeps the newest ten when told to compact.
    private static func write(_ indexes: ClosedRange<UInt64>, to log: SegmentRaftLog, compacts: Bool = true) throws {
        for index in indexes {
            let hardState = HardState(term: Term(1), commit: LogIndex(index))
            try log.append(.one(hardState, entries: .run(index...index, term: 1, payloadBytes: 1000)))
            guard compacts, index % 10 == 0, index > 10 else { continue }
            try log.compact(.one, incarnation: .first, through: LogIndex(index - 10), configuration: .three)
        }
    }

    /// Makes both groups, and gives group two, which sleeps from then on, its entries.
    private static func begin(_ log: SegmentRaftLog, sleeping: [LogEntry], commit: LogIndex = .zero) throws {
        try log.createGroup(.one, incarnation: .first, configuration: .three)
        try log.createGroup(.two, incarnation: .first, configuration: .three)
        let hardState = HardState(term: Term(1), commit: commit)
        try log.append(LogWrite(group: .two, incarnation: .first, hardState: hardState, entries: sleeping))
    }

    @Test func `a group that sleeps does not keep what the others have written`() throws {
        let disk = SimulatedDisk()
        var log = try LogFixture.open(on: disk)
        let sleeping: [LogEntry] = .run(1...5, term: 1, payloadBytes: 300)
        try Self.begin(log, sleeping: sleeping)
        var largest = 0

        for round in 0..<20 as Range<UInt64> {
            try Self.write((round * 50 + 1)...(round * 50 + 50), to: log)
            largest = max(largest, disk.image.totalBytes)
            #expect(try log.all(.two) == sleeping)
            if round % 5 == 4 {
                log.close()
                log = try LogFixture.open(on: disk, mustExist: true) { $0.cacheBytes = 0 }
            }
        }

        #expect(largest < 12 * Self.segmentBytes, "\(largest)")
        #expect(try log.all(.two) == sleeping)
        #expect(try log.all(.one).count == 10)
        // It wakes up, and its old entries are replaced.
        let newer: [LogEntry] = .run(4...6, term: 2)
        try log.append(LogWrite(group: .two, incarnation: .first, hardState: HardState(term: Term(2)), entries: newer))
        log.close()
        log = try LogFixture.open(on: disk, mustExist: true)
        #expect(try log.all(.two) == Array(sleeping.prefix(3)) + newer)
    }

    @Test func `a damaged entry of a group that sleeps does not keep what the others have written`() throws {
        let disk = SimulatedDisk()
        var log = try LogFixture.open(on: disk)
        let sleeping: [LogEntry] = .run(1...5, term: 1, payloadBytes: 300)
        try Self.begin(log, sleeping: sleeping, commit: LogIndex(5))
        try Self.write(1...50, to: log)
        log.close()
        var files = Dictionary(uniqueKeysWithValues: disk.image.paths.map { ($0, disk.image.contents(of: $0) ?? []) })
        let payload = Data(sleeping[2].payload)
        let found = files.compactMap { path, bytes in Data(bytes).range(of: payload).map { (path, $0.lowerBound) } }
        for (path, offset) in found { files[path]?[offset + 7] ^= 1 }
        let damaged = SimulatedDisk(DiskImage(files: files))
        log = try LogFixture.open(on: damaged, mustExist: true) { $0.cacheBytes = 0 }

        try Self.write(51...300, to: log)

        #expect(!found.isEmpty)
        let burden = try log.burden(of: .two, maxBytes: .max)
        #expect(burden.heaviest == .zero && burden.damaged == 5)
        #expect(try log.burden(of: .one, maxBytes: 5_000).heaviest > 290)
        // Its host cuts it behind what nobody can have.
        try log.compact(.two, incarnation: .first, through: LogIndex(5), configuration: .three)
        try Self.write(301...350, to: log)
        #expect(damaged.image.totalBytes < 12 * Self.segmentBytes)
    }

    @Test func `on a full disk a group that sleeps does not keep the others from writing`() throws {
        let disk = SimulatedDisk()
        let log = try LogFixture.open(on: disk)
        let sleeping: [LogEntry] = .run(1...1, term: 1, payloadBytes: 50)
        try Self.begin(log, sleeping: sleeping)
        try Self.write(1...40, to: log, compacts: false)
        disk.limit(toBytes: disk.image.totalBytes)
        var next: UInt64 = 41
        #expect(throws: RaftLogError.self) {
            while next < 100 {
                try Self.write(next...next, to: log, compacts: false)
                next += 1
            }
        }

        try log.compact(.one, incarnation: .first, through: LogIndex(next - 1), configuration: .three)
        try Self.write(next...(next + 20), to: log, compacts: false)

        #expect(try log.all().count == 21)
        #expect(try log.all(.two) == sleeping)
    }

    @Test func `what is not compacted stays, however much it is`() throws {
        let disk = SimulatedDisk()
        let log = try LogFixture.open(on: disk) { $0.cacheBytes = 0 }
        try log.createGroup(.one, incarnation: .first, configuration: .three)

        try Self.write(1...300, to: log, compacts: false)

        #expect(try log.all() == .run(1...300, term: 1, payloadBytes: 1000))
        #expect(disk.image.totalBytes > 300_000)
        #expect(disk.image.totalBytes < 350_000)
        try log.compact(.one, incarnation: .first, through: LogIndex(299), configuration: .three)
        #expect(disk.image.totalBytes < 4 * Self.segmentBytes)
    }

    @Test func `a full disk takes entries again when the first segment is not needed any more`() throws {
        let disk = SimulatedDisk()
        let log = try LogFixture.open(on: disk)
        try log.createGroup(.one, incarnation: .first, configuration: .three)
        try Self.write(1...40, to: log, compacts: false)
        disk.limit(toBytes: disk.image.totalBytes)

        var next: UInt64 = 41
        let error = #expect(throws: RaftLogError.self) {
            while next < 100 {
                try Self.write(next...next, to: log, compacts: false)
                next += 1
            }
        }
        try log.compact(.one, incarnation: .first, through: LogIndex(next - 1), configuration: .three)
        try Self.write(next...(next + 20), to: log, compacts: false)

        #expect(error?.code == .diskFull)
        #expect(try log.all().count == 21)
        let after = try LogFixture.open(on: SimulatedDisk(disk.afterPowerCut(.losesAll)))
        #expect(try after.all() == log.all())
    }

    /// The process is killed while it writes down which segments are not needed, and the power goes while the next one
    /// starts.
    @Test func `a segment goes only once it is durable that nobody needs it`() throws {
        let disk = SimulatedDisk()
        let log = try LogFixture.open(on: disk)
        try log.createGroup(.one, incarnation: .first, configuration: .three)
        try Self.write(1...60, to: log, compacts: false)
        // The compaction itself is synced.
        disk.killProcess(inSyncAfter: 1)
        try log.compact(.one, incarnation: .first, through: LogIndex(59), configuration: .three)
        #expect(disk.isOff)

        let next = SimulatedDisk(disk.image)
        next.startRecording()
        _ = try LogFixture.open(on: next, mustExist: true)

        #expect(next.image.totalBytes < 3 * Self.segmentBytes)
        try #require(next.recording).forEachStep { step, image in
            for seed in 0..<8 as Range<UInt64> {
                let after = SimulatedDisk(image.afterPowerCut(.random(seed: seed)))
                let found = try LogFixture.open(on: after, mustExist: true)
                let entries = try found.all()
                #expect(entries == .run(60...60, term: 1, payloadBytes: 1000), "step \(step), seed \(seed)")
            }
        }
    }

    @Test func `committed entries that somebody wants can be read behind the group's own log`() throws {
        let disk = SimulatedDisk()
        let wanted = Mutex<UInt64>(20)
        func open() throws -> SegmentRaftLog {
            try LogFixture.open(on: disk) { options in
                options.retention = { _ in LogIndex(wanted.withLock { $0 }) }
            }
        }
        var log = try open()
        try log.createGroup(.one, incarnation: .first, configuration: .three)
        try Self.write(1...100, to: log)
        try log.append(.one(entries: .run(101...101, term: 1)))

        for _ in 0..<2 {
            #expect(try log.status(of: .one).firstIndex == LogIndex(91))
            let kept = try log.committedEntries(of: .one, from: LogIndex(20), maxBytes: .max)
            #expect(kept == .run(20...100, term: 1, payloadBytes: 1000))
            let some = try log.committedEntries(of: .one, from: LogIndex(30), maxBytes: 3100)
            #expect(some.map(\.index.rawValue) == [30, 31, 32])
            #expect(try log.committedEntries(of: .one, from: LogIndex(101), maxBytes: .max).isEmpty)
            let older = #expect(throws: RaftLogError.self) {
                try log.committedEntries(of: .one, from: LogIndex(19), maxBytes: 1)
            }
            #expect(older?.code == .compacted)
            log.close()
            log = try open()
        }
        let before = disk.image.totalBytes
        wanted.withLock { $0 = 1000 }
        try log.compact(.one, incarnation: .first, through: LogIndex(95), configuration: .three)
        #expect(disk.image.totalBytes < before - 50_000)
        #expect(try log.committedEntries(of: .one, from: LogIndex(96), maxBytes: .max).count == 5)
    }
}
