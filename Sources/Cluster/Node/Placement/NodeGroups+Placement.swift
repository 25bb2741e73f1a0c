import Basics
import InstanceRecords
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
        survey.isSingleServer = sites == nil
        return survey
    }

    /// The number of leadership transfers that `LeadershipMonitor` still has to make, on all nodes.
    func leadersToMove(_ survey: PlacementSurvey, reach: MemberReach) -> Int {
        let (planned, labels) = (placement.plannedLeaders(of: survey.table), sites?.labels ?? [:])
        return survey.leadersToMove { group, voters in
            NodeLabels.preferredLeader(of: group, voters: voters, labels: labels, reach: reach) ?? planned[group]
        }
    }

    /// An initial table that leaves every group where it is; nil until their members are known.
    var presentPlacement: PlacementTable? {
        let voters = instances.map(\.topology.members.voters)
        return voters.contains { $0.isEmpty } ? nil : PlacementTable(voters: voters)
    }

    /// The first table of a cluster whose one group has been on every member.
    func firstPlacement(standby: Set<NodeID>) -> PlacementTable? {
        guard var table = presentPlacement else { return nil }
        // An operator who chose five voters wants to survive the loss of two.
        if table.rows[0].voters.count >= 5 { table.replicationFactor = 5 }
        table.standby = standby
        let learners = Array(standby.sorted().prefix(table.replicationFactor))
        for place in table.rows.indices { table.rows[place].learners = learners }
        return table
    }

    /// Stores a table in group 0 as the successor of the version that it was derived from.
    func store(_ table: PlacementTable, timeout: Duration) async -> RequestOutcome {
        let layout = ClusterLayoutRecord(version: table.version + 1, counts: table.counts, content: table.content)
        return await cluster.requests.ask(.command(coordinator.changeLayout(layout)), timeout: timeout)
    }
}
