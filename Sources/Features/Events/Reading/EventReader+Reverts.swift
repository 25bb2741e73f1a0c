import Basics
package import EventStream
import Gateway
import Node
import StateMachine
import Synchronization
import System

/// A reverted cluster has no batch from the period that it has lost, so times tell the histories apart
/// (`docs/internals/events.md`).
extension EventReader {
    /// The same cursor, but back at the last batch that this history has, in each group where it has read another.
    package func shared(with cursor: EventCursor) async throws -> EventCursor {
        var shared = cursor
        let groups = groupIDs
        for group in cursor.groups where groups.contains(group) {
            let time = cursor[group].time
            // A restore's cut has the time of its state, which need not be that of a batch.
            guard time > 0, !cursor.lineage.contains(where: { $0.end[group].time == time }),
                let last = try await lastBatch(of: group, through: time)
            else { continue }
            let hasExpired = last.time == 0 && last.index > .zero
            if last.time != time, !hasExpired { shared[group] = last }
        }
        guard shared != cursor else { return cursor }
        // Groups that only the other history has added.
        for group in cursor.groups where !groups.contains(group) { shared[group] = EventPosition() }
        return shared
    }

    /// Publishes `stream.restored` for each revert that this node finds. It waits for a quorum, and the feature level.
    package func run() async {
        guard let reverts = histories.withLock({ $0 })?.reverts else { return }
        for await moment in reverts {
            let isAnnounced = await waitUntil(pause: .seconds(2)) { (try? await announce(losing: moment)) == true }
            guard isAnnounced else { return }
        }
    }

    private func announce(losing moment: GroupTime) async throws -> Bool {
        var kept = EventCursor(lineage: try await ancestry().forks)
        var resumed = max(GroupTime(by: clock.agreedDate), GroupTime(moment.rawValue + 1))
        for group in groupIDs {
            guard let last = try await lastBatch(of: group, through: moment) else { return false }
            kept[group] = last
            var batch = EventBatch(cursor: kept, isAtEnd: false)
            while batch.events.isEmpty, !batch.isAtEnd {
                batch = try await read(group, after: batch.cursor, limit: 1)
                guard batch.unavailableGroups.isEmpty else { return false }
            }
            if let time = batch.events.first?.position.time, time > moment { resumed = min(resumed, time) }
        }
        let from = kept.groups.filter { $0 != .cluster }.map { kept[$0].time.rawValue }.filter { $0 > 0 }.min()
        let event = CloudEvent.restored(
            from: node.folder.identity.clusterID,
            lost: (from ?? 0, resumed.rawValue - 1),
            lineage: kept.lineage,
            revertedTo: kept
        )
        return await node.commands.submit(Command(AnnounceRevert(event)), options: RequestOptions()) == .answered(.done)
    }
}
