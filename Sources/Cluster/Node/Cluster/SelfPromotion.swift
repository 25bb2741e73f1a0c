import Gateway
import Glibc
import Identifiers
import Logs
import Outcomes
import RaftCore
import ReplicaCore

/// Requests the promotion of joined nodes to voters, so that the operator need not wait for them to catch up.
package enum SelfPromotion {
    /// This file exists until the nodes are voters. It lists them, or is empty for the folder's own node.
    static let fileName = "promote"

    /// Marks a folder that was just formatted.
    package static func request(folder: String) throws { try request([], folder: folder) }

    static func request(_ nodes: [NodeID], folder: String) throws {
        try DataFolder.writeDurably(nodes.map { "\($0)" }.joined(separator: " "), to: fileName, in: folder)
    }

    /// Retries until the leaders accept, which they do once a node has caught up.
    static func run(folder: DataFolder, administration: NodeAdministration, logger: Logger) async {
        let path = "\(folder.path)/\(fileName)"
        guard access(path, F_OK) == 0 else { return }
        let listed = DataFolder.readText(path)?.split(separator: " ").compactMap { UInt64($0) } ?? []
        var open = listed.isEmpty ? [administration.node] : listed.map { NodeID($0) }
        while !open.isEmpty, (try? await Task.sleep(for: .milliseconds(500))) != nil {
            for node in open {
                let members = administration.groups.membership.configuration
                // Without a vote here, there has been a switch-over, and the listed nodes are the standby again.
                let isWanted = members.allMembers.contains(node) && members.voters.contains(administration.node)
                if node == administration.node || members.allMembers.isEmpty || isWanted {
                    let outcome = await administration.change(.promote(node: node.rawValue), timeout: .seconds(10))
                    guard outcome == .done else { continue }
                    logger.notice("caught up and promoted to voter", metadata: ["node": "\(node)"])
                }
                open.removeAll { $0 == node }
                // A node must not be promoted again after a later switch-over.
                if open.isEmpty { unlink(path) } else { try? request(open, folder: folder.path) }
            }
        }
    }
}
