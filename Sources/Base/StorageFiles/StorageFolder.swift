/// One folder of files that a store writes itself. What is behind it may be a real disk or a simulated one. Every call
/// may come from any thread.
package protocol StorageFolder: AnyObject, Sendable {
    /// Where the folder is, for messages.
    var path: String { get }

    /// The names of all files, in ascending order.
    func names() throws(StorageError) -> [String]

    /// Opens a file for reading and writing; nil if there is none of that name.
    func open(_ name: String) throws(StorageError) -> (any StorageFile)?

    /// Makes an empty file; one of that name is emptied.
    func create(_ name: String) throws(StorageError) -> any StorageFile

    /// Gives a file another name, and takes the place of what has that name. A file that is open has to be opened anew.
    func rename(_ name: String, to newName: String) throws(StorageError)

    /// Takes a file out of the folder. Whoever has a real one open can still read it.
    func remove(_ name: String) throws(StorageError)

    /// Makes durable which files there are, and how they are called.
    func synchronize() throws(StorageError)

    /// Keeps everybody else from the name, in this process and in others, for as long as the answer lives. Throws
    /// `.held` if somebody has it.
    func hold(_ name: String) throws(StorageError) -> any Sendable & AnyObject
}

/// One open file.
package protocol StorageFile: AnyObject, Sendable {
    func byteCount() throws(StorageError) -> Int

    /// Fills the buffer from `offset` on. Answers how many bytes there were: fewer only at the end of the file.
    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int) throws(StorageError) -> Int

    /// Writes all bytes from `offset` on; durable only after `synchronize()`.
    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(StorageError)

    /// Makes the file at least so long, with zeros, and sees that the disk has room for all of it. Throws `.full`.
    func reserve(_ byteCount: Int) throws(StorageError)

    func truncate(to byteCount: Int) throws(StorageError)

    /// Makes the bytes durable, and the size. After an error nothing is known, and trying again proves nothing.
    func synchronize() throws(StorageError)

    /// Whether the file is still found under its name: a folder that was removed, moved or unmounted leaves an open
    /// file that takes everything and keeps nothing.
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
