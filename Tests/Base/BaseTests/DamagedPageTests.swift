import Foundation
import SQLite
import Testing
import Tiers

/// The bits of a file, for a test to change some.
struct BitFile {
    let path: String

    var byteCount: Int { (try? Data(contentsOf: URL(fileURLWithPath: self.path)).count) ?? 0 }

    func flip(_ bit: Int) throws {
        let handle = try FileHandle(forUpdating: URL(fileURLWithPath: self.path))
        defer { try? handle.close() }
        try handle.seek(toOffset: UInt64(bit / 8))
        var byte = try #require(try handle.read(upToCount: 1)?.first)
        byte ^= 1 << UInt8(bit % 8)
        try handle.seek(toOffset: UInt64(bit / 8))
        try handle.write(contentsOf: Data([byte]))
    }
}

/// How many bits the tests of damage change.
let bitFlips = Tier.isLong ? 1_000 : 60

@Suite struct DamagedPageTests {
    private let folder: TemporaryFolder
    private var path: String { self.folder.path("test.db") }

    init() throws { self.folder = try TemporaryFolder() }

    private func open(_ options: DatabaseOptions = DatabaseOptions(cacheBytes: 8 << 10)) throws -> Database {
        try Database(path: self.path, options: options)
    }

    /// Rows with an index, and some that need pages of their own.
    private func fill(_ database: Database, rows: Range<Int> = 0..<800) throws {
        try database.execute("CREATE TABLE IF NOT EXISTS t (id INTEGER PRIMARY KEY, name TEXT, bytes BLOB)")
        try database.execute("CREATE INDEX IF NOT EXISTS by_name ON t(name)")
        let insert = try database.prepare("INSERT INTO t VALUES (?, ?, ?)")
        for block in 0..<4 {
            try database.begin()
            for row in rows where row % 4 == block {
                try insert.bind(1, Int64(row))
                try insert.bind(2, "name-\(row * 7919 % 1000)")
                try insert.bind(3, [UInt8](repeating: UInt8(row & 255), count: row % 50 == 0 ? 9_000 : 20))
                try insert.run()
            }
            try database.commit()
        }
    }

    /// Everything, by table and by index.
    private func contents(_ database: Database) throws -> [String] {
        var rows: [String] = []
        for sql in ["SELECT id, name, bytes FROM t ORDER BY id", "SELECT id, name, x'' FROM t ORDER BY name, id"] {
            let select = try database.prepare(sql)
            while try select.step() {
                rows.append("\(select.int64(0)) \(select.text(1)) \(select.blob(2).reduce(into: 0) { $0 += Int($1) })")
            }
        }
        return rows
    }

    @Test func `a page of a database carries a sum, and so does every page of a copy`() throws {
        let database = try self.open()
        try self.fill(database)
        try database.checkpoint(.truncate)
        try database.copy(to: self.folder.path("copy.db"), vfs: nil)

        for name in ["test.db", "copy.db"] {
            let file = try #require(try StoredFile(database: self.folder.path(name), vfs: nil))
            #expect(try PageInspection.inspect(file, path: name).damaged == [])
            #expect(try PageInspection.inspect(file, path: name).pages > 20)
        }
    }

    @Test func `no changed bit of a database file is taken for data`() throws {
        let database = try self.open()
        try self.fill(database)
        let expected = try self.contents(database)
        try database.checkpoint(.truncate)
        let file = BitFile(path: self.path)
        let bits = file.byteCount * 8
        var found = 0
        var harmless = 0
        for round in 0..<bitFlips {
            let bit = (round &* 0x9E37_79B9 &+ 12_345) % bits
            try file.flip(bit)
            defer { try? file.flip(bit) }
            let stored = try #require(try StoredFile(database: self.path, vfs: nil))
            #expect(try PageInspection.inspect(stored, path: self.path).damaged.count == 1)
            do {
                #expect(try self.contents(self.open()) == expected)
                harmless += 1
            } catch let error as SQLiteError {
                #expect(error.isCorrupt, "\(error)")
                found += 1
            }
        }
        #expect(found + harmless == bitFlips && found > bitFlips / 2)
    }

    @Test func `an error names the file and the page`() throws {
        let database = try self.open()
        try self.fill(database)
        try database.checkpoint(.truncate)
        try BitFile(path: self.path).flip(8 * (4096 * 9 + 100))

        let error = #expect(throws: SQLiteError.self) { try self.contents(self.open()) }

        #expect(error?.damage == PageDamage(path: self.path, place: .page(10)))
        #expect(error?.description.contains("page 10 of '\(self.path)' is damaged") == true)
        #expect(error?.damage != nil)
    }

    @Test func `a page that another one was written over is noticed`() throws {
        let database = try self.open()
        try self.fill(database)
        try database.checkpoint(.truncate)
        var bytes = try Data(contentsOf: URL(fileURLWithPath: self.path))
        bytes.replaceSubrange(4096 * 9..<4096 * 10, with: bytes[4096 * 10..<4096 * 11])
        try bytes.write(to: URL(fileURLWithPath: self.folder.path("other.db")))

        let error = #expect(throws: SQLiteError.self) {
            try self.contents(Database(path: self.folder.path("other.db")))
        }

        #expect(error?.damage?.place == .page(10))
    }

    @Test(arguments: [4096 * 12, 4096 * 12 + 1000])
    func `a file that has lost its end is damaged, not shorter`(byteCount: Int) throws {
        let database = try self.open()
        try self.fill(database)
        try database.checkpoint(.truncate)
        let bytes = try Data(contentsOf: URL(fileURLWithPath: self.path))
        try bytes[..<byteCount].write(to: URL(fileURLWithPath: self.folder.path("other.db")))

        let error = #expect(throws: SQLiteError.self) {
            try self.contents(Database(path: self.folder.path("other.db")))
        }

        #expect(error?.isCorrupt == true)
    }

    @Test func `no changed bit of a write-ahead file is taken for data while the database is open`() throws {
        let writer = try self.open(DatabaseOptions(cacheBytes: 8 << 10, autocheckpointPages: 0))
        try self.fill(writer)
        let expected = try self.contents(writer)
        let file = BitFile(path: self.path + "-wal")
        let bits = file.byteCount * 8
        var found = 0
        for round in 0..<bitFlips {
            let bit = (round &* 0x9E37_79B9 &+ 54_321) % bits
            try file.flip(bit)
            defer { try? file.flip(bit) }
            do {
                #expect(try self.contents(self.open()) == expected)
            } catch let error as SQLiteError {
                #expect(error.damage?.path == self.path + "-wal", "\(error)")
                found += 1
            }
        }
        #expect(found > bitFlips / 3)
    }

    @Test func `a checkpoint does not move a damaged frame into the database`() throws {
        let writer = try self.open(DatabaseOptions(autocheckpointPages: 0))
        try self.fill(writer)
        let file = BitFile(path: self.path + "-wal")
        // The newest frame of some page.
        try file.flip(8 * (file.byteCount - 4120 + 24 + 100))

        let error = #expect(throws: SQLiteError.self) { try writer.checkpoint(.passive) }

        #expect(error?.damage?.path == self.path + "-wal")
        // Frames that later ones replace are not copied at all; the database has no page that is wrong.
        if let stored = try StoredFile(database: self.path, vfs: nil) {
            #expect(try PageInspection.inspect(stored, path: self.path).damaged == [])
        }
    }

    @Test func `a file without sums is refused`() throws {
        let database = try self.open()
        try self.fill(database)
        try database.checkpoint(.truncate)
        var bytes = try Data(contentsOf: URL(fileURLWithPath: self.path))
        bytes[20] = 0
        try bytes.write(to: URL(fileURLWithPath: self.folder.path("other.db")))

        let error = #expect(throws: SQLiteError.self) {
            try self.contents(Database(path: self.folder.path("other.db")))
        }

        #expect(error?.isCorrupt == true)
    }
}
