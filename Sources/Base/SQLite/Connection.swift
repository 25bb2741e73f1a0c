import CSQLite

/// Must run before any other SQLite call: the first call initialises the library, after which it cannot be configured.
let configuration: Void = { _ = csqlite_configure() }()

/// Owns one `sqlite3` handle, shared by the database and its statements, and closes it after the last.
///
/// `@unchecked Sendable`: the handle has no SQLite mutex and is used by one thread at a time, which is why `Database`
/// is not `Sendable`.
final class Connection: @unchecked Sendable {
    let handle: OpaquePointer
    /// The checksumming VFS, which stays registered while it is referenced.
    private let interface: CheckedInterface
    /// Freed with the connection. A pointer rather than a stored property, because every statement step writes it.
    let marks: UnsafeMutablePointer<ColumnMarks>
    /// The error of a virtual table, for the statement to rethrow.
    var failure: (any Error)?

    init(path: String, options: DatabaseOptions) throws {
        try SQLiteVersion.check()
        configuration
        var flags = SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE
        if options.acceptsURI { flags |= SQLITE_OPEN_URI }
        switch options.access {
        case .readOnly: flags |= SQLITE_OPEN_READONLY
        case .readWrite: flags |= SQLITE_OPEN_READWRITE
        case .create: flags |= SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE
        }
        let interface = try CheckedInterface.over(options.vfs)
        var handle: OpaquePointer?
        let code = sqlite3_open_v2(path, &handle, flags, interface.name)
        guard code == SQLITE_OK, let handle else {
            let message = handle.map { String(cString: sqlite3_errmsg($0)) } ?? String(cString: sqlite3_errstr(code))
            let number = handle.map { sqlite3_system_errno($0) } ?? 0
            sqlite3_close_v2(handle)
            throw SQLiteError(
                extendedCode: code,
                message: message,
                operation: "opening '\(path)'",
                systemErrorNumber: number,
                damage: DamageNotes.take(code)
            )
        }
        self.handle = handle
        self.interface = interface
        self.marks = UnsafeMutablePointer<ColumnMarks>.allocate(capacity: 1)
        self.marks.initialize(to: ColumnMarks())
        // Applies only to a new file.
        var sumBytes = Int32(PageChecksum.byteCount)
        sqlite3_file_control(handle, "main", SQLITE_FCNTL_RESERVE_BYTES, &sumBytes)
    }

    deinit {
        // The "v2" form tolerates unfinalized statements; there are none, because each holds a reference.
        sqlite3_close_v2(self.handle)
        self.marks.deallocate()
    }

    /// The error of the call that just failed on this connection.
    func error(_ code: Int32, _ operation: @autoclosure () -> String) -> SQLiteError {
        let isFileProblem = [SQLITE_IOERR, SQLITE_FULL, SQLITE_CANTOPEN].contains(code & 0xFF)
        return SQLiteError(
            extendedCode: code,
            message: String(cString: sqlite3_errmsg(self.handle)),
            operation: operation(),
            systemErrorNumber: isFileProblem ? sqlite3_system_errno(self.handle) : 0,
            damage: DamageNotes.take(code)
        )
    }

    @inline(__always)
    func check(_ code: Int32, _ operation: @autoclosure () -> String) throws {
        if code != SQLITE_OK { throw self.error(code, operation()) }
    }
}
