import Glibc

/// A folder in the real file system.
package final class SystemFolder: StorageFolder {
    package let path: String

    /// The folder must exist.
    package init(_ path: String) { self.path = path }

    private func path(of name: String) -> String { "\(self.path)/\(name)" }

    package func names() throws(StorageError) -> [String] {
        do throws(FileCalls.Failure) {
            let (names, failure) = try FileCalls.list(self.path)
            if let failure { throw failure }
            return names.sorted()
        } catch {
            throw .system("list '\(self.path)'", error.number)
        }
    }

    package func open(_ name: String) throws(StorageError) -> (any StorageFile)? {
        let path = self.path(of: name)
        let descriptor = Glibc.open(path, O_RDWR | O_CLOEXEC)
        if descriptor < 0, errno == ENOENT { return nil }
        guard descriptor >= 0 else { throw .system("open '\(path)'") }
        return SystemFile(path, descriptor)
    }

    package func create(_ name: String) throws(StorageError) -> any StorageFile {
        let path = self.path(of: name)
        let descriptor = Glibc.open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw .system("make '\(path)'") }
        return SystemFile(path, descriptor)
    }

    package func rename(_ name: String, to newName: String) throws(StorageError) {
        let path = self.path(of: name)
        guard Glibc.rename(path, self.path(of: newName)) == 0 else { throw .system("rename '\(path)' to '\(newName)'") }
    }

    package func remove(_ name: String) throws(StorageError) {
        let path = self.path(of: name)
        guard unlink(path) == 0 || errno == ENOENT else { throw .system("remove '\(path)'") }
    }

    package func synchronize() throws(StorageError) {
        let descriptor = Glibc.open(self.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .system("open '\(self.path)'") }
        defer { close(descriptor) }
        guard fsync(descriptor) == 0 else { throw .system("sync '\(self.path)'", isSync: true) }
    }

    package func hold(_ name: String) throws(StorageError) -> any Sendable & AnyObject {
        let path = self.path(of: name)
        let descriptor = Glibc.open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw .system("make '\(path)'") }
        let file = SystemFile(path, descriptor)
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
            if errno == EWOULDBLOCK { throw StorageError(.held, "lock '\(path)'", "somebody else has it") }
            throw .system("lock '\(path)'")
        }
        return file
    }
}

/// A file in the real file system, closed on deallocation.
final class SystemFile: StorageFile {
    private let path: String
    let descriptor: Int32
    private let identity: FileIdentity?

    init(_ path: String, _ descriptor: Int32) {
        self.path = path
        self.descriptor = descriptor
        self.identity = FileIdentity(descriptor: descriptor)
    }

    deinit { close(self.descriptor) }

    func byteCount() throws(StorageError) -> Int {
        var facts = stat()
        guard fstat(self.descriptor, &facts) == 0 else { throw .system("read the size of '\(self.path)'") }
        return Int(facts.st_size)
    }

    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int) throws(StorageError) -> Int {
        var done = 0
        while done < buffer.count {
            guard let start = buffer.baseAddress else { break }
            let count = pread(self.descriptor, start + done, buffer.count - done, off_t(offset + done))
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw .system("read '\(self.path)'") }
            guard count > 0 else { break }
            done += count
        }
        return done
    }

    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(StorageError) {
        var done = 0
        while done < bytes.count {
            guard let start = bytes.baseAddress else { break }
            let count = pwrite(self.descriptor, start + done, bytes.count - done, off_t(offset + done))
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { throw .system("write '\(self.path)'") }
            done += count
        }
    }

    func reserve(_ byteCount: Int) throws(StorageError) {
        var code = EINTR
        while code == EINTR { code = posix_fallocate(self.descriptor, 0, off_t(byteCount)) }
        guard code == 0 else { throw .system("reserve \(byteCount) bytes for '\(self.path)'", code) }
    }

    func truncate(to byteCount: Int) throws(StorageError) {
        guard ftruncate(self.descriptor, off_t(byteCount)) == 0 else { throw .system("shorten '\(self.path)'") }
    }

    func synchronize() throws(StorageError) {
        // `fdatasync` also syncs the metadata needed to read the data, such as the size.
        guard fdatasync(self.descriptor) == 0 else { throw .system("sync '\(self.path)'", isSync: true) }
    }

    func isInPlace() -> Bool { self.identity != nil && FileIdentity(path: self.path) == self.identity }
}

extension StorageError {
    /// The error for a failed system call. A sync that fails on a full disk counts as `.failed`, because its data is
    /// lost.
    static func system(_ operation: String, _ code: Int32 = errno, isSync: Bool = false) -> StorageError {
        let isFull = !isSync && [ENOSPC, EDQUOT].contains(code)
        return StorageError(isFull ? .full : .failed, operation, String(cString: strerror(code)))
    }
}
