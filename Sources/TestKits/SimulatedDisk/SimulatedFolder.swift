import Synchronization
package import System

/// A folder on a simulated disk, for stores that manage their own files. Their operations are subject to the same
/// faults and interruptions as SQLite's.
package final class SimulatedFolder: StorageFolder {
    package let path: String
    private let disk: SimulatedDisk

    /// The disk knows no folders: the path is a part of the names of the files in it.
    package init(_ path: String, on disk: SimulatedDisk) {
        self.path = path
        self.disk = disk
    }

    private func path(of name: String) -> String { "\(self.path)/\(name)" }

    package func names() throws(StorageError) -> [String] {
        let prefix = self.path(of: "")
        return try self.disk.perform(.read, "list '\(self.path)'") { state in
            state.image.paths.filter { $0.hasPrefix(prefix) && !$0.dropFirst(prefix.count).contains("/") }
                .map { String($0.dropFirst(prefix.count)) }
        }
    }

    package func open(_ name: String) throws(StorageError) -> (any StorageFile)? {
        let path = self.path(of: name)
        let isThere = try self.disk.perform(.read, "open '\(path)'") { $0.image.contents(of: path) != nil }
        return isThere ? OpenFile(path, self.disk) : nil
    }

    package func create(_ name: String) throws(StorageError) -> any StorageFile {
        let path = self.path(of: name)
        try self.disk.perform(.list, "make '\(path)'") { state in
            state.perform(.create(path))
            state.perform(.truncate(path, size: 0))
        }
        return OpenFile(path, self.disk)
    }

    package func rename(_ name: String, to newName: String) throws(StorageError) {
        let (path, newPath) = (self.path(of: name), self.path(of: newName))
        try self.disk.perform(.list, "rename '\(path)' to '\(newName)'") { $0.perform(.rename(path, to: newPath)) }
    }

    package func remove(_ name: String) throws(StorageError) {
        let path = self.path(of: name)
        try self.disk.perform(.list, "remove '\(path)'") { $0.perform(.delete(path, isDurable: false)) }
    }

    package func synchronize() throws(StorageError) {
        self.disk.callHook(.sync)
        try self.disk.perform(.sync, "sync '\(self.path)'") { state in
            if !state.ignoresSyncs { state.perform(.sync(self.path, withFolder: true)) }
        }
    }

    package func hold(_ name: String) throws(StorageError) -> any Sendable & AnyObject {
        let path = self.path(of: name)
        let isFree = self.disk.state.withLock { $0.held.insert(path).inserted }
        guard isFree else { throw StorageError(.held, "lock '\(path)'", "somebody else has it") }
        return Hold(path, self.disk)
    }

    private final class Hold: Sendable {
        private let path: String
        private let disk: SimulatedDisk

        init(_ path: String, _ disk: SimulatedDisk) {
            self.path = path
            self.disk = disk
        }

        deinit { self.disk.state.withLock { _ = $0.held.remove(self.path) } }
    }
}

private final class OpenFile: StorageFile {
    private let path: String
    private let disk: SimulatedDisk

    init(_ path: String, _ disk: SimulatedDisk) {
        self.path = path
        self.disk = disk
    }

    func byteCount() throws(StorageError) -> Int { self.disk.state.withLock { $0.image.size(of: self.path) } }

    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int) throws(StorageError) -> Int {
        let bytes = try self.disk.perform(.read, "read '\(self.path)'") { $0.image.contents(of: self.path) ?? [] }
        let count = max(0, min(buffer.count, bytes.count - offset))
        guard count > 0 else { return 0 }
        bytes.withUnsafeBytes { buffer.copyMemory(from: UnsafeRawBufferPointer(rebasing: $0[offset..<offset + count])) }
        return count
    }

    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(StorageError) {
        self.disk.callHook(.write)
        let bytes = [UInt8](bytes)
        try self.disk.perform(.write, "write '\(self.path)'", self.path, end: offset + bytes.count) { state in
            state.perform(.write(self.path, offset: offset, bytes))
        }
    }

    func reserve(_ byteCount: Int) throws(StorageError) {
        try self.disk.perform(.write, "reserve bytes for '\(self.path)'", self.path, end: byteCount) { state in
            state.perform(.extend(self.path, size: byteCount))
        }
    }

    func truncate(to byteCount: Int) throws(StorageError) {
        try self.disk.perform(.truncate, "shorten '\(self.path)'") { $0.perform(.truncate(self.path, size: byteCount)) }
    }

    func synchronize() throws(StorageError) {
        self.disk.callHook(.sync)
        try self.disk.perform(.sync, "sync '\(self.path)'", self.path) { state in
            if !state.ignoresSyncs { state.perform(.sync(self.path, withFolder: false)) }
        }
    }

    func isInPlace() -> Bool { self.disk.state.withLock { $0.image.contents(of: self.path) != nil } }
}

extension SimulatedDisk {
    /// Performs an operation unless a fault or an interruption comes first. `path` is the affected file: a failed sync
    /// gives up on it, and a write or reservation needs space for it up to `end`.
    fileprivate func perform<Value: Sendable>(
        _ kind: OperationKind,
        _ operation: String,
        _ path: String? = nil,
        end: Int = 0,
        _ body: (inout State) -> Value
    ) throws(StorageError) -> Value {
        let outcome: Result<Value, StorageError> = self.state.withLock { state in
            switch state.begin(kind) {
            case .ioError:
                if kind == .sync, let path, !state.isOff { state.perform(.giveUp(path, state.lossOfFailedSyncs)) }
                return .failure(StorageError(.failed, operation, "the device failed"))
            case .full: return .failure(StorageError(.full, operation, "the disk is full"))
            case nil: break
            }
            if let path, !state.hasSpace(for: path, end: end) {
                return .failure(StorageError(.full, operation, "the disk is full"))
            }
            return .success(body(&state))
        }
        return try outcome.get()
    }
}
