import Basics
import ProcessEngine
import RaftCore
import ReplicaCore

/// With several instance groups, the operator changes only group 0. The other groups' leaders follow with
/// `MemberReconciler`, as on real nodes. Here every voter of group 0 hosts every group.
final class SimulatedPlacement {
    private unowned let world: NodeWorld
    /// By group: its leader's membership, and the index at which that was first seen.
    private(set) var seen: [GroupID: (members: ClusterConfiguration, index: LogIndex)] = [:]

    init(_ world: NodeWorld) { self.world = world }

    var isInUse: Bool { self.world.options.instanceGroups > 1 && !self.world.options.isAlone }

    /// Nil while group 0 is changing its membership or has no ready leader.
    private var wanted: [NodeID]? {
        guard let replica = self.world.newestLeader(of: .cluster)?.replica, replica.isReady else { return nil }
        return replica.configuration.isJoint ? nil : replica.configuration.voters
    }

    /// Whether all groups have the voters of group 0, and no other members.
    var isCarriedOut: Bool {
        guard self.isInUse else { return true }
        guard let wanted = self.wanted else { return false }
        return self.world.presentGroups.dropFirst().allSatisfy { self.seen[$0]?.members.consists(of: wanted) ?? false }
    }

    func begin() {
        guard self.isInUse else { return }
        for number in self.world.groupNumbers.dropFirst() { self.reconcile(at: number) }
    }

    private func reconcile(at number: GroupID) {
        var rest = self.world.draw(100...400)
        defer { self.world.plan(after: rest) { [unowned self] in self.reconcile(at: number) } }
        guard let wanted = self.wanted, let group = self.world.newestLeader(of: number), group.replica.isReady,
            group.host.pausedUntil <= self.world.now
        else { return }
        let members = group.replica.configuration
        if self.seen[number]?.members != members { self.seen[number] = (members, group.replica.appliedIndex) }
        let reach = MemberReach(node: group.host.id, connected: Set(self.world.hosts.filter(\.isUp).map(\.id)))
        switch MemberReconciler.step(from: members, to: wanted, reach: reach, address: { "node-\($0):1" }) {
        case .changeMembers(let change)?:
            self.world.step(group.host, group, [.changeMembers(self.world.operators.newRequest(), change)])
        case .transferLeadership(let target)?:
            rest += 1_000
            self.world.step(group.host, group, [.transferLeadership(to: target)])
        case .command?, .chooseState?, nil: break
        }
    }
}
