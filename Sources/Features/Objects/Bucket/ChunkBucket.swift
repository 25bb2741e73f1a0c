import Basics
import FileStores
import Node
import Objects

/// The files under `--object-store` (`docs/internals/objects.md`).
struct ChunkBucket: Sendable {
    private static let idFile = "store-id"
    private static let chunkFolder = "chunks"
    private static let ledgerFolder = "clusters"

    let location: String
    private let files: any FileStore

    /// Sends no request yet.
    init(at location: String) throws {
        guard location.hasPrefix("s3://") else {
            throw StoreFailure("The location must be s3://BUCKET/PREFIX, not '\(location)'")
        }
        (self.location, files) = (location, try fileStore(at: location, for: .objects))
    }

    static func randomID() -> String { Digest.hexadecimal((0..<16).map { _ in .random(in: 0...255) }) }

    /// Runs the other methods, which block. A cancelled task does not wait for a store that hangs.
    func perform<Value: Sendable>(_ work: @escaping @Sendable (Self) throws -> Value) async throws -> Value {
        try Task.checkCancellation()
        let (results, sender) = AsyncStream.makeStream(of: Result<Value, BlobFailure>.self)
        Task.detached {
            do { sender.yield(.success(try await offload { try work(self) })) } catch {
                sender.yield(.failure(BlobFailure(error)))
            }
        }
        for await result in results { return try result.get() }
        throw CancellationError()
    }

    // MARK: Identity

    /// Nil until something has been stored here.
    func id() throws -> String? {
        try files.read(Self.idFile).map { String(decoding: $0.filter { $0 > 0x20 }.prefix(64), as: UTF8.self) }
    }

    /// Makes the store ready for a cluster's chunks, and returns its id.
    func open(for cluster: String, now: WallTime) throws -> String {
        if try id() == nil { _ = try files.create(Self.idFile, Array(Self.randomID().utf8)) }
        guard let id = try id() else { throw StoreFailure("'\(location)' does not show a file that it has accepted") }
        if try !clusters().contains(cluster) { try save(ChunkLedger(sweptAt: now), of: cluster) }
        return id
    }

    // MARK: Chunks

    func write(_ bytes: ChunkBuffer, place: String) throws -> ChunkName {
        let name = bytes.name
        let file = ChunkAddress(name, place: place).file ?? ""
        try files.replace("\(Self.chunkFolder)/\(file)", bytes.withBytes { [UInt8]($0) })
        return name
    }

    /// Nil unless the bucket has the right bytes.
    func read(_ chunk: ChunkAddress) throws -> ChunkBuffer? {
        // The damage may have happened on the way.
        for _ in 0..<2 {
            guard let file = chunk.file, let bytes = try files.read("\(Self.chunkFolder)/\(file)") else { return nil }
            guard bytes.count <= ObjectLimits.chunkBytes, ChunkName(of: bytes) == chunk.name else { continue }
            let buffer = ChunkBufferPool.buffer(for: bytes.count)
            bytes.withUnsafeBytes(buffer.append)
            return buffer
        }
        return nil
    }

    /// Leaves out files that no node has written.
    func forEachChunk(_ body: (ChunkAddress) -> Void) throws {
        try files.list(Self.chunkFolder) { page in page.compactMap(ChunkAddress.init(file:)).forEach(body) }
    }

    func remove(chunk file: String) throws { try files.remove("\(Self.chunkFolder)/\(file)") }

    // MARK: Ledgers

    func clusters() throws -> [String] { try files.list(Self.ledgerFolder) }

    /// One that is missing or unreadable has released nothing.
    func ledger(of cluster: String) throws -> ChunkLedger {
        let bytes = try files.read("\(Self.ledgerFolder)/\(cluster)")
        return bytes.flatMap(ChunkLedger.init(decoding:)) ?? ChunkLedger(sweptAt: WallTime(0))
    }

    func save(_ ledger: ChunkLedger, of cluster: String) throws {
        try files.replace("\(Self.ledgerFolder)/\(cluster)", ledger.encoded)
    }

    func forget(_ cluster: String) throws { try files.remove("\(Self.ledgerFolder)/\(cluster)") }
}
