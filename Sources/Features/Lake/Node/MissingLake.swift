import Basics
import Node
import Synchronization

/// Runs on a node without `--lake`, to tell those with it why nothing is written while this one leads.
struct MissingLake: NodeService {
    let node: NodeContext

    var peerHandlers: [PeerHandler] {
        [
            .atOnce(LakeOrder.self) { [node] _, _ in
                guard node.groups.cluster.view.withLock({ $0.leader }) == node.node else { return nil }
                return .failed("Node \(node.node) leads the cluster but has no --lake. Give all nodes the same --lake")
            }
        ]
    }
}
