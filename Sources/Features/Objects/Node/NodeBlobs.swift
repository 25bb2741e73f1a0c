import Basics
import Gateway
import Node
import Objects
import StateMachine
import Synchronization
import System

/// Stores and reads the content of large objects for clients.
struct NodeBlobs: BlobGateway {
    let exchange: ChunkExchange
    /// For how long the chunks of an object stay after it was deleted.
    let grace: Duration
    let store: ObjectStore
    let sweeper: BucketSweeper

    var commands: NodeCommands { exchange.base.commands }

    func beginUpload(size: Int64?) async throws -> any BlobUpload {
        try await beginUpload(size: size, toBucket: store.bucket != nil)
    }

    func beginUpload(size: Int64?, toBucket: Bool) async throws -> any BlobUpload {
        if !toBucket { try await offload { try exchange.store.checkSpace(for: size ?? 1) } }
        let command = toBucket ? try await store.beginning() : BeginUpload()
        let outcome = await commands.submit(Command(command), options: RequestOptions())
        guard case .answered(.made(let key, _)) = outcome else { throw BlobFailure(outcome) }
        return NodeUpload(key, place: command.place, self)
    }

    func read(_ chunk: ChunkAddress) async throws -> ChunkBuffer {
        if chunk.place != nil { return try await store.read(chunk) }
        do {
            return try await exchange.read(chunk.name)
        } catch {
            // The keeper raises the alarm.
            exchange.store.wantRound()
            throw BlobFailure(error)
        }
    }

    func reserveMemory(size: Int64?) throws -> any Sendable { try exchange.store.reserveMemory(size: size) }
}

/// Each chunk goes to the bucket, or is written here for the other holders to fetch (`docs/internals/objects.md`).
private final class NodeUpload: BlobUpload {
    private struct Progress {
        /// Pending requests to hold a chunk. A quorum does not wait for them.
        var open = 0
        /// The nodes that have failed to hold a chunk.
        var behind: Set<NodeID> = []
    }

    let key: Key
    /// See `BlobRecord.place`.
    private let place: String?
    private let blobs: NodeBlobs
    private let renewal: Task<Void, Never>
    private let progress = Mutex(Progress())

    private var exchange: ChunkExchange { blobs.exchange }
    var grace: Int64 { blobs.grace.milliseconds }

    init(_ key: Key, place: String?, _ blobs: NodeBlobs) {
        self.key = key
        self.place = place
        self.blobs = blobs
        renewal = Task.detached {
            await every(.milliseconds(UploadRecord.lease / 6), sleepsFirst: true) {
                _ = await blobs.commands.submit(Command(RenewUpload(key)), options: RequestOptions())
            }
        }
    }

    deinit { renewal.cancel() }

    func makeBuffer(for count: Int) -> ChunkBuffer { ChunkBufferPool.buffer(for: count) }

    func write(_ next: () async throws -> ChunkBuffer?) async throws -> [ChunkName] {
        try await withThrowingTaskGroup(of: (place: Int, name: ChunkName).self) { tasks in
            var (stored, count) = ([(place: Int, name: ChunkName)](), 0)
            while let bytes = try await next() {
                tasks.addTask { [count] in (count, try await self.store(bytes)) }
                count += 1
                if count - stored.count >= ChunkStore.window, let one = try await tasks.next() { stored.append(one) }
            }
            for try await one in tasks { stored.append(one) }
            return stored.sorted { $0.place < $1.place }.map(\.name)
        }
    }

    private func store(_ bytes: ChunkBuffer) async throws -> ChunkName {
        if let place { return try await blobs.store.requireBucket().perform { try $0.write(bytes, place: place) } }
        let (store, node, key) = (exchange.store, exchange.base.node, key)
        let isFetched = exchange.holders.all.contains { $0 != node }
        let chunk = try await store.perform {
            let chunk = bytes.name
            store.pins.withLock { $0.pin(chunk, for: key) }
            if try !store.confirm(chunk) { try store.write(bytes, as: chunk, keepsCached: isFetched) }
            return chunk
        }
        let holders = exchange.holders
        let others = holders.all.filter { $0 != node }
        let (answers, collector) = AsyncStream.makeStream(of: (NodeID, BlobFailure?).self)
        progress.withLock { $0.open += others.count }
        Task.detached {
            await withDiscardingTaskGroup { offers in
                for other in others { offers.addTask { collector.yield((other, await self.offer(chunk, to: other))) } }
            }
            if isFetched { try? await store.perform { store.folder.uncache(chunk) } }
        }

        var (having, failures) = (Set([node]), [(node: NodeID, failure: BlobFailure)]())
        var pending = answers.prefix(others.count).makeAsyncIterator()
        while !holders.isQuorum(having) {
            guard let (other, failure) = await pending.next() else { throw Self.noQuorum(failures) }
            if let failure { failures.append((other, failure)) } else { having.insert(other) }
        }
        return chunk
    }

    /// - Returns: why the node does not have it; nil if it does.
    private func offer(_ chunk: ChunkName, to node: NodeID) async -> BlobFailure? {
        defer { progress.withLock { $0.open -= 1 } }
        do {
            try await exchange.ask(.hold(chunk, upload: key), of: node, timeout: .seconds(60))
            return nil
        } catch {
            progress.withLock { _ = $0.behind.insert(node) }
            return BlobFailure(error)
        }
    }

    private static func noQuorum(_ failures: [(node: NodeID, failure: BlobFailure)]) -> BlobFailure {
        for case (_, .diskFull(let reason)) in failures { return .diskFull(reason) }
        let reasons = failures.map { "node \($0.node): \($0.failure)" }.joined(separator: "; ")
        return .unavailable(
            "Nothing was stored, because the object did not reach a majority of the nodes (\(reasons))"
        )
    }

    func end(isCommitted: Bool) {
        renewal.cancel()
        Task.detached { [self] in
            // Slow nodes still fetch from this one, and would pin what the rounds below are to collect.
            await waitUntil(pause: .milliseconds(20)) { progress.withLock { $0.open <= 0 } }
            // If this fails, the lease runs out.
            _ = await blobs.commands.submit(Command(EndUpload(key)), options: RequestOptions())
            let behind =
                isCommitted ? progress.withLock { $0.behind } : Set(exchange.holders.all + [exchange.base.node])
            for node in behind { _ = try? await exchange.ask(.round, of: node) }
        }
    }
}
