import Basics
import Gateway
import Node
import Objects
import StateMachine
import Synchronization
import System

/// Ensures that this node has intact copies of the chunks that it should have, and no others. It keeps no state between
/// rounds, so a missed upload, a snapshot, a new disk and a damaged file are all repaired in the same way.
struct ChunkReconciler: Sendable {
    /// When any of this changes, chunks may be missing or may have become available.
    private struct Outlook: Equatable {
        var holders: ChunkHolders
        var connected: Set<NodeID>
        var generation: UInt64?
    }

    private static let scannedBytesPerSecond = 8 << 20
    /// The pause after a round, as a multiple of the time that it took to read the lists.
    private static let restFactor = 10

    let exchange: ChunkExchange

    private var base: NodeContext { exchange.base }
    private var store: ChunkStore { exchange.store }
    private var interval: Duration { .seconds(base.configuration.scanInterval) }

    private var outlook: Outlook {
        let generation = base.groups[ObjectUpkeep.home]?.view.withLock { $0.generation }
        return Outlook(holders: exchange.holders, connected: exchange.connected, generation: generation)
    }

    /// Until the task is cancelled.
    func run() async {
        var (seen, due, rest) = (outlook, ContinuousClock.now + interval, Duration.zero)
        await every(max(rest, .seconds(1)), sleepsFirst: true) {
            let (now, isWanted) = (outlook, store.takeRoundRequest())
            rest = .zero
            ChunkBufferPool.trim()
            guard isWanted || now != seen || .now >= due else { return }
            // After a change the state here may still be catching up, and look as if there were no objects.
            (seen, due) = (now, .now + (now == seen && !isWanted ? interval : min(interval, .seconds(10))))
            do {
                if try await isInUse() { rest = try await round() * Self.restFactor }
            } catch {
                base.logger.debug("a round over the chunks failed", metadata: ["error": "\(error)"])
                due = min(due, .now + .seconds(5))
            }
        }
    }

    /// Contacts no leader and forces no save, so it costs nothing where large objects were never stored.
    private func isInUse() async throws -> Bool {
        if try await offload({ store.lag.count > 0 || store.folder.exists }) { return true }
        let request = SearchRequest(view: .blob, limit: 1)
        let page = try await base.queries.search(request, consistency: .stale)
        if page.rows.isEmpty { store.count { ($0.present, $0.lost) = (0, 0) } }
        return !page.rows.isEmpty
    }

    /// The order of the first steps is what `ChunkPins` needs.
    ///
    /// - Returns: how long it took to find out what is to be done.
    private func round() async throws -> Duration {
        store.pins.withLock { $0.beginSweep() }
        let open = try await exchange.openUploads()
        store.pins.withLock { $0.release(allBut: open) }
        let start = ContinuousClock.now
        let (survey, present) = (try await exchange.survey(), try await offload { try store.folder.names() })
        let (holders, duration) = (exchange.holders, ContinuousClock.now - start)
        store.count { $0.present = present.count }
        try await remove(survey.garbage(among: present))
        if holders.all.contains(base.node) {
            try await fetch(survey.missing(from: present.subtracting(store.damaged)))
        } else if !holders.all.isEmpty {
            store.count { $0.lost = 0 }
            store.lag.replace(with: []) { _ in false }
            let spare = survey.needed.intersection(present)
            let lacking = try await exchange.lacking(Array(spare), on: holders.all)
            try await remove(Array(spare.subtracting(lacking)))
        }
        return duration
    }

    private func remove(_ chunks: [ChunkName]) async throws {
        if !chunks.isEmpty { try await offload { for chunk in chunks { store.removeUnlessPinned(chunk) } } }
    }

    private func fetch(_ chunks: [ChunkName]) async throws {
        store.lag.replace(with: chunks) { chunk in store.pins.withLock { $0.protects(chunk) } }
        var (lost, failure) = (Set<ChunkName>(), (any Error)?.none)
        for chunk in chunks {
            try Task.checkCancellation()
            do {
                // An upload may have brought it meanwhile, and a slow link must not carry it twice.
                if try await store.perform({ try store.confirm(chunk) }) { continue }
                try await offload { try store.checkSpace(for: 1) }
                let bytes = try await exchange.fetch(chunk)
                try await offload { try store.write(bytes, as: chunk) }
                store.count { $0.fetched += 1 }
            } catch BlobFailure.lost {
                lost.insert(chunk)
                store.lag.forget(chunk)
            } catch BlobFailure.diskFull(let reason) {
                base.logger.warning("chunks of objects cannot be fetched", metadata: ["reason": "\(reason)"])
                return
            } catch {
                failure = error
            }
        }
        try await report(lost)
        if let failure { throw failure }
    }

    /// Reads the blobs again, since an object may have been deleted during this round.
    private func report(_ lost: Set<ChunkName>) async throws {
        var (confirmed, objects) = (Set<ChunkName>(), [Key]())
        if !lost.isEmpty {
            try await exchange.forEachRow(of: .blob) { row in
                let blob = BlobRecord(row)
                let own = blob.expiresAt == nil ? lost.intersection(blob.localChunks) : []
                confirmed.formUnion(own)
                if !own.isEmpty, objects.count < 100 { objects.append(blob.key) }
            }
        }
        guard confirmed.count != store.figures.lost else { return }
        for key in objects {
            let name = await exchange.name(of: key)
            base.logger.critical(
                "an object has lost content; put it again, or delete it",
                metadata: ["object": "\(name)"]
            )
        }
        store.count { $0.lost = confirmed.count }
    }

    /// Slowly scrubs all chunks until the task is cancelled. The next round replaces damaged ones.
    func scan() async {
        var next = ContinuousClock.now + interval
        await every(ContinuousClock.now.duration(to: next), sleepsFirst: true) {
            next = .now + interval
            for chunk in (try? await offload { try store.folder.names() }) ?? [] {
                let count = try? await offload { try store.read(chunk)?.count }
                let seconds = Double(max(count ?? 0, 64 << 10)) / Double(Self.scannedBytesPerSecond)
                guard (try? await Task.sleep(for: .seconds(seconds))) != nil else { return }
            }
            store.count { $0.scans += 1 }
        }
    }
}
