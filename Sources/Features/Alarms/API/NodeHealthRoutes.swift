import Alarms
import Basics
import Gateway
import HTTPAPI
import StateMachine

/// The members, as the failure detector of this node sees them.
enum NodeHealthRoutes {
    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/nodes",
            "List all nodes as this one sees them",
            needs: .monitoring,
            gives: WatchedNodes.shape,
            note: "As of each member's last heartbeat",
            handler: list
        )
    ]

    /// Includes the data of each member's last heartbeat.
    @Sendable
    private static func list(_ call: Call) async throws -> Response {
        let picture = try call.health().picture
        let (leaders, commits) = (picture.leaders, picture.commitIndexes)
        let items = picture.nodes.map { entry in
            let peers = (entry.heartbeat?.peers ?? []).map {
                WatchedPeer(
                    nodeID: $0.node.rawValue,
                    state: "\($0.liveness)",
                    roundTripMicroseconds: $0.roundTripMicroseconds
                )
            }
            let replicas = (entry.heartbeat?.replicas ?? []).map { replica in
                let newest = max(commits[replica.group] ?? .zero, replica.appliedIndex)
                return WatchedReplica(
                    group: replica.group.rawValue,
                    isLeader: leaders[replica.group] == entry.node,
                    term: replica.term.rawValue,
                    commitIndex: replica.commitIndex.rawValue,
                    appliedIndex: replica.appliedIndex.rawValue,
                    behind: newest.rawValue - replica.appliedIndex.rawValue,
                    commands: replica.commands
                )
            }
            return WatchedNode(
                nodeID: entry.node.rawValue,
                site: entry.member.site,
                role: entry.member.isVoter ? "voter" : "learner",
                state: "\(entry.liveness)",
                version: entry.heartbeat?.version,
                sees: peers,
                groups: replicas
            )
        }
        return .message(
            WatchedNodes(seenBy: picture.observer.rawValue, hasQuorum: picture.hasQuorum == true, items: items)
        )
    }
}
