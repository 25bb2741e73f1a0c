import Basics
import RaftCore
import ReplicaCore
import Synchronization
import System

/// Keeps the leader of a group of instances from executing commands until it has what was deployed while the group had
/// no leader (`docs/internals/groups.md`). `ClusterBacklog` decides.
struct LeaderCatchUp: Sendable {
    private static let pause = Duration.milliseconds(20)
    /// How many milliseconds to wait for group 0 while a majority of its voters is reachable.
    private static let patience: Int64 = 5_000

    let groups: NodeGroups
    let link: ClusterLink
    let clock: NodeClock

    /// Releases the leader of a term once it has caught up. Returns then, or when its leadership ends.
    func brief(_ runner: GroupRunner, term: Term) async {
        await confirmBacklog()
        let (group, start) = (runner.group, clock.now)
        let newest = groups.placement.backlog.withLock { $0.links[group]?.newest } ?? 0
        while true {
            let backlog = groups.placement.backlog.withLock { $0 }
            if backlog.isUpToDate(group, through: newest, waited: clock.now - start) { break }
            guard (try? await Task.sleep(for: Self.pause)) != nil, runner.isHosted,
                runner.view.withLock({ $0.term <= term })
            else { return }
        }
        runner.post(.briefed(term, isUpToDate: true))
    }

    /// Waits until the backlog includes everything that group 0 has committed. Groups must work without group 0, so
    /// this falls back to the local backlog if group 0 is unavailable.
    private func confirmBacklog() async {
        let (cluster, deadline) = (groups.cluster, clock.now + Self.patience)
        repeat {
            guard link.reach.hasQuorum(groups.membership.configuration) else { return }
            if await cluster.requests.passReadBarrier(.current, timeout: .seconds(1)) { break }
            try? await Task.sleep(for: Self.pause)
        } while clock.now < deadline && !Task.isCancelled
        // The replica's index at its last read barrier.
        let wanted = cluster.vitals.lastReadIndex.withLock { $0 }
        await waitUntil(pause: .milliseconds(1)) {
            groups.placement.backlog.withLock { $0.index >= wanted } || clock.now >= deadline
        }
    }
}
