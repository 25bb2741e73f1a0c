import CSQLite

/// Accesses a file through an SQLite VFS, so that code that inspects or rewrites it sees the same disk as the database,
/// even a simulated one. Takes no locks.
package final class StoredFile {
    private let file: UnsafeMutablePointer<sqlite3_file>
    private let memory: UnsafeMutableRawPointer
    /// The file retains this pointer. The name ends with several zero bytes, as SQLite expects.
    private let name: UnsafeMutablePointer<CChar>

    /// Opens a write-ahead file; nil if there is none.
    package convenience init?(writeAheadFile path: String, vfs: String?, mayWrite: Bool = false) throws {
        try self.init(
            path,
            flags: SQLITE_OPEN_WAL | (mayWrite ? SQLITE_OPEN_READWRITE : SQLITE_OPEN_READONLY),
            vfs: vfs
        )
    }

    /// Opens a database file without verifying page checksums; nil if there is none.
    package convenience init?(database path: String, vfs: String?) throws {
        // Open it as a database, or the VFS would not know that connections of this process hold locks on it.
        try self.init(path, flags: SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_READONLY, vfs: vfs)
    }

    private init?(_ path: String, flags: Int32, vfs: String?) throws {
        configuration
        guard let system = sqlite3_vfs_find(vfs) else {
            throw SQLiteError(extendedCode: SQLITE_ERROR, message: "no such vfs", operation: "opening '\(path)'")
        }
        let characters = path.utf8CString
        let name = UnsafeMutablePointer<CChar>.allocate(capacity: characters.count + 8)
        name.initialize(repeating: 0, count: characters.count + 8)
        for (position, character) in characters.enumerated() { name[position] = character }
        var exists: Int32 = 0
        let accessCode = system.pointee.xAccess?(system, name, SQLITE_ACCESS_EXISTS, &exists) ?? SQLITE_ERROR
        let byteCount = max(Int(system.pointee.szOsFile), MemoryLayout<sqlite3_file>.size)
        let memory = UnsafeMutableRawPointer.allocate(byteCount: byteCount, alignment: 16)
        memory.initializeMemory(as: UInt8.self, repeating: 0, count: byteCount)
        let file = memory.assumingMemoryBound(to: sqlite3_file.self)
        self.name = name
        self.memory = memory
        self.file = file
        if accessCode == SQLITE_OK, exists == 0 { return nil }
        let code = system.pointee.xOpen?(system, name, file, flags, nil) ?? SQLITE_ERROR
        guard code == SQLITE_OK else {
            throw SQLiteError(
                extendedCode: code,
                message: String(cString: sqlite3_errstr(code)),
                operation: "opening '\(path)'"
            )
        }
    }

    deinit {
        // Methods are set only by an open that succeeded.
        if let methods = self.file.pointee.pMethods { _ = methods.pointee.xClose?(self.file) }
        self.memory.deallocate()
        self.name.deallocate()
    }

    /// The size in bytes.
    package func byteCount() throws -> Int64 {
        var size: sqlite3_int64 = 0
        try self.check(self.file.pointee.pMethods.pointee.xFileSize?(self.file, &size), "reading the size")
        return size
    }

    /// Fills the buffer from `offset` on; the range must be within the file.
    package func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws {
        let read = self.file.pointee.pMethods.pointee.xRead
        try self.check(read?(self.file, buffer.baseAddress, Int32(buffer.count), offset), "reading")
    }

    /// SQLite's default VFS accepts less than 128 KiB per call.
    private static let pieceBytes = 64 << 10

    /// Writes all bytes from `offset` on; durable only after `synchronize()`.
    package func write(_ bytes: [UInt8], at offset: Int64) throws {
        let write = self.file.pointee.pMethods.pointee.xWrite
        try bytes.withUnsafeBytes { bytes in
            var done = 0
            while done < bytes.count {
                let piece = bytes[done..<min(done + Self.pieceBytes, bytes.count)]
                let start = UnsafeRawBufferPointer(rebasing: piece).baseAddress
                try self.check(write?(self.file, start, Int32(piece.count), offset + Int64(done)), "writing")
                done += piece.count
            }
        }
    }

    /// Makes durable what was written, by this process or an earlier one.
    package func synchronize() throws {
        try self.check(self.file.pointee.pMethods.pointee.xSync?(self.file, SQLITE_SYNC_NORMAL), "synchronising")
    }

    private func check(_ code: Int32?, _ operation: String) throws {
        guard code != SQLITE_OK else { return }
        let code = code ?? SQLITE_ERROR
        let message = String(cString: sqlite3_errstr(code))
        throw SQLiteError(extendedCode: code, message: message, operation: operation)
    }
}
