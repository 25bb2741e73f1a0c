/// A folder of files that a store manages itself, on a real or a simulated disk. Thread-safe.
package protocol StorageFolder: AnyObject, Sendable {
    /// Where the folder is, for messages.
    var path: String { get }

    /// The names of all files, in ascending order.
    func names() throws(StorageError) -> [String]

    /// Opens a file for reading and writing; nil if there is none of that name.
    func open(_ name: String) throws(StorageError) -> (any StorageFile)?

    /// Creates an empty file, truncating an existing one.
    func create(_ name: String) throws(StorageError) -> any StorageFile

    /// Renames a file, replacing any file with the new name. An open file must be reopened.
    func rename(_ name: String, to newName: String) throws(StorageError)

    /// Removes a file. On a real disk, open handles can still read it.
    func remove(_ name: String) throws(StorageError)

    /// Syncs the folder, which makes created, renamed and removed files durable.
    func synchronize() throws(StorageError)

    /// Takes an exclusive lock on the name, within and across processes, for the lifetime of the returned object.
    /// Throws `.held` if it is already locked.
    func hold(_ name: String) throws(StorageError) -> any Sendable & AnyObject
}

/// One open file.
package protocol StorageFile: AnyObject, Sendable {
    func byteCount() throws(StorageError) -> Int

    /// Fills the buffer from `offset` on. Returns the number of bytes read, which is smaller only at the end of the
    /// file.
    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int) throws(StorageError) -> Int

    /// Writes all bytes from `offset` on; durable only after `synchronize()`.
    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(StorageError)

    /// Extends the file with zeros to at least this size, and allocates its disk space. Throws `.full`.
    func reserve(_ byteCount: Int) throws(StorageError)

    func truncate(to byteCount: Int) throws(StorageError)

    /// Makes the contents and the size durable. After an error their state is unknown, and a retry proves nothing.
    func synchronize() throws(StorageError)

    /// Whether the file is still at its path. If its folder was removed, moved or unmounted, writes to the open file
    /// succeed but are lost.
    func isInPlace() -> Bool
}

extension StorageFile {
    /// Reads up to `count` bytes from `offset` on; fewer only at the end of the file.
    package func read(_ count: Int, at offset: Int) throws(StorageError) -> [UInt8] {
        var failure: StorageError?
        let bytes = [UInt8](unsafeUninitializedCapacity: max(0, count)) { buffer, filled in
            do throws(StorageError) {
                filled = try self.read(into: UnsafeMutableRawBufferPointer(buffer), at: offset)
            } catch {
                failure = error
            }
        }
        if let failure { throw failure }
        return bytes
    }

    /// Writes all bytes from `offset` on; durable only after `synchronize()`.
    package func write(_ bytes: [UInt8], at offset: Int) throws(StorageError) {
        // The closure's errors would lose their type.
        let outcome: Result<Void, StorageError> = bytes.withUnsafeBytes { buffer in
            do throws(StorageError) {
                return .success(try self.write(buffer, at: offset))
            } catch {
                return .failure(error)
            }
        }
        try outcome.get()
    }
}
