import Basics

/// Whose turn it is to notify a channel: the leader's of group 0, and then that of the other nodes by id.
extension ClusterHealth {
    /// The nodes that the observer hears, and whose turn comes before its own.
    func earlierSenders(leader: NodeID?) -> [Heartbeat] {
        guard leader != observer, self[observer]?.heartbeat != nil else { return [] }
        return nodes.filter { $0.node == leader || $0.node < observer }.compactMap(\.heartbeat)
    }

    /// Whether the observer's alarms are as recent as the leader's were at its last heartbeat.
    func hasApplied(allOf leader: NodeID) -> Bool {
        func replica(on node: NodeID) -> ReplicaProgress? {
            nodes.first { $0.node == node }?.heartbeat?.replicas.first { $0.group == .cluster }
        }
        guard leader != observer else { return true }
        guard let own = replica(on: observer), let leading = replica(on: leader) else { return false }
        return own.appliedIndex >= leading.commitIndex
    }
}

extension Heartbeat {
    /// Whether the node has the channel, and has not failed to deliver what is pending.
    func reaches(_ route: AlarmRoute) -> Bool {
        channels.contains(route.channel)
            && !findings.contains { $0.isOf(.channelFailing) && $0.id == route.failure("").id }
    }
}
