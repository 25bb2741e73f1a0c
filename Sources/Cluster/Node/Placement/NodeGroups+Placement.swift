import Identifiers
import InstanceRecords
import Outcomes
import RaftCore
package import ReplicaCore
import StateMachine
import Synchronization

extension NodeGroups {
    /// The members of the cluster.
    package var membership: Membership { cluster.view.withLock { $0.membership } }

    /// Nil without a placement table.
    var survey: PlacementSurvey? {
        guard let table = placement.table else { return nil }
        let directory = placement.directory.withLock { $0 }
        let members = membership.configuration.allMembers
        var survey = PlacementSurvey(table, members: members, directory: directory, slots: placement.slots)
        survey.sites = sites?.labels.compactMapValues(\.site) ?? [:]
        return survey
    }

    /// How many groups `LeadershipMonitor` has still to hand over, on all nodes together.
    func leadersToMove(_ survey: PlacementSurvey, reach: MemberReach) -> Int {
        let (planned, labels) = (placement.plannedLeaders(of: survey.table), sites?.labels ?? [:])
        return survey.leadersToMove { group, voters in
            NodeLabels.preferredLeader(of: group, voters: voters, labels: labels, reach: reach) ?? planned[group]
        }
    }

    /// A first table, which has every group where it is; nil while that is not known.
    var presentPlacement: PlacementTable? {
        let voters = instances.map(\.sight.members.voters)
        return voters.contains { $0.isEmpty } ? nil : PlacementTable(voters: voters)
    }

    /// Has group 0 take a table as the next version of the one that it was made from.
    func store(_ table: PlacementTable, timeout: Duration) async -> RequestOutcome {
        let layout = ClusterLayoutRecord(version: table.version + 1, counts: table.counts, content: table.content)
        return await cluster.requests.ask(.command(coordinator.changeLayout(layout)), timeout: timeout)
    }
}
