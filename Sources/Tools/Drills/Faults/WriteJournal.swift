import Glibc
import ProcessKit

/// The shim's journal of a node's database files: every write with the previous content, and every completed sync.
/// Undoing the unsynced writes leaves the files as a power cut might.
enum WriteJournal {
    /// An unsynced write.
    struct Change: Hashable {
        var path: String
        /// The file that was changed; another one may have its name by now.
        var inode: Int64
        var offset: Int64
        /// The previous content.
        var bytes: [UInt8]
        /// The file's previous size.
        var size: Int64
    }

    /// Enables the journal. Call it before the nodes start.
    static func begin(_ path: String) throws { try Files.write([UInt8](), to: path) }

    /// The writes that a power cut would lose now, oldest first. Pure.
    /// - Throws: `DrillFailure` for an invalid journal. A last record that a kill has truncated is ignored, since its
    ///   write was not done.
    static func unsynced(_ journal: [UInt8]) throws -> [Change] {
        var changes: [(place: Int64, change: Change)] = []
        var position = 0
        while position + headerBytes <= journal.count {
            let words = (0..<7).map { word in
                journal.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: position + 8 * word, as: Int64.self) }
            }
            let (kind, pathLength, length) = (words[0], Int(words[1]), Int(words[4]))
            guard kind == written || kind == synced, (0...4_096).contains(pathLength), (0...1 << 40).contains(length)
            else {
                throw DrillFailure("The journal of writes is damaged at byte \(position)")
            }
            let bytesStart = position + headerBytes + pathLength
            let end = kind == written ? bytesStart + length : bytesStart
            guard end <= journal.count else { break }
            let path = String(decoding: journal[(position + headerBytes)..<bytesStart], as: UTF8.self)
            if kind == written {
                let change = Change(
                    path: path,
                    inode: words[2],
                    offset: words[3],
                    bytes: Array(journal[bytesStart..<end]),
                    size: words[5]
                )
                changes.append((Int64(position), change))
            } else {
                // A sync covers what was written before it began.
                changes.removeAll { $0.change.path == path && $0.change.inode == words[2] && $0.place < words[6] }
            }
            position = end
        }
        return changes.map(\.change)
    }

    private static let headerBytes = 7 * MemoryLayout<Int64>.size
    private static let written: Int64 = 1
    private static let synced: Int64 = 2

    /// Undoes the unsynced writes, newest first, and resets the journal. The node must be stopped.
    /// - Returns: the number of undone writes and their bytes.
    static func cutPower(_ path: String) throws -> (changes: Int, bytes: Int) {
        let changes = try self.unsynced(Files.contents(path) ?? [])
        var undone = (changes: 0, bytes: 0)
        for change in changes.reversed() where try self.undo(change) {
            undone.changes += 1
            undone.bytes += change.bytes.count
        }
        try self.begin(path)
        return undone
    }

    private static func undo(_ change: Change) throws -> Bool {
        let descriptor = open(change.path, O_RDWR | O_CLOEXEC)
        guard descriptor >= 0 else {
            if errno == ENOENT { return false }
            throw DrillFailure.system("open '\(change.path)'", errno)
        }
        defer { close(descriptor) }
        var facts = stat()
        guard fstat(descriptor, &facts) == 0, Int64(facts.st_ino) == change.inode else { return false }
        let count = change.bytes.withUnsafeBytes { pwrite(descriptor, $0.baseAddress, $0.count, off_t(change.offset)) }
        guard count == change.bytes.count, ftruncate(descriptor, off_t(change.size)) == 0 else {
            throw DrillFailure.system("undo a write to '\(change.path)'", errno)
        }
        return true
    }
}
