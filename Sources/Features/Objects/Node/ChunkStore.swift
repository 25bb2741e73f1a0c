import Gateway
import Networking
import Node
import Objects
import StateMachine
import Synchronization
import System

/// This node's chunks, and what is known of them. Calls that touch the disk block.
final class ChunkStore: Sendable {
    struct Figures: Sendable {
        var present = 0
        /// Chunks of objects that no node could give.
        var lost = 0
        var damagesFound = 0
        var fetched = 0
        var collected = 0
        var collectedFromBucket = 0
        var scans = 0
    }

    private struct State {
        var figures = Figures()
        var damaged: Set<ChunkName> = []
        /// The subfolders whose path is known to be durable, by their digits.
        var settled: Set<Substring> = []
        /// Of chunks whose bytes this process has seen to match their names.
        var tags: [ChunkName: ChunkTag] = [:]
        var wantsRound = true
        var transferBytes = 0
    }

    /// Releases its memory on deinit.
    private final class Reservation: Sendable {
        let store: ChunkStore
        let bytes: Int

        init(_ store: ChunkStore, bytes: Int) { (self.store, self.bytes) = (store, bytes) }
        deinit { store.state.withLock { $0.transferBytes -= bytes } }
    }

    /// How many chunks of one object are worked on at once.
    static let window = 4
    private static let transferLimit = 512 << 20
    /// 256 GiB of full chunks, in about 10 MB of memory.
    private static let tagLimit = 65_536

    /// Shared by all stores, since new threads would need fresh memory for each chunk.
    private static let threads = BlockingPool(threads: 8, name: "chunks")

    let folder: ChunkFolder
    let lag = ChunkLag()
    /// Held while a chunk is deleted, so that a chunk cannot be pinned and then deleted anyway.
    let pins: Mutex<ChunkPins>
    /// A node sends eight files at once, to all others together, and snapshots need their turn, too.
    let downloads = Turns(3)
    /// Chunks of other nodes' uploads that are fetched and written at once.
    let arrivals = Turns(8)
    private let data: DataFolder
    private let logger: Logger
    private let state = Mutex(State())

    init(_ data: DataFolder, logger: Logger) {
        self.data = data
        self.logger = logger
        folder = ChunkFolder(in: data.path)
        pins = Mutex(ChunkPins(hadChunks: folder.exists))
        folder.removeDrafts()
    }

    var figures: Figures { state.withLock { $0.figures } }
    var damaged: Set<ChunkName> { state.withLock { $0.damaged } }

    func count(_ change: (inout Figures) -> Void) { state.withLock { change(&$0.figures) } }

    /// Requests a round of the `ChunkReconciler` soon.
    func wantRound() { state.withLock { $0.wantsRound = true } }
    func takeRoundRequest() -> Bool { state.withLock { exchange(&$0.wantsRound, with: false) } }

    // MARK: Files

    /// For what reads, writes or hashes one chunk.
    func perform<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws -> Value {
        try await Self.threads.run(work)
    }

    /// Nil unless there is an intact copy.
    ///
    /// - Parameter isQuick: whether a known tag will do. SHA-256 is slower than a disk on many processors.
    func read(_ chunk: ChunkName, isQuick: Bool = false) throws -> ChunkBuffer? {
        let tag = state.withLock { $0.tags[chunk] }
        switch try folder.read(chunk, tag: isQuick ? tag : nil) {
        case .sound(let bytes):
            if tag == nil { noteSound(bytes, as: chunk) }
            state.withLock { _ = $0.damaged.remove(chunk) }
            return bytes
        case .absent: return nil
        case .damaged:
            guard state.withLock({ $0.damaged.insert(chunk).inserted }) else { return nil }
            count { $0.damagesFound += 1 }
            logger.error("a chunk of an object is damaged", metadata: ["path": "\(folder.file(of: chunk))"])
            wantRound()
            return nil
        }
    }

    private func noteSound(_ bytes: ChunkBuffer, as chunk: ChunkName) {
        let tag = ChunkTag(of: bytes)
        state.withLock { state in
            if state.tags.count >= Self.tagLimit { state.tags = [:] }
            state.tags[chunk] = tag
        }
    }

    /// Whether there is an intact copy; it is durable then.
    func confirm(_ chunk: ChunkName) throws -> Bool {
        guard try read(chunk) != nil else { return false }
        try folder.settle(chunk)
        lag.forget(chunk)
        return true
    }

    /// The folder from before a takeover that has a chunk. It may be the only copy, if the standby site was behind.
    func earlierFolder(with chunk: ChunkName) -> ChunkFolder? {
        FolderReplacement.keptFolders(in: data.path).map(ChunkFolder.init).first { $0.has(chunk) }
    }

    /// - Parameter keepsCached: whether it will be read at once. Else it only pushes the state out of the cache.
    func write(_ bytes: ChunkBuffer, as chunk: ChunkName, keepsCached: Bool = false) throws {
        try checkSpace(for: Int64(bytes.count))
        try folder.write(bytes, as: chunk, keepsCached: keepsCached)
        noteSound(bytes, as: chunk)
        defer { lag.forget(chunk) }
        let shelf = chunk.description.prefix(2)
        if !state.withLock({ $0.settled.contains(shelf) }) { try folder.settle(chunk) }
        let wasDamaged = state.withLock { state in
            state.settled.insert(shelf)
            return state.damaged.remove(chunk) != nil
        }
        if wasDamaged { logger.notice("a damaged chunk was repaired", metadata: ["chunk": "\(chunk)"]) }
    }

    func removeUnlessPinned(_ chunk: ChunkName) {
        pins.withLock { pins in
            guard !pins.protects(chunk) else { return }
            folder.remove(chunk)
            state.withLock { state in
                state.damaged.remove(chunk)
                state.tags[chunk] = nil
                state.figures.collected += 1
                state.figures.present -= 1
            }
        }
    }

    /// Objects are refused well before the node would have to refuse commands, those that delete objects among them.
    func checkSpace(for bytes: Int64) throws {
        guard let (available, total) = data.space(), case let reserve = min(1 << 30, total / 4),
            available < reserve + UInt64(clamping: bytes)
        else { return }
        throw BlobFailure.diskFull(
            "Node \(data.identity.nodeID) has no space for \(bytes) more bytes: its disk has \(available >> 20) MiB "
                + "left, of which \(reserve >> 20) MiB are kept for the engine. Delete objects or add space"
        )
    }

    // MARK: Memory

    func reserveMemory(size: Int64?) throws -> any Sendable {
        let bytes = Int(min(size ?? .max, Int64(Self.window * ObjectLimits.chunkBytes)))
        try state.withLock { state in
            guard state.transferBytes + bytes <= Self.transferLimit else {
                throw BlobFailure.unavailable("This node is busy with other large objects; try again, or use another")
            }
            state.transferBytes += bytes
        }
        return Reservation(self, bytes: bytes)
    }

    // MARK: Health

    /// Nil unless an object has permanently lost content.
    var trouble: String? {
        let lost = figures.lost
        return lost == 0
            ? nil : "no node has an intact copy of some chunks of objects (\(lost)); its log names the objects"
    }

    var metricsText: String {
        let now = figures
        let gauges = [
            ("chunks", "Chunks of objects on this node, as of its last round.", now.present),
            ("chunks_missing", "Chunks that this node should have and has yet to fetch.", lag.count),
            ("lag_seconds", "For how long the oldest of those has been missing.", Int(lag.duration.components.seconds)),
            ("chunks_lost", "Chunks of which no node has an intact copy.", now.lost),
        ]
        let counters = [
            (
                "chunks_damaged", "Chunks that this node has found damaged, on its disk or in the bucket.",
                now.damagesFound
            ),
            ("chunks_fetched", "Chunks that this node lacked and has got from others.", now.fetched),
            ("chunks_collected", "Chunks that were deleted from this node.", now.collected),
            ("store_chunks_collected", "Chunks that this node has deleted from the bucket.", now.collectedFromBucket),
            ("scans", "Passes of the scan over all chunks of this node.", now.scans),
        ]
        return gauges.map { NodeMetrics.gauge("thalweg_object_\($0.0)", help: $0.1, [("", "\($0.2)")]) }.joined()
            + counters.map { name, help, value in
                let name = "thalweg_object_\(name)_total"
                return "# HELP \(name) \(help)\n# TYPE \(name) counter\n\(name) \(value)\n"
            }.joined()
    }
}

/// An asynchronous semaphore, whose waiters are served in order.
final class Turns: Sendable {
    private let state: Mutex<(free: Int, waiting: [CheckedContinuation<Void, Never>])>

    init(_ count: Int) { state = Mutex((count, [])) }

    var waitingCount: Int { state.withLock { $0.waiting.count } }

    func take<Value>(_ work: () async throws -> Value) async rethrows -> Value {
        await withCheckedContinuation { (turn: CheckedContinuation<Void, Never>) in
            let isFree = state.withLock { state in
                guard state.free > 0 else {
                    state.waiting.append(turn)
                    return false
                }
                state.free -= 1
                return true
            }
            if isFree { turn.resume() }
        }
        defer {
            let next = state.withLock { state -> CheckedContinuation<Void, Never>? in
                if state.waiting.isEmpty { state.free += 1 }
                return state.waiting.isEmpty ? nil : state.waiting.removeFirst()
            }
            next?.resume()
        }
        return try await work()
    }
}
