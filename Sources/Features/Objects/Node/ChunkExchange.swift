import Basics
import ClusterTransport
import Gateway
import Node
import Objects
import RaftCore
import ReplicaCore
import StateMachine
import Synchronization

/// Moves chunks between this node and the others, and reads which ones there should be.
struct ChunkExchange: Sendable {
    /// Stands in the place of a snapshot's name on the bulk stream.
    static let bulkName = "chunks"
    /// A node with a larger backlog of uploads leaves their chunks to its `ChunkReconciler`.
    private static let backlogLimit = 128
    private static let namesAtOnce = 4_096
    /// This many of the largest blobs fit into one response between nodes.
    private static let blobsAtOnce = 64

    let base: NodeContext
    let store: ChunkStore

    var connected: Set<NodeID> { base.link?.reach.connected.subtracting([base.node]) ?? [] }

    var holders: ChunkHolders {
        guard base.link != nil else { return ChunkHolders(voters: [base.node]) }
        let members = base.groups[ObjectUpkeep.home]?.topology.members ?? ClusterConfiguration()
        return ChunkHolders(voters: members.voters, outgoing: members.votersOutgoing, learners: members.learners)
    }

    // MARK: The state

    /// Goes through the rows of a view by their keys.
    func forEachRow(
        of view: View,
        after key: Key = Key(0),
        where condition: SearchFilter? = nil,
        _ body: (ViewRow) async throws -> Void
    ) async throws {
        try await base.queries.forEachPage(
            of: view,
            after: key,
            where: condition,
            size: Self.blobsAtOnce,
            consistency: .linearizable
        ) {
            for row in $0 { try await body(row) }
        }
    }

    func survey() async throws -> ChunkSurvey {
        var survey = ChunkSurvey()
        try await forEachRow(of: .blob) { survey.add(BlobRecord($0)) }
        return survey
    }

    /// The object that has a blob, for messages.
    func name(of blob: Key) async -> String {
        let view = View.object
        let row = try? await base.queries.row(view, key: blob, consistency: .stale)
        let texts = ["collection", "name", "tenantId"].map { field -> String in
            if case .text(let text)? = row?.values[view.position(field)] { text } else { "?" }
        }
        return "'\(texts[0])/\(texts[1])' of tenant '\(texts[2])' (key \(blob))"
    }

    // MARK: Requests to other nodes

    @discardableResult
    func ask(_ request: ChunkRequest, of node: NodeID, timeout: Duration = .seconds(30)) async throws -> [ChunkName] {
        guard node != base.node, let link = base.link else { return try await carryOut(request, for: base.node) }
        return try await link.ask(request, of: node, timeout: timeout).get()
    }

    /// Those that any of the nodes lacks.
    func lacking(_ chunks: [ChunkName], on nodes: [NodeID]) async throws -> Set<ChunkName> {
        var found: Set<ChunkName> = []
        for start in stride(from: 0, to: chunks.count, by: Self.namesAtOnce) {
            let part = Array(chunks[start...].prefix(Self.namesAtOnce))
            for node in nodes { found.formUnion(try await ask(.lacking(part), of: node)) }
        }
        return found
    }

    /// This node's copy, or else another's.
    func read(_ chunk: ChunkName) async throws -> ChunkBuffer {
        if let bytes = try await store.perform({ try store.read(chunk, isQuick: true) }) { return bytes }
        let bytes = try await fetch(chunk)
        // The reader need not wait for the repair, nor fail with it.
        if holders.all.contains(base.node) { store.wantRound() }
        return bytes
    }

    /// Fetches an intact copy from this node's data from before a takeover, or from another node.
    func fetch(_ chunk: ChunkName) async throws -> ChunkBuffer {
        if case .sound(let bytes)? = try? await store.perform({ try store.earlierFolder(with: chunk)?.read(chunk) }) {
            return bytes
        }
        let (holders, connected) = (holders, connected)
        var unsure = holders.all.filter { $0 != base.node && !connected.contains($0) }.map { "node \($0) is away" }
        for node in holders.sources(of: chunk, among: connected) {
            do {
                if let bytes = try await download(chunk, from: node) { return bytes }
            } catch {
                unsure.append("node \(node): \(error)")
            }
        }
        guard unsure.isEmpty, !holders.all.isEmpty else {
            throw BlobFailure.unavailable("Chunk \(chunk) is not available: \(unsure.joined(separator: "; "))")
        }
        throw BlobFailure.lost("No node has an intact copy of chunk \(chunk)")
    }

    /// - Returns: nil if the node has no intact copy.
    private func download(_ chunk: ChunkName, from node: NodeID) async throws -> ChunkBuffer? {
        var attempt = 0
        while true {
            do {
                let bytes = try await store.downloads.take { try await transfer(chunk, from: node) }
                return try await store.perform { bytes?.name == chunk ? bytes : nil }
            } catch let error as TransportError where error.code == .transfer && attempt < 8 {
                // The stream does not distinguish a busy node from one that has no such file.
                guard try await ask(.lacking([chunk]), of: node, timeout: .seconds(5)).isEmpty else { return nil }
                try await Task.sleep(for: .milliseconds(10 << attempt))
                attempt += 1
            }
        }
    }

    private func transfer(_ chunk: ChunkName, from node: NodeID) async throws -> ChunkBuffer? {
        guard let transport = base.link?.files else { throw TransportError(.notSent, "the node is starting") }
        let received = Mutex<ChunkBuffer?>(nil)
        do {
            _ = try await transport.fetch(file: chunk.description, of: Self.bulkName, from: node, offset: 0) { piece in
                guard piece.fileSize <= ObjectLimits.chunkBytes else { throw TransportError(.invalid, "too large") }
                // The transport ensures that the pieces do not exceed the announced size.
                received.withLock { bytes in
                    if bytes == nil { bytes = ChunkBufferPool.buffer(for: Int(piece.fileSize)) }
                    piece.bytes.withUnsafeBytes { bytes?.append($0) }
                }
            }
        } catch {
            // A file that is too large counts as a damaged copy.
            if error.code != .invalid { throw error }
        }
        return received.withLock { $0 }
    }

    // MARK: Serving other nodes

    /// Blocks.
    func serve(_ request: BulkRequest) -> BulkAnswer {
        guard let chunk = ChunkName(request.file) else { return .refused("Expected the name of a chunk") }
        let folder = store.folder.has(chunk) ? nil : store.earlierFolder(with: chunk)
        return .file(path: (folder ?? store.folder).file(of: chunk))
    }

    var peerHandler: PeerHandler {
        PeerHandler(ChunkRequest.self) { request, peer in
            do { return .success(try await carryOut(request, for: peer)) } catch { return .failure(BlobFailure(error)) }
        }
    }

    private func carryOut(_ request: ChunkRequest, for peer: NodeID) async throws -> [ChunkName] {
        switch request {
        case .hold(let chunk, let upload): try await hold(chunk, for: upload, from: peer)
        case .lacking(let chunks):
            let damaged = store.damaged
            return try await offload { chunks.filter { damaged.contains($0) || !store.folder.has($0) } }
        case .round: store.wantRound()
        case .handOver: try await checkHandedOver()
        }
        return []
    }

    private func hold(_ chunk: ChunkName, for upload: Key, from peer: NodeID) async throws {
        store.lag.expect(chunk)
        guard store.arrivals.waitingCount < Self.backlogLimit else {
            throw BlobFailure.unavailable("it is too far behind with other chunks")
        }
        let isThere = try await store.perform {
            store.pins.withLock { $0.pin(chunk, for: upload) }
            return try store.confirm(chunk)
        }
        if isThere { return }
        // Until it is written, so that chunks do not pile up in memory before a slow disk.
        try await store.arrivals.take {
            try await offload { try store.checkSpace(for: 1) }
            guard let bytes = try await download(chunk, from: peer) else {
                throw BlobFailure.unavailable("it got no intact copy from node \(peer)")
            }
            try await store.perform { try store.write(bytes, as: chunk) }
        }
    }

    private func checkHandedOver() async throws {
        let own = try await offload { try store.folder.names() }.subtracting(store.damaged)
        guard !own.isEmpty else { return }
        let others = holders.all.filter(connected.contains)
        let count = try await lacking(Array(survey().needed.intersection(own)), on: others).count
        guard count > 0 else { return }
        for node in others { _ = try? await ask(.round, of: node) }
        throw BlobFailure.unavailable("the other nodes are still fetching chunks of objects from it (\(count) to go)")
    }

    /// Why a node that runs may not leave the cluster yet; nil if it may.
    func obstacle(toRemoving node: NodeID, timeout: Duration) async -> String? {
        guard node == base.node || connected.contains(node) else { return nil }
        do {
            try await ask(.handOver, of: node, timeout: timeout)
            return nil
        } catch {
            return "node \(node) cannot leave yet: \(BlobFailure(error))"
        }
    }
}
