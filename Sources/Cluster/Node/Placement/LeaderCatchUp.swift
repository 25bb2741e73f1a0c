import Identifiers
import RaftCore
import ReplicaCore
import Synchronization

/// Keeps the leader of a group of instances from executing commands until it has what was deployed while the group had
/// no leader (`docs/internals/groups.md`). `ClusterBacklog` decides.
struct LeaderCatchUp: Sendable {
    private static let pause = Duration.milliseconds(20)
    /// For how many milliseconds group 0 is waited for while a majority of its voters is in reach.
    private static let patience: Int64 = 5_000

    let groups: NodeGroups
    let link: ClusterLink
    let clock: NodeClock

    /// Lets the leader of a term go on as soon as it may. Ends with that, or with the leadership.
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

    /// Waits until the backlog shows all that group 0 had committed before. Running groups go on without group 0, so
    /// if that cannot say, what this node has must do.
    private func confirmBacklog() async {
        let (cluster, deadline) = (groups.cluster, clock.now + Self.patience)
        repeat {
            guard link.reach.hasQuorum(groups.membership.configuration) else { return }
            if await cluster.requests.passReadBarrier(.current, timeout: .seconds(1)) { break }
            try? await Task.sleep(for: Self.pause)
        } while clock.now < deadline && !Task.isCancelled
        // How far the replica was when it let a reader pass last.
        let wanted = cluster.vitals.lastReadIndex.withLock { $0 }
        while groups.placement.backlog.withLock({ $0.index < wanted }), clock.now < deadline, !Task.isCancelled {
            try? await Task.sleep(for: .milliseconds(1))
        }
    }
}
