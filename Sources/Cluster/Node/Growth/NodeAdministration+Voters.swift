import Basics
import Gateway
import RaftCore
import ReplicaCore
import StateMachine
import Synchronization

/// Keeps operators' changes of the voters in line with the setting `survive-failures`.
extension NodeAdministration {
    /// Nil while this node lacks the placement table of a cluster that has one.
    var voterPlanner: VoterPlanner? {
        let survey = groups.survey
        guard survey != nil || !groups.placement.isInUse else { return nil }
        var planner = VoterPlanner(
            groups.membership.configuration,
            leader: groups.leader(of: .cluster) ?? node,
            policy: groups.placement.policy.withLock { $0 },
            survey: survey
        )
        planner.sites = link?.sites.labels.compactMapValues(\.site) ?? [:]
        return planner
    }

    /// Refuses a number of voters that the cluster would take back, or, if `isExact`, raise again.
    func refusal(ofVoters count: Int, isExact: Bool = false) -> RequestOutcome? {
        guard let failures = groups.placement.policy.withLock({ $0.failures }) else { return nil }
        let wanted = 2 * failures + 1
        guard count > wanted || isExact && count < wanted else { return nil }
        return .impossible(
            reason: "the setting survive-failures is \(failures), which gives each group \(wanted) voters. Change it "
                + "with 'thalweg settings set', or unset it to choose the voters yourself"
        )
    }

    /// Gives the vote of a node that is about to be removed to a further node of the main site, if there is one.
    func passOnVote(of node: NodeID, timeout: Duration) async -> RequestOutcome {
        guard let heir = voterPlanner?.heir(of: node) else { return .done }
        return await apply(.promote(node: heir.rawValue), timeout: timeout)
    }
}
