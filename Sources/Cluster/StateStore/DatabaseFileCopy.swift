import Dispatch
import Glibc
import SQLite
import StateMachine
import Synchronization

/// Copies the file of a database that is in use, byte by byte: faster than SQLite's own way, which handles each page.
struct DatabaseFileCopy {
    private let database: StillDatabase
    private let source: StoredFile

    /// Reads what the copy will hold.
    var connection: Database { database.connection }

    /// - Returns: nil if others keep the file from holding everything, or write for seconds.
    /// - Throws: `SQLiteError`.
    init?(path: String) throws {
        do {
            guard let database = try StillDatabase(path: path, wait: { usleep(50_000) }) else { return nil }
            // Not by a call of our own: who closes a file gives up all locks that the process has on it.
            guard let source = try StoredFile(database: path, vfs: nil) else { return nil }
            self.database = database
            self.source = source
        } catch let error as SQLiteError where error.isBusy {
            return nil
        }
    }

    /// How large the copy will be.
    func byteCount() throws -> UInt64 { UInt64(try source.byteCount()) }

    /// Writes the copy from its beginning to its end, so that it can be read while it grows.
    ///
    /// - Returns: the copy under its name in a snapshot; nil, and no file, if a page is damaged: SQLite's way says
    ///   which.
    /// - Throws: `FolderError`, `SQLiteError`, what `pace` throws.
    func copy(to target: String, _ name: String, _ pace: SnapshotMaker.Pace) throws -> SnapshotFile? {
        let pageBytes = try database.pageBytes()
        let size = Int(try byteCount())
        var sum = SnapshotFileHasher()
        let output = try NewFile(path: target)
        let memory = UnsafeMutableRawBufferPointer.allocate(byteCount: Self.pieceBytes, alignment: 16)
        defer { memory.deallocate() }
        for offset in stride(from: 0, to: size, by: Self.pieceBytes) {
            let filled = UnsafeMutableRawBufferPointer(rebasing: memory[..<min(Self.pieceBytes, size - offset)])
            try source.read(into: filled, at: Int64(offset))
            let piece = UnsafeRawBufferPointer(filled)
            guard StillDatabase.isSound(piece, at: UInt64(offset), pageBytes: pageBytes) else {
                try Folder.remove(target)
                return nil
            }
            sum.add(piece)
            try output.append(piece)
            try pace(piece.count)
        }
        try database.release()
        return sum.file(name)
    }

    /// SQLite reads no more than 128 KiB less one byte at a time; whole pages of every size.
    private static let pieceBytes = 64 << 10
}

/// A file that is being written from its beginning.
final class NewFile {
    private let path: String
    private let descriptor: Int32

    init(path: String) throws {
        self.path = path
        descriptor = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o640)
        guard descriptor >= 0 else { throw FolderError(operation: "make", path: path, number: errno) }
    }

    deinit { close(descriptor) }

    func append(_ piece: UnsafeRawBufferPointer) throws {
        var rest = piece
        while !rest.isEmpty {
            let count = write(descriptor, rest.baseAddress, rest.count)
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { throw FolderError(operation: "write", path: path, number: errno) }
            rest = UnsafeRawBufferPointer(rebasing: rest[count...])
        }
    }
}

/// Compares the rows of a state with its digest, on a thread of its own: a state that is wrong must not spread.
final class RowCheck {
    private let work: StateSaving
    private let isUnwanted: SharedFlag

    init(_ state: StateFile, rest: @escaping SnapshotMaker.Rest) {
        let isUnwanted = SharedFlag()
        self.isUnwanted = isUnwanted
        work = StateSaving {
            let scan = try DigestScan(state.openReader(cacheBytes: 1 << 20), schema: state.schema)
            var found: StateDigest?
            while found == nil {
                if isUnwanted.isSet { return }
                found = try scan.advance(resting: rest)
            }
            guard let found, found != scan.expected else { return }
            throw StateStoreError(
                .otherRows,
                "Expected rows with digest \(scan.expected) in the state, but got \(found)"
            )
        }
    }

    deinit {
        isUnwanted.set()
        work.abandon()
    }

    func start() { DispatchQueue.global().async { [work] in work.run() } }

    /// - Throws: `StateStoreError` (`otherRows`), `SQLiteError`.
    func finish() throws { try work.finish() }
}

extension DigestScan {
    /// Reads some rows more, few enough for others not to notice, and then lets `rest` wait.
    func advance(resting rest: SnapshotMaker.Rest) throws -> StateDigest? {
        let start = ContinuousClock.now
        let found = try advance(rows: 2_000)
        if found == nil { rest(start.duration(to: .now)) }
        return found
    }
}

/// Says to another thread that its work is not wanted any more.
private final class SharedFlag: Sendable {
    private let value = Atomic(false)

    var isSet: Bool { value.load(ordering: .relaxed) }

    func set() { value.store(true, ordering: .relaxed) }
}
