import Basics
import RaftCore
import ReplicaCore
import Simulation

/// Makes correct replicas misjudge whose state is right, by tampering with their reports and actions.
extension NodeWorld {
    /// What a replica hears of another's report: just that, unless a planted defect gives it another weight.
    func inputs(for report: StateReport, from sender: NodeID, to group: HostedGroup, isRepeat: Bool) -> [ReplicaInput] {
        let heard = ReplicaInput.stateReported(sender, report)
        // No check has this index, so the report still wakes the replica, but counts for nothing.
        let ignored = ReplicaInput.stateReported(sender, StateReport(index: .zero, finding: report.finding))
        switch report.finding {
        case .supports: return [heard]
        case _ where self.options.has(.repairedStateNotCompared) && group.hasNewState: return [ignored]
        case .inapplicable where self.options.has(.voidsWithoutMajority):
            return [heard] + self.seconding(report, of: sender, to: group)
        case .digest where self.options.has(.checkVotesCountedTwice) && isRepeat:
            return [heard] + self.seconding(report, of: sender, to: group).prefix(1)
        case .digest where self.options.has(.leaderDigestIsTruth):
            // The defect makes a difference only while the leader is wrong.
            guard let leader = group.replica.leader, self.host(leader).rotten.contains(group.number) else {
                return [heard]
            }
            return sender == leader ? [heard] + self.seconding(report, of: sender, to: group) : [ignored]
        default: return [heard]
        }
    }

    /// Tells a leader that cannot apply an entry that nobody can.
    func plantEcho(of report: StateReport, in group: HostedGroup) {
        guard self.options.has(.voidsWithoutMajority), report.finding == .inapplicable, group.isLeader else { return }
        self.plan(on: group.host, after: 0) { [unowned self, unowned group] in
            self.step(group.host, group, self.seconding(report, of: group.host.id, to: group))
        }
    }

    /// The same report in the name of every voter but its sender and its receiver.
    private func seconding(_ report: StateReport, of sender: NodeID, to group: HostedGroup) -> [ReplicaInput] {
        let others = group.replica.configuration.allVoters.filter { $0 != sender && $0 != group.host.id }
        return others.map { .stateReported($0, report) }
    }

    /// Lets a state that is known to be wrong serve the reads that it refuses.
    func planted(in actions: [HostAction], of group: HostedGroup) -> [HostAction] {
        guard group.replica.damage != nil, self.options.has(.damagedStateServes) else { return actions }
        return actions.map { action in
            guard case .replica(.readFailed(let id)) = action else { return action }
            return .replica(.readReady(id))
        }
    }
}
