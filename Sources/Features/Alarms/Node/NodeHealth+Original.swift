import Alarms
import Basics
import Glibc
import Node
import Synchronization
import System

extension NodeHealth {
    /// A channel that is down for longer hears of it after the node's next start.
    private static let attempts = 60

    /// In a restored cluster, clears the original's alarms once that has stopped.
    func clearOriginalAlarms(on base: NodeContext) async {
        // A node that joins learns of the original with the hold.
        guard await waitUntil(pause: .milliseconds(500), isDone: { !base.hold.isHeld && isInformed }) else { return }
        guard let original = OriginalCluster(of: base.hold, in: base.folder.path) else { return }
        let file = "\(original.asideFolder)/\(AlarmMemoryKeeper.fileName)"
        let found = try? await offload { (original.unreportedNodes, try? AlarmMemoryKeeper.read(file)?.memory) }
        guard let (nodes, remembered) = found, nodes != nil || remembered != nil else { return }
        let alarms = OriginalAlarms(
            nodes: nodes,
            remembered: remembered ?? AlarmMemory(),
            registry: board.registry,
            restoredAt: GroupTime(by: original.restoredAt),
            hasSameName: runner.hasClusterName,
            now: board.now
        )
        runner.monitor.withLock { $0.submit(alarms.toRepeat) }
        var owed = runner.routes.flatMap(alarms.notices)
        for attempt in 0..<Self.attempts where !owed.isEmpty {
            guard (try? await Task.sleep(for: .seconds(attempt))) != nil else { return }
            var failed: [AlarmNotice] = []
            for notice in owed {
                // The original may have returned.
                let waits = base.hold.isHeld || failed.contains { $0.channel == notice.channel }
                let error = waits ? "" : await runner.send(notice, as: original.clusterID)
                if error != nil { failed.append(notice) }
            }
            owed = failed
        }
        guard owed.isEmpty else { return }
        try? await offload {
            original.forgetNodes()
            unlink(file)
        }
    }

    /// Whether this node has read the cluster's alarms.
    private var isInformed: Bool { picture.leaders[.cluster] != nil && !board.isWithoutQuorum }
}
