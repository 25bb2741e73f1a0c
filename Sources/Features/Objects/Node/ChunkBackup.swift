import Basics
import Dispatch
import Gateway
import Node
import Objects
import Records
import StateMachine
import StateStore
import Synchronization
import System

/// The chunks of objects, as a part of backups.
struct ChunkContent: BackupContent {
    let folderName = ChunkFolder.name

    func copier(into backup: BackupFiles, pace: BackupThrottle, services: Services) -> (any BackupCopier)? {
        services[ChunkExchange.self].map { ChunkBackup($0, into: backup, pace: pace) }
    }

    func restore(
        for states: [GroupID: SQLiteState],
        from source: RestoreSource,
        into data: String,
        progress: Restore.Progress
    ) throws -> [MissingItem] {
        guard let state = states[ObjectUpkeep.home] else { return [] }
        let restore =
            switch source {
            case .backup(let files): ChunkRestore(backup: files)
            case .survivors(let services): ChunkRestore(from: services.required(ChunkExchange.self))
            }
        let lost = try restore.copy(for: state, into: data, progress: progress)
        // A takeover must not wait for a store that may be at the lost site.
        if case .survivors = source { return lost }
        return lost + (try BucketAudit(state: state).lostObjects(progress: progress)).map { MissingItem($0) }
    }
}

/// Copies the chunks of objects into a backup.
struct ChunkBackup: BackupCopier {
    private let exchange: ChunkExchange
    private let target: BackupFiles
    private let pace: BackupThrottle
    /// Blobs get their keys in the order of their commits.
    private var copiedThrough = Key(0)
    private var listed: [BlobRecord] = []
    private var done: Set<ChunkName> = []
    /// Chunks that only a lost site has. They are copied if they arrive while the log is archived.
    private var leftBehind: Set<ChunkName> = []
    private(set) var byteCount: Int64 = 0
    private(set) var omitted: [String] = []

    init(_ exchange: ChunkExchange, into target: BackupFiles, pace: BackupThrottle) {
        self.exchange = exchange
        self.target = target
        self.pace = pace
    }

    func hold(_ isHeld: Bool) { exchange.store.pins.withLock { $0.holdAll(isHeld) } }

    /// The blobs that are not copied yet, whether or not their objects are still there: a restore may go back to when
    /// they were.
    mutating func list() async throws {
        var blobs: [BlobRecord] = []
        try await exchange.forEachRow(of: .blob, after: copiedThrough) { blobs.append(BlobRecord($0)) }
        listed = blobs
    }

    mutating func copy() async throws {
        let arrived = try await offload { [leftBehind, exchange] in leftBehind.filter(exchange.store.folder.has) }
        for chunk in arrived {
            try await copy(chunk)
            leftBehind.remove(chunk)
        }
        for blob in listed {
            var isWhole = true
            for chunk in blob.localChunks where !done.contains(chunk) {
                try Task.checkCancellation()
                do {
                    try await copy(chunk)
                } catch let failure as BlobFailure {
                    if try await passOver(chunk, of: blob, after: failure) { isWhole = false }
                }
            }
            if !isWhole {
                let name = await exchange.name(of: blob.key)
                omitted.append(name)
                exchange.base.logger.warning(
                    "the backup lacks an object whose content is only at the site that was taken over from",
                    metadata: ["object": "\(name)"]
                )
            }
            copiedThrough = blob.key
        }
    }

    private mutating func copy(_ chunk: ChunkName) async throws {
        let (exchange, target, pace) = (exchange, target, pace)
        let isShared = try await offload {
            try target.share(chunk.inBackup) { bytes in
                try pace.copied(bytes.count)
                return ChunkName(of: bytes) == chunk
            }
        }
        if isShared {
            byteCount += try await offload { exchange.store.folder.size(of: chunk) }
        } else {
            let bytes = try await exchange.read(chunk)
            try await offload {
                try target.writeShared(bytes.withBytes { [UInt8]($0) }, as: chunk.inBackup)
                try pace.copied(bytes.count)
            }
            byteCount += Int64(bytes.count)
        }
        done.insert(chunk)
    }

    /// Throws unless the backup may do without a chunk. After a takeover it may: the site that has the chunk can be
    /// gone for long, and all newer work needs backups meanwhile.
    ///
    /// - Returns: false if its object was deleted, which is how operators let backups continue after a loss.
    private mutating func passOver(_ chunk: ChunkName, of blob: BlobRecord, after failure: BlobFailure) async throws
        -> Bool
    {
        var isLeftBehind = false
        if exchange.base.link?.epoch ?? 0 > 0 { isLeftBehind = try await exchange.places(of: [chunk]).isEmpty }
        if isLeftBehind, leftBehind.insert(chunk).inserted {
            try await offload { [target] in
                guard try !target.share(chunk.absenceInBackup, isSound: { _ in true }) else { return }
                try target.writeShared(Array("absent\n".utf8), as: chunk.absenceInBackup)
            }
        }
        let exists = try await exchange.base.queries.row(.object, key: blob.key, consistency: .linearizable) != nil
        if isLeftBehind { return exists }
        guard case .lost(let reason) = failure else { throw failure }
        guard exists else { return false }
        throw NodeFailure("\(reason); put the object \(await exchange.name(of: blob.key)) again, or delete it")
    }
}

extension ChunkName {
    /// Laid out like a `ChunkFolder`.
    fileprivate var inBackup: String { "\(ChunkFolder.name)/\(description.prefix(2))/\(self)" }
    /// Says that the backup was taken without the chunk.
    fileprivate var absenceInBackup: String { "\(inBackup).absent" }
}

/// Brings the chunks that a restored state names into its data folder. Blocks.
struct ChunkRestore {
    /// Returns the verified bytes of a chunk, or nil.
    let source: (ChunkName) throws -> ChunkBuffer?
    /// Whether the source is known to lack a chunk.
    private var isAbsent: (ChunkName) throws -> Bool = { _ in false }

    init(backup: BackupFiles) {
        isAbsent = { try backup.readShared($0.absenceInBackup) != nil }
        source = { chunk in
            guard let bytes = try backup.readShared(chunk.inBackup), ChunkName(of: bytes) == chunk else { return nil }
            let buffer = ChunkBufferPool.buffer(for: bytes.count)
            bytes.withUnsafeBytes(buffer.append)
            return buffer
        }
    }

    /// For a recovery: from whichever survivor has them.
    init(from exchange: ChunkExchange) {
        source = { chunk in
            let found = Mutex<ChunkBuffer?>(nil)
            let done = DispatchSemaphore(value: 0)
            Task {
                let bytes = try? await exchange.read(chunk)
                found.withLock { $0 = bytes }
                done.signal()
            }
            done.wait()
            return found.withLock { $0 }
        }
    }

    /// - Returns: the objects of which something is missing or damaged.
    func copy(for state: SQLiteState, into data: String, progress: Restore.Progress) throws -> [MissingItem] {
        let target = ChunkFolder(in: data)
        var (lost, last, count) = ([MissingItem](), Key?.none, 0)
        while case let blobs = try state.rows(BlobRecord.self).scan(after: last, limit: 64), !blobs.isEmpty {
            for blob in blobs where blob.expiresAt == nil {
                var lacking: [ChunkName] = []
                for chunk in blob.localChunks where !target.has(chunk) {
                    count += 1
                    if count % 256 == 1 { progress("copying and checking the content of objects, chunk \(count)") }
                    guard let bytes = try source(chunk) else {
                        lacking.append(chunk)
                        continue
                    }
                    try target.write(bytes, as: chunk)
                    try target.settle(chunk)
                }
                guard !lacking.isEmpty, let row = try state.rows(ObjectRecord.self).get(blob.key) else { continue }
                let name = "\(row.name.quoted), version \(row.version), of tenant '\(row.name.tenantID)'"
                lost.append(MissingItem(name, isExpected: try lacking.allSatisfy(isAbsent)))
            }
            last = blobs.last?.key
        }
        return lost
    }
}
