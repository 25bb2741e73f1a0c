import Basics
import Gateway
import Node
import Objects
import StateMachine
import Synchronization
import System

/// This node's use of `--object-store`. A node without the option has one too, to say what it cannot do.
final class ObjectStore: Sendable {
    let exchange: ChunkExchange
    let bucket: ChunkBucket?
    /// For how long chunks stay in the bucket at least, once no object needs them.
    let keep: Duration
    /// The bucket's id, once this cluster has a ledger there.
    private let openedID = Mutex<String?>(nil)

    init(_ exchange: ChunkExchange, bucket: ChunkBucket?, keep: Duration) {
        (self.exchange, self.bucket, self.keep) = (exchange, bucket, keep)
    }

    var base: NodeContext { exchange.base }

    /// The name of this cluster's ledger. A restore changes the id and a takeover the epoch, because the former cluster
    /// may still be running.
    var cluster: String { "\(base.folder.identity.clusterID)-\(base.link?.epoch ?? 0)" }

    func requireBucket() throws -> ChunkBucket {
        if let bucket { return bucket }
        throw BlobFailure.unavailable("Node \(base.node) has no --object-store. Give all nodes the same one")
    }

    /// - Throws: while this node is held, and must not write to the bucket.
    func checkWritable() async throws {
        if let reason = await base.hold.obstacle() { throw BlobFailure.unavailable(reason) }
    }

    /// A site that has taken over keeps its ledger under this cluster's id, with a later epoch.
    func lookForTakeover() async throws {
        guard let bucket, let own = base.link?.epoch else { return }
        let prefix = "\(base.folder.identity.clusterID)-"
        let names = try await bucket.perform { try $0.clusters() }.filter { $0.hasPrefix(prefix) }
        guard let epoch = names.compactMap({ Int64($0.dropFirst(prefix.count)) }).max(), epoch > own else { return }
        base.hold.noteTakeover(epoch: epoch, source: "the object store")
    }

    /// Nil if the cluster has never used a store.
    func record(_ consistency: ReadConsistency) async throws -> ObjectStoreRecord? {
        let row = try await base.queries.row(.objectStore, key: ObjectStoreRecord.blank.id, consistency: consistency)
        guard let row, case .text(let id) = row.values[1], case .text(let location) = row.values[2] else { return nil }
        return ObjectStoreRecord(storeID: id, location: location)
    }

    /// Of the blobs of existing objects.
    static func filter(isInBucket: Bool) -> SearchFilter {
        .all([
            .compare(field: View.blob.position("place"), .exists, values: [.integer(isInBucket ? 1 : 0)]),
            .compare(field: View.blob.position("expiresAt"), .exists, values: [.integer(0)]),
        ])
    }

    func count(isInBucket: Bool, _ consistency: ReadConsistency) async throws -> SearchPage {
        let request = SearchRequest(view: .blob, filter: Self.filter(isInBucket: isInBucket), limit: 1)
        return try await base.queries.search(request, consistency: consistency)
    }

    /// - Throws: why this node cannot reach the objects that are in the store, or cannot add any.
    func check() async throws {
        let id = try await bucket?.perform { try $0.id() }
        openedID.withLock { if $0 != id { $0 = nil } }
        // A cluster that cannot be queried has its own alarms.
        guard let record = try? await record(.stale), record.storeID != id,
            let page = try? await count(isInBucket: true, .stale), !page.rows.isEmpty
        else { return }
        throw BlobFailure.unavailable(record.mismatch(with: try requireBucket().location))
    }

    /// The command that opens an upload to the bucket.
    func beginning() async throws -> BeginUpload {
        try await checkWritable()
        let (bucket, cluster, now) = (try requireBucket(), cluster, base.clock.agreedDate)
        let id =
            if let known = openedID.withLock({ $0 }) { known } else {
                try await bucket.perform { try $0.open(for: cluster, now: now) }
            }
        openedID.withLock { $0 = id }
        return BeginUpload(to: ObjectStoreRecord(storeID: id, location: bucket.location), place: ChunkBucket.randomID())
    }

    func read(_ chunk: ChunkAddress) async throws -> ChunkBuffer {
        let bucket = try requireBucket()
        if let bytes = try await bucket.perform({ try $0.read(chunk) }) { return bytes }
        // A wrong bucket is no loss of data.
        try await check()
        let file = "\(bucket.location)/chunks/\(chunk.file ?? "")"
        exchange.store.count { $0.damagesFound += 1 }
        base.logger.error("a chunk of an object is missing or damaged", metadata: ["path": "\(file)"])
        throw BlobFailure.lost("'\(file)' is missing or damaged")
    }
}
