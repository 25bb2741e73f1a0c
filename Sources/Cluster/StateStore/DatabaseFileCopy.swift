import Dispatch
import Glibc
import SQLite
import StateMachine
import Synchronization
import System

/// Copies the file of a live database byte by byte, which is faster than SQLite's backup API.
struct DatabaseFileCopy {
    private let database: FrozenDatabase
    private let source: StoredFile

    /// A connection that sees what the copy will contain.
    var connection: Database { database.connection }

    /// - Returns: nil if readers prevent a full checkpoint, or a writer blocks for seconds.
    /// - Throws: `SQLiteError`.
    init?(path: String) throws {
        do {
            guard let database = try FrozenDatabase(path: path, wait: { usleep(50_000) }) else { return nil }
            // Open it through SQLite: closing any other descriptor of the file would drop all of the process's locks on
            // it.
            guard let source = try StoredFile(database: path, vfs: nil) else { return nil }
            self.database = database
            self.source = source
        } catch let error as SQLiteError where error.isBusy {
            return nil
        }
    }

    /// How large the copy will be.
    func byteCount() throws -> UInt64 { UInt64(try source.byteCount()) }

    /// Writes the copy sequentially, so that it can be read while it grows.
    ///
    /// - Returns: the copy's manifest entry. Nil, and no file, if a page is damaged; the backup API then names the
    ///   page.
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
            guard FrozenDatabase.isSound(piece, at: UInt64(offset), pageBytes: pageBytes) else {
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

    /// Links to another file instead of copying, if that has the same bytes.
    ///
    /// - Returns: the link's manifest entry; nil if there is still a copy to make.
    func link(_ other: String, as target: String, _ name: String, _ pace: SnapshotMaker.Pace) throws -> SnapshotFile? {
        let size = try byteCount()
        guard (try? Folder.size(of: other)) == size else { return nil }
        struct Difference: Error {}
        var (sum, offset) = (SnapshotFileHasher(), 0)
        let memory = UnsafeMutableRawBufferPointer.allocate(byteCount: Self.pieceBytes, alignment: 16)
        defer { memory.deallocate() }
        do {
            try Folder.read(other, pieceBytes: Self.pieceBytes) { piece in
                let own = UnsafeMutableRawBufferPointer(rebasing: memory[..<piece.count])
                try source.read(into: own, at: Int64(offset))
                guard let left = own.baseAddress, let right = piece.baseAddress, memcmp(left, right, piece.count) == 0
                else { throw Difference() }
                sum.add(piece)
                offset += piece.count
                try pace(piece.count)
            }
        } catch  where error is Difference || error is FolderError {
            return nil
        }
        guard offset == size, Folder.link(other, as: target) else { return nil }
        try database.release()
        return sum.file(name)
    }

    /// A multiple of every page size, and below SQLite's limit of 128 KiB less one byte for a read.
    private static let pieceBytes = 64 << 10
}

/// A new file that is written sequentially.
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
        do { try FileCalls.write(piece, to: descriptor) } catch {
            throw FolderError(operation: "write", path: path, number: error.number)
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
                "The state's rows have the digest \(found) instead of \(scan.expected)"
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
    /// Reads a small number of rows, then lets `rest` pause.
    func advance(resting rest: SnapshotMaker.Rest) throws -> StateDigest? {
        let start = ContinuousClock.now
        let found = try advance(rows: 2_000)
        if found == nil { rest(start.duration(to: .now)) }
        return found
    }
}

/// Tells another thread to cancel its work.
private final class SharedFlag: Sendable {
    private let value = Atomic(false)

    var isSet: Bool { value.load(ordering: .relaxed) }

    func set() { value.store(true, ordering: .relaxed) }
}
