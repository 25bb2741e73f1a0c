import Foundation
import SQLite
import SimulatedDisk
import Testing

/// What an earlier process left in the system's cache counts only once this one has made it durable.
struct SettlingTests {
    private static func options(_ disk: SimulatedDisk) -> DatabaseOptions {
        DatabaseOptions(busyTimeout: .zero, isExclusive: true, autocheckpointPages: 0, vfs: disk.name)
    }

    /// A database of one row, durably, and a second whose commit was cut short as `fail` does it.
    private static func interrupted(_ fail: (SimulatedDisk) -> Void) throws -> DiskImage {
        let disk = SimulatedDisk()
        let database = try Database(path: "/a.db", options: Self.options(disk))
        try database.execute("CREATE TABLE t (i); INSERT INTO t VALUES (1)")
        fail(disk)
        #expect(throws: SQLiteError.self) { try database.execute("INSERT INTO t VALUES (2)") }
        return disk.image
    }

    private static func settled(_ disk: SimulatedDisk, _ settling: WriteAheadRecovery) throws -> Database {
        let found = try WriteAheadRecovery.committedFrames(ofDatabase: "/a.db", vfs: disk.name)
        let database = try Database(path: "/a.db", options: Self.options(disk))
        try database.settle(settling, found: found)
        return database
    }

    /// The rows that a new process sees, and those that one sees that comes after a power cut.
    private static func rows(_ image: DiskImage, _ settling: WriteAheadRecovery) throws -> (seen: Int64?, kept: Int64?)
    {
        let disk = SimulatedDisk(image)
        let database = try Self.settled(disk, settling)
        let seen = try database.int64("SELECT count(*) FROM t")
        let later = try Self.settled(SimulatedDisk(disk.afterPowerCut(.losesAll)), .rewrites)
        return (seen, try later.int64("SELECT count(*) FROM t"))
    }

    @Test(arguments: [(.rewrites, 2), (.syncs, 2), (.nothing, 1)] as [(WriteAheadRecovery, Int64)])
    func `what a process wrote that was killed within a sync is durable once it is settled`(
        settling: WriteAheadRecovery,
        kept: Int64
    ) throws {
        let image = try Self.interrupted { $0.killProcess(inSyncAfter: 0) }

        let rows = try Self.rows(image, settling)

        #expect(rows.seen == 2)
        #expect(rows.kept == kept)
    }

    @Test(arguments: [(.rewrites, 2), (.syncs, 1), (.nothing, 1)] as [(WriteAheadRecovery, Int64)])
    func `pages that the system gave up on are durable only when they are written again`(
        settling: WriteAheadRecovery,
        kept: Int64
    ) throws {
        let image = try Self.interrupted { $0.failSyncs(leaving: .losesAll) }

        let rows = try Self.rows(image, settling)

        #expect(rows.seen == 2)
        #expect(rows.kept == kept)
    }

    @Test func `pages that were given up and dropped are not there any more`() throws {
        var image = try Self.interrupted { $0.failSyncs(leaving: .losesAll) }
        image.dropCleanPages()

        let rows = try Self.rows(image, .rewrites)

        #expect(rows.seen == 1)
        #expect(rows.kept == 1)
    }

    @Test func `a file that changed while it was read is refused`() throws {
        let image = try Self.interrupted { $0.killProcess(inSyncAfter: 0) }
        let disk = SimulatedDisk(image)
        let found = try WriteAheadRecovery.committedFrames(ofDatabase: "/a.db", vfs: disk.name)
        let database = try Database(path: "/a.db", options: Self.options(disk))

        let error = #expect(throws: SQLiteError.self) { try database.settle(.rewrites, found: found + 1) }

        #expect(error?.isIOError == true)
        #expect(!database.isInTransaction)
    }

    @Test func `a device that fails again is noticed`() throws {
        let disk = SimulatedDisk(try Self.interrupted { $0.failSyncs(leaving: .losesAll) })
        let found = try WriteAheadRecovery.committedFrames(ofDatabase: "/a.db", vfs: disk.name)
        let database = try Database(path: "/a.db", options: Self.options(disk))
        disk.failSyncs(leaving: .losesAll)

        #expect(throws: SQLiteError.self) { try database.settle(.rewrites, found: found) }
    }

    @Test func `another writer keeps the file from being settled`() throws {
        let disk = SimulatedDisk()
        var options = Self.options(disk)
        options.isExclusive = false
        let writer = try Database(path: "/a.db", options: options)
        try writer.execute("CREATE TABLE t (i)")
        let found = try WriteAheadRecovery.committedFrames(ofDatabase: "/a.db", vfs: disk.name)
        let other = try Database(path: "/a.db", options: options)
        try writer.begin(.immediate)

        let error = #expect(throws: SQLiteError.self) { try other.settle(.rewrites, found: found) }

        #expect(error?.isBusy == true)
    }

    /// Whether what the first left behind is cleared away or not.
    @Test(arguments: [.rewrites, .syncs] as [WriteAheadRecovery])
    func `two transactions that were cut short at the same place are no damage`(settling: WriteAheadRecovery) throws {
        let frameBytes = 4_096 + 24
        // Given a transaction of many pages that was torn at its first frame,
        let disk = SimulatedDisk()
        let database = try Database(path: "/a.db", options: Self.options(disk))
        try database.execute("CREATE TABLE t (b)")
        let committed = try WriteAheadRecovery.committedFrames(ofDatabase: "/a.db", vfs: disk.name)
        let firstByte = 32 + committed * frameBytes + 24
        disk.killProcess(inSyncAfter: 0)
        #expect(throws: SQLiteError.self) { try database.execute("INSERT INTO t VALUES (randomblob(40000))") }
        var image = disk.image
        image.flipBit(of: "/a.db-wal", at: firstByte * 8)

        // when the next process goes on there, with a shorter one that is torn as well,
        let second = SimulatedDisk(image)
        let reopened = try Self.settled(second, settling)
        second.killProcess(inSyncAfter: 0)
        #expect(throws: SQLiteError.self) { try reopened.execute("INSERT INTO t VALUES (randomblob(10000))") }
        image = second.image
        image.flipBit(of: "/a.db-wal", at: firstByte * 8)

        // then nothing looks as if it had been durable once.
        let third = SimulatedDisk(image)
        let file = try #require(try StoredFile(writeAheadFile: "/a.db-wal", vfs: third.name))
        #expect(try WriteAheadInspection.inspect(file) == .sound)
        #expect(try Self.settled(third, .rewrites).int64("SELECT count(*) FROM t") == 0)
    }

    /// SQLite's own interface takes small pieces only, and the real files are what counts.
    @Test(arguments: [1, 100_000, 131_072, 1_000_000])
    func `a large transaction on a real file reads the same after it was settled`(bytes: Int) throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("settling-\(UUID().uuidString)").path
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let options = DatabaseOptions(autocheckpointPages: 0)
        let first = try Database(path: "\(folder)/a.db", options: options)
        try first.execute("CREATE TABLE t (b); INSERT INTO t VALUES (randomblob(\(bytes)))")
        let written = try Data(contentsOf: URL(fileURLWithPath: "\(folder)/a.db-wal"))

        let found = try WriteAheadRecovery.committedFrames(ofDatabase: "\(folder)/a.db", vfs: nil)
        let second = try Database(path: "\(folder)/a.db", options: options)
        try second.settle(.rewrites, found: found)

        #expect(found > bytes / 4_096)
        #expect(try Data(contentsOf: URL(fileURLWithPath: "\(folder)/a.db-wal")) == written)
        #expect(try second.int64("SELECT length(b) FROM t") == Int64(bytes))
        #expect(try second.text("PRAGMA integrity_check") == "ok")
    }
}
