import Glibc
import Synchronization

/// Knows which files of the watched folders a process of this machine has open for writing.
///
/// A lease tells for certain, but only about the node's own files. For those of other users, it follows the kernel's
/// notices, which miss what was opened before the watch began, or on another machine.
final class Writers: Sendable {
    private struct File: Hashable {
        var folder: Int32
        var name: [UInt8]
    }

    private struct Use {
        var opens = 0
        var isWritten = false
    }

    // From <linux/fcntl.h>.
    private static let setSignal: Int32 = 10
    private static let setLease: Int32 = 1_024
    private static let notices =
        IN_OPEN | IN_CREATE | IN_MODIFY | IN_CLOSE_WRITE | IN_CLOSE_NOWRITE | IN_DELETE | IN_MOVED_FROM | IN_MOVED_TO

    /// One for all folders, since a user may have only few.
    private let queue = inotify_init1(O_NONBLOCK | O_CLOEXEC)
    private let uses = Mutex<[File: Use]>([:])

    deinit { close(queue) }

    /// Begins or continues to follow a folder.
    ///
    /// - Returns: its number for `isWriting`.
    func follow(_ path: String) -> Int32 {
        let folder = inotify_add_watch(queue, path, UInt32(Self.notices))
        uses.withLock { update(&$0) }
        return folder
    }

    /// - Parameter descriptor: of the same folder.
    func isWriting(_ name: String, in folder: Int32, descriptor: Int32) -> Bool {
        if let isLeased = Self.leases(name, in: descriptor) {
            if isLeased { return false }
            // Network file systems refuse leases for other reasons, too.
            if Self.leasesNewFile(in: descriptor) { return true }
        }
        return uses.withLock { uses in
            update(&uses)
            return uses[File(folder: folder, name: Array(name.utf8))].map { $0.opens > 0 && $0.isWritten } ?? false
        }
    }

    /// Whether it gets a lease for reading, which no file with a writer does. Nil if it may not ask.
    private static func leases(_ name: String, in folder: Int32) -> Bool? {
        let file = openat(folder, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        // A writer who comes meanwhile sends this signal, which is ignored. The usual one would end the process.
        guard fcntl(file, setSignal, SIGURG) == 0 else { return nil }
        return fcntl(file, setLease, F_RDLCK) == 0 ? true : errno == EAGAIN ? false : nil
    }

    private static func leasesNewFile(in folder: Int32) -> Bool {
        let work = openat(folder, ".work", O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        defer { close(work) }
        let own = ".probe-\(UInt64.random(in: 0 ... .max))"
        close(openat(work, own, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600))
        defer { unlinkat(work, own, 0) }
        return leases(own, in: work) == true
    }

    private func update(_ uses: inout [File: Use]) {
        var buffer = [UInt8](repeating: 0, count: 64 << 10)
        var moved: (cookie: UInt32, use: Use?)?
        while case let count = read(queue, &buffer, buffer.count), count > 0 {
            var offset = 0
            while offset < count {
                let event = buffer.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: offset, as: inotify_event.self) }
                let start = offset + MemoryLayout<inotify_event>.size
                offset = start + Int(event.len)
                let file = File(folder: event.wd, name: Array(buffer[start..<offset].prefix { $0 != 0 }))
                switch Int32(truncatingIfNeeded: event.mask) {
                case IN_Q_OVERFLOW: uses = [:]
                case IN_OPEN: uses[file, default: Use()].opens += 1
                case IN_CREATE: uses[file] = Use(isWritten: true)
                case IN_MODIFY: uses[file]?.isWritten = true
                case IN_CLOSE_NOWRITE where uses[file]?.opens ?? 0 > 1: uses[file]?.opens -= 1
                case IN_MOVED_FROM: moved = (event.cookie, uses.removeValue(forKey: file))
                case IN_MOVED_TO: uses[file] = moved?.cookie == event.cookie ? moved?.use : nil
                default: uses[file] = nil
                }
            }
        }
    }
}
