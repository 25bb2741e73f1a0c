import Alarms
import AlarmsFeature
import Basics
import Node
import Objects
import Synchronization
import System

/// The chunks that this node should have and has not yet, and since when. They travel beside the log, so a node can
/// have every entry and still be far behind.
final class ChunkLag: Sendable {
    /// As for the log.
    private static let limit = Duration.seconds(5)

    private let awaited = Mutex<[ChunkName: ContinuousClock.Instant]>([:])

    var count: Int { awaited.withLock { $0.count } }

    /// For how long the oldest has been missing.
    var duration: Duration { awaited.withLock { $0.values.min() }?.duration(to: .now) ?? .zero }

    func expect(_ chunk: ChunkName) { awaited.withLock { $0[chunk] = $0[chunk] ?? .now } }

    func forget(_ chunk: ChunkName) { awaited.withLock { $0[chunk] = nil } }

    /// Takes the result of a round, which knows nothing of uploads that are not committed yet.
    func replace(with missing: [ChunkName], keeping isUploading: (ChunkName) -> Bool) {
        let needed = Set(missing)
        for chunk in awaited.withLock({ Array($0.keys) }) where !needed.contains(chunk) && !isUploading(chunk) {
            forget(chunk)
        }
        for chunk in missing { expect(chunk) }
    }

    /// Nil unless the lag is abnormal.
    func reason(node: NodeID) -> String? {
        let duration = duration
        guard duration > Self.limit else { return nil }
        return "node \(node) is \(duration.components.seconds) s behind with the content of objects: it lacks \(count) "
            + "chunks of up to 4 MiB"
    }

    /// Reports an abnormal lag until the task is cancelled.
    func watch(node: NodeID, store: ChunkStore, _ health: (any HealthGateway)?) async {
        await every(Self.limit, sleepsFirst: true) {
            let reason = self.reason(node: node)
            // The upload that announced a chunk may have been given up.
            if reason != nil { store.wantRound() }
            let finding = reason.map {
                AlarmKind.replicaLag.finding(.warning, "objects-node-\(node)", "N\($0.dropFirst()).")
            }
            health?.report(finding, by: "chunk-lag")
        }
    }
}
