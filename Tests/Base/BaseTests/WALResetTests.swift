import CSQLite
import Foundation
import SQLite
import Testing

/// A file system that lets a test act between the two reads of the WAL index's header, which has two copies.
private enum Interposer {
    nonisolated(unsafe) static var action: (() -> Void)?
    nonisolated(unsafe) private static var original = sqlite3_io_methods()
    nonisolated(unsafe) private static let methods = UnsafeMutablePointer<sqlite3_io_methods>.allocate(capacity: 1)

    static func register() -> String {
        let interface = UnsafeMutablePointer<sqlite3_vfs>.allocate(capacity: 1)
        interface.initialize(to: sqlite3_vfs_find(nil).pointee)
        interface.pointee.zName = UnsafePointer(strdup("interposer"))
        interface.pointee.xOpen = { _, path, file, flags, outFlags in
            let system = sqlite3_vfs_find(nil)
            let code = system?.pointee.xOpen(system, path, file, flags, outFlags) ?? SQLITE_ERROR
            if code == SQLITE_OK, flags & SQLITE_OPEN_MAIN_DB != 0, let file { Interposer.wrap(file) }
            return code
        }
        sqlite3_vfs_register(interface, 0)
        return "interposer"
    }

    private static func wrap(_ file: UnsafeMutablePointer<sqlite3_file>) {
        original = file.pointee.pMethods.pointee
        methods.initialize(to: original)
        methods.pointee.xShmBarrier = { file in
            Interposer.action.take()?()
            Interposer.original.xShmBarrier(file)
        }
        file.pointee.pMethods = UnsafePointer(methods)
    }
}

struct WALResetTests {
    @Test func `a commit that resets the WAL while a checkpoint begins is not lost`() throws {
        // Given a WAL that is all in the database file,
        let folder = try TemporaryFolder()
        let path = folder.path("test.db")
        let writer = try Database(path: path, options: DatabaseOptions(autocheckpointPages: 0))
        try writer.execute("CREATE TABLE kept(value); CREATE TABLE filler(value)")
        try writer.execute("INSERT INTO filler VALUES(zeroblob(40000))")
        let options = DatabaseOptions(access: .readWrite, autocheckpointPages: 0, vfs: Interposer.register())
        let checkpointer = try Database(path: path, options: options)
        #expect(try checkpointer.checkpoint(.passive).isComplete)
        let index = open(path + "-shm", O_RDWR)
        defer { close(index) }

        // when a writer resets it just after a checkpoint has read the header (whose second copy is put back for that),
        var (old, new) = ([UInt8](repeating: 0, count: 48), [UInt8](repeating: 0, count: 48))
        Interposer.action = {
            pread(index, &old, 48, 48)
            try? writer.execute("INSERT INTO kept VALUES(1)")
            pread(index, &new, 48, 48)
            pwrite(index, old, 48, 48)
        }
        let raced = try checkpointer.checkpoint(.passive)
        try #require(old != new)
        pwrite(index, new, 48, 48)
        // and the WAL then outgrows its old length,
        try writer.execute("INSERT INTO kept VALUES(2)")
        try writer.execute("INSERT INTO filler VALUES(zeroblob(100000))")
        #expect(try checkpointer.checkpoint(.truncate).isComplete)

        // then all commits reach the database file.
        #expect(raced.walPages > 0 && raced.checkpointedPages == 0)
        #expect(try Database(path: path).int64("SELECT count(*) FROM kept") == 2)
        withExtendedLifetime(folder) {}
    }
}
