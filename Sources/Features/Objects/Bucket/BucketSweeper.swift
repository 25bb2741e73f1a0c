import Alarms
import AlarmsFeature
import Basics
import Gateway
import Node
import Objects
import Records
import StateMachine
import Synchronization
import System

/// Watches the bucket from every node. The leader of the objects' group also deletes the chunks that nobody needs any
/// more, and notices those that are missing (`docs/internals/objects.md`).
final class BucketSweeper: Sendable {
    /// Asks a node for the earliest time whose objects it wants kept.
    private struct HorizonRequest: EmptyPeerRequest {
        typealias Answer = Int64
        static let kind: UInt8 = 91
    }

    private static let deletionsAtOnce = 8
    /// After so many milliseconds without a sweep, another cluster is probably gone.
    private static let silenceLimit: Int64 = 86_400_000

    let health = Mutex<(any HealthGateway)?>(nil)
    private let store: ObjectStore

    init(_ store: ObjectStore) { self.store = store }

    private var base: NodeContext { store.base }
    private var isLeading: Bool { base.groups[ObjectUpkeep.home]?.view.withLock { $0.isLeader } ?? false }

    private var ownHorizon: WallTime {
        let kept = WallTime(max(0, base.clock.expiryTime.rawValue - store.keep.milliseconds))
        // Peers can ask before the backups are watched.
        return base.configuration.backups == nil ? kept : min(kept, base.vitals.earliestRestorePoint ?? WallTime(0))
    }

    var peerHandler: PeerHandler { .atOnce(HorizonRequest.self) { [self] _, _ in ownHorizon.rawValue } }

    // MARK: Until the task is cancelled

    func watch() async {
        var rest = Duration.zero
        await every(rest + .seconds(1), sleepsFirst: true) {
            var trouble: String?
            do { try await store.check() } catch { trouble = "Node \(base.node) cannot use the object store. \(error)" }
            report(trouble, .critical, from: "node-\(base.node)")
            rest = .seconds(min(base.configuration.scanInterval, trouble == nil ? 60 : 5))
        }
    }

    func watchForTakeover() async {
        guard store.bucket != nil, base.link != nil else { return }
        await every(.seconds(base.hasStandby ? 5 : 60)) {
            // `watch` reports a bucket that cannot be read.
            try? await store.lookForTakeover()
        }
    }

    func run() async {
        guard let bucket = store.bucket else { return }
        var due = ContinuousClock.now
        await every(.seconds(1), sleepsFirst: true) {
            if !isLeading { report(nil, .warning, from: "bucket") }
            guard isLeading, !base.hold.isHeld, case let start = ContinuousClock.now, start >= due else { return }
            do {
                let finding = try await sweep(bucket)
                report(finding?.text, finding?.severity ?? .warning, from: "bucket")
                due = .now + max(min(store.keep / 4, .seconds(3_600)), (.now - start) * 4)
            } catch {
                report("Unneeded chunks cannot be deleted. \(BlobFailure(error))", .warning, from: "bucket")
                due = .now + max(min(store.keep / 4, .seconds(30)), .now - start)
            }
        }
    }

    private func report(_ trouble: String?, _ severity: Severity, from source: String) {
        let finding = trouble.map { AlarmKind.objectStore.finding(severity, source, "\($0).") }
        if !Task.isCancelled { health.withLock { $0 }?.report(finding, by: "object-store-\(source)") }
    }

    // MARK: One sweep

    /// Reads the ledger, the uploads, the blobs, the bucket and the other ledgers, which is safe only in this order.
    private func sweep(_ bucket: ChunkBucket) async throws -> (text: String, severity: Severity)? {
        guard let record = try await store.record(.linearizable),
            try await bucket.perform({ try $0.id() }) == record.storeID
        else { return nil }
        let cluster = store.cluster
        let before = try await bucket.perform { try $0.ledger(of: cluster) }
        var open: Set<String?> = []
        try await store.exchange.forEachRow(of: .upload) {
            if case .text(let place) = $0.values[2] { open.insert(place) }
        }
        // Hashes take a tenth of the memory, and a collision only keeps a chunk.
        var needed: Set<Int> = []
        try await store.exchange.forEachRow(of: .blob) {
            needed.formUnion(BlobRecord($0).bucketChunks.map(\.hashValue))
        }
        let (unneeded, absent) = try await bucket.perform { [open, needed] bucket in
            var (unneeded, absent) = ([String](), needed)
            try bucket.forEachChunk { chunk in
                absent.remove(chunk.hashValue)
                guard !needed.contains(chunk.hashValue), !open.contains(chunk.place), let file = chunk.file else {
                    return
                }
                unneeded.append(file)
            }
            return (unneeded, absent)
        }
        let ledger = before.next(unneeded: unneeded, now: base.clock.date, horizon: await horizon())
        let (released, silent) = try await bucket.perform { bucket in
            try bucket.save(ledger, of: cluster)
            var (released, silent) = (ledger.released, String?.none)
            for name in try bucket.clusters() where name != cluster {
                let other = try bucket.ledger(of: name)
                released.formIntersection(other.released)
                if ledger.sweptAt - other.sweptAt > Self.silenceLimit { silent = name }
            }
            return (Array(released), silent)
        }
        try await delete(released, from: bucket)
        if let loss = try await describeLoss(of: absent) { return (loss, .critical) }
        return silent.map {
            let advice = "If it is gone, run 'thalweg objects store forget \($0)'"
            return (
                "Deleted objects stay in the bucket for cluster \($0), which no longer sweeps it. \(advice)", .warning
            )
        }
    }

    /// The earliest of all members'. One that does not answer may have old backups.
    private func horizon() async -> WallTime {
        var earliest = ownHorizon
        for member in base.members where member != base.node {
            let time = try? await base.ask(HorizonRequest(), of: member, timeout: .seconds(5))
            earliest = min(earliest, WallTime(time ?? 0))
        }
        return earliest
    }

    private func delete(_ files: [String], from bucket: ChunkBucket) async throws {
        try await withThrowingTaskGroup(of: Void.self) { tasks in
            for (number, file) in files.enumerated() {
                if number >= Self.deletionsAtOnce { try await tasks.next() }
                tasks.addTask { [store] in
                    try await bucket.perform { try $0.remove(chunk: file) }
                    store.exchange.store.count { $0.collectedFromBucket += 1 }
                }
            }
            try await tasks.waitForAll()
        }
    }

    /// Reads the blobs again, since their objects may have been deleted meanwhile.
    private func describeLoss(of absent: Set<Int>) async throws -> String? {
        guard !absent.isEmpty else { return nil }
        var lost: [Key] = []
        try await store.exchange.forEachRow(of: .blob, where: ObjectStore.filter(isInBucket: true)) { row in
            let blob = BlobRecord(row)
            if blob.bucketChunks.contains(where: { absent.contains($0.hashValue) }) { lost.append(blob.key) }
        }
        guard let first = lost.first else { return nil }
        return "The bucket lacks chunks of some objects (\(lost.count), the first is "
            + "\(await store.exchange.name(of: first))). Run 'thalweg objects store verify'"
    }
}
