import ClusterTransport
import Identifiers
import Node
import Synchronization

/// Runs on a node without `--lake`, to tell those with it why nothing is written while this one leads.
struct MissingLake: NodeService {
    let node: NodeContext

    var peerHandlers: [PeerHandler] {
        [
            PeerHandler(LakeOrder.self) { [node] _, incoming in
                // An empty response makes the other node look for the leader again.
                guard node.groups.cluster.view.withLock({ $0.leader }) == node.node else { return incoming.reply([]) }
                let reason = "Node \(node.node) leads the cluster but has no --lake. Give all nodes the same --lake"
                incoming.reply(LakeAnswer.failed(reason).bytes)
            }
        ]
    }
}
