import SQLite
import SimulatedDisk
import Testing

struct DiskImageTests {
    @Test func `what was not synced is lost when the power goes`() {
        var image = DiskImage()
        image.create("a")
        image.write("a", [1, 2, 3], at: 0)
        image.sync("a")
        image.write("a", [9], at: 1)
        image.write("a", [7, 7], at: 5)
        image.truncate("a", to: 6)
        image.create("b")

        let lost = image.afterPowerCut(.losesAll)
        let kept = image.afterPowerCut(.losesNothing)

        #expect(image.contents(of: "a") == [1, 9, 3, 0, 0, 7])
        #expect(lost.contents(of: "a") == [1, 2, 3])
        #expect(lost.paths == ["a"])
        #expect(kept.contents(of: "a") == [1, 9, 3, 0, 0, 7])
        #expect(kept.unsyncedCount == 0)
    }

    @Test func `a random loss keeps, drops and tears, the same for the same seed`() {
        var image = DiskImage()
        image.create("a")
        image.sync("a")
        for number in 0..<3 as Range<UInt8> {
            image.write("a", [UInt8](repeating: number + 1, count: 1024), at: Int(number) * 1024)
        }

        let results = (0..<100 as Range<UInt64>).map { image.afterPowerCut(.random(seed: $0)).contents(of: "a") ?? [] }
        let again = (0..<100 as Range<UInt64>).map { image.afterPowerCut(.random(seed: $0)).contents(of: "a") ?? [] }

        #expect(results == again)
        #expect(results.contains { $0.count == 3072 && $0[0] == 0 && $0[1024] == 2 })
        #expect(results.contains { $0.count >= 1024 && $0[0] != $0[512] })
        #expect(results.contains { $0.isEmpty })
    }

    @Test func `a deletion that is not durable may be undone`() {
        var image = DiskImage(files: ["a": [1], "b": [2]])

        image.delete("a", isDurable: false)
        image.delete("b", isDurable: true)

        #expect(image.paths.isEmpty)
        #expect(image.afterPowerCut(.losesAll).paths == ["a"])
        #expect(image.afterPowerCut(.losesNothing).paths.isEmpty)
        image.create("c")
        image.sync("c", withFolder: true)
        #expect(image.afterPowerCut(.losesAll).paths == ["c"])
    }
}

struct CacheTests {
    private static func written() -> DiskImage {
        var image = DiskImage(files: ["a": [1, 1, 1]])
        image.write("a", [2], at: 1)
        image.write("a", [3, 3], at: 4)
        return image
    }

    @Test func `a process's death keeps the cache, and a later power cut loses what nobody synced`() {
        let image = Self.written()

        let next = SimulatedDisk(image)

        #expect(next.image.contents(of: "a") == [1, 2, 1, 0, 3, 3])
        #expect(next.afterPowerCut(.losesAll).contents(of: "a") == [1, 1, 1])
        next.sync("a")
        #expect(next.afterPowerCut(.losesAll).contents(of: "a") == [1, 2, 1, 0, 3, 3])
    }

    @Test func `what a failed sync gave up on reads as written, and no later sync writes it`() {
        var image = Self.written()

        image.giveUp("a", .losesAll)
        image.write("a", [4], at: 0)
        image.sync("a")

        #expect(image.contents(of: "a") == [4, 2, 1, 0, 3, 3])
        #expect(image.afterPowerCut(.losesNothing).contents(of: "a") == [4, 1, 1])
        image.write("a", [4, 2, 1, 0, 3, 3], at: 0)
        image.sync("a")
        #expect(image.afterPowerCut(.losesAll).contents(of: "a") == [4, 2, 1, 0, 3, 3])
    }

    @Test func `the system may drop pages that it takes for clean`() {
        var image = Self.written()
        image.giveUp("a", .losesAll)
        image.write("a", [5], at: 2)

        image.dropCleanPages()

        #expect(image.contents(of: "a") == [1, 1, 5, 0, 0, 0])
    }

    @Test func `a process that is killed within a sync has written and not synced`() throws {
        let disk = SimulatedDisk()
        let database = try Database(path: "/a.db", options: DatabaseOptions(busyTimeout: .zero, vfs: disk.name))
        try database.execute("CREATE TABLE t (i)")
        let before = disk.image.unsyncedCount

        disk.killProcess(inSyncAfter: 0)
        #expect(throws: SQLiteError.self) { try database.execute("INSERT INTO t VALUES (1)") }

        #expect(disk.isOff)
        #expect(disk.ending == .kill)
        #expect(before == 0)
        #expect(disk.image.unsyncedCount > 0)
        let next = SimulatedDisk(disk.image)
        let again = try Database(path: "/a.db", options: DatabaseOptions(busyTimeout: .zero, vfs: next.name))
        #expect(try again.int64("SELECT count(*) FROM t") == 1)
    }
}

struct SimulatedDiskTests {
    private func options(_ disk: SimulatedDisk, isExclusive: Bool = false) -> DatabaseOptions {
        DatabaseOptions(busyTimeout: .zero, isExclusive: isExclusive, vfs: disk.name)
    }

    @Test func `a database lives on the disk and is found again`() throws {
        let disk = SimulatedDisk()
        let writer = try Database(path: "/state.db", options: self.options(disk))
        try writer.execute("CREATE TABLE t (i); INSERT INTO t VALUES (1)")

        let reader = try Database(path: "/state.db", options: self.options(disk))
        try reader.begin(.deferred)
        let before = try reader.int64("SELECT count(*) FROM t")
        try writer.execute("INSERT INTO t VALUES (2)")
        let during = try reader.int64("SELECT count(*) FROM t")
        try reader.commit()

        #expect(before == 1)
        #expect(during == 1)
        #expect(try reader.int64("SELECT count(*) FROM t") == 2)
        #expect(disk.image.paths == ["/state.db", "/state.db-wal"])
    }

    @Test func `two writers exclude each other`() throws {
        let disk = SimulatedDisk()
        let first = try Database(path: "/state.db", options: self.options(disk))
        try first.execute("CREATE TABLE t (i)")
        let second = try Database(path: "/state.db", options: self.options(disk))

        try first.begin()
        let error = #expect(throws: SQLiteError.self) { try second.begin() }
        try first.commit()
        try second.begin()
        try second.commit()

        #expect(error?.isBusy == true)
    }

    @Test func `an exclusive connection keeps others out`() throws {
        let disk = SimulatedDisk()
        let first = try Database(path: "/state.db", options: self.options(disk, isExclusive: true))
        try first.execute("CREATE TABLE t (i)")

        let error = #expect(throws: SQLiteError.self) {
            try Database(path: "/state.db", options: self.options(disk)).execute("SELECT * FROM t")
        }

        #expect(error?.isBusy == true)
    }

    @Test func `a commit with full synchronisation survives, one without may not`() throws {
        for (synchronous, expected) in [(DatabaseOptions.Synchronous.full, Int64(1)), (.off, 0)] {
            let disk = SimulatedDisk()
            var options = self.options(disk)
            let database = try Database(path: "/state.db", options: options)
            try database.execute("CREATE TABLE t (i)")
            try database.checkpoint(.truncate)
            try database.setSynchronous(synchronous)
            try database.execute("INSERT INTO t VALUES (1)")

            let after = SimulatedDisk(disk.afterPowerCut(.losesAll))
            options.vfs = after.name
            let again = try Database(path: "/state.db", options: options)

            #expect(try again.int64("SELECT count(*) FROM t") == expected)
        }
    }

    @Test func `faults reach SQLite by their names, and end`() throws {
        let disk = SimulatedDisk()
        let database = try Database(path: "/state.db", options: self.options(disk))
        try database.execute("CREATE TABLE t (b)")
        func insert() throws { try database.execute("INSERT INTO t VALUES (zeroblob(100000))") }

        disk.limit(toBytes: disk.image.totalBytes + 5000)
        let full = #expect(throws: SQLiteError.self) { try insert() }
        disk.heal()
        disk.fail(.sync)
        let sync = #expect(throws: SQLiteError.self) { try insert() }
        disk.heal()
        disk.fail(.write, after: 3)
        let write = #expect(throws: SQLiteError.self) { try insert() }
        disk.heal()
        try insert()

        #expect(full?.isDiskFull == true)
        #expect(sync?.name == "SQLITE_IOERR_FSYNC")
        #expect(write?.name == "SQLITE_IOERR_WRITE")
        #expect(try database.int64("SELECT count(*) FROM t") == 1)
    }
}
