import ClusterTransport
package import Gateway
package import Identifiers
import Records

/// Tells what has changed in all groups of instances, on this node or not.
package struct NodeChanges: ChangeGateway {
    private let groups: NodeGroups
    /// By the number of the group.
    private let feeds: [GroupChanges]

    init(_ base: NodeBase) {
        groups = base.groups
        feeds = base.groups.possible.map { GroupChanges($0, base) }
    }

    package func changes(after positions: [GroupID: LogIndex]) async -> [ChangeRound] {
        var rounds: [ChangeRound] = []
        for runner in groups.instances {
            rounds += await feeds[Int(runner.group.rawValue)].changes(after: positions[runner.group])
        }
        return rounds
    }

    /// Answers a node that has no replica of the group. Nothing is passed on a second time.
    func answer(_ incoming: IncomingRequest, group: GroupID, after: LogIndex?) async {
        guard group != .cluster, let runner = groups[group], runner.isHosted, !runner.isElsewhere,
            (after?.rawValue ?? 0) <= UInt64(Int64.max)
        else { return incoming.refuse() }
        let rounds = await feeds[Int(group.rawValue)].changes(after: after)
        var writer = ByteWriter()
        writer.write(UInt64(rounds.count))
        for round in rounds { round.write(to: &writer) }
        incoming.reply(writer.bytes)
    }
}
