import Basics
import Gateway
import Glibc
import RaftCore
import ReplicaCore
import StateMachine
import Synchronization
import System

/// Requests the promotion of joined nodes to voters, so that the operator need not wait for them to catch up.
package enum SelfPromotion {
    /// This file exists until the nodes are voters. It lists them, or is empty for the folder's own node.
    static let fileName = "promote"
    /// In place of a list: the folder's node gets a vote only if the cluster needs one.
    private static let ifNeeded = "if-needed"

    /// Marks a folder that was just formatted, whose node is to get the role that the cluster chooses.
    package static func requestRole(folder: String) throws {
        try DataFolder.writeDurably(ifNeeded, to: fileName, in: folder)
    }

    static func asksForRole(in folder: String) -> Bool { DataFolder.readText("\(folder)/\(fileName)") == ifNeeded }

    /// Marks a folder that was just formatted.
    package static func request(folder: String) throws { try request([], folder: folder) }

    static func request(_ nodes: [NodeID], folder: String) throws {
        try DataFolder.writeDurably(nodes.map { "\($0)" }.joined(separator: " "), to: fileName, in: folder)
    }

    /// Retries until the leaders accept, which they do once a node has caught up.
    static func run(folder: DataFolder, administration: NodeAdministration, logger: Logger) async {
        let path = "\(folder.path)/\(fileName)"
        guard access(path, F_OK) == 0 else { return }
        // A node that stops is still joining when it returns.
        defer { if !Task.isCancelled { administration.groups.placement.isJoining.store(false, ordering: .relaxed) } }
        if asksForRole(in: folder.path), await awaitRole(administration) {
            unlink(path)
            return logger.notice("caught up and joined the main site")
        }
        let listed = DataFolder.readText(path)?.split(separator: " ").compactMap { UInt64($0) } ?? []
        var open = listed.isEmpty ? [administration.node] : listed.map { NodeID($0) }
        await waitUntil(pause: .milliseconds(500), sleepsFirst: true) {
            for node in open {
                let members = administration.groups.membership.configuration
                // Without a vote here, there has been a switch-over, and the listed nodes are the standby again.
                let isWanted = members.allMembers.contains(node) && members.voters.contains(administration.node)
                if node == administration.node || members.allMembers.isEmpty || isWanted {
                    let outcome = await administration.apply(.promote(node: node.rawValue), timeout: .seconds(10))
                    guard outcome == .done else { continue }
                    logger.notice("caught up and promoted to voter", metadata: ["node": "\(node)"])
                }
                open.removeAll { $0 == node }
                // A node must not be promoted again after a later switch-over.
                if open.isEmpty { unlink(path) } else { try? request(open, folder: folder.path) }
            }
            return open.isEmpty
        }
    }

    /// Waits for `GrowthKeeper`.
    ///
    /// - Returns: false if the cluster's feature level is too low for that, or the task is cancelled.
    private static func awaitRole(_ administration: NodeAdministration) async -> Bool {
        let (groups, node) = (administration.groups, administration.node)
        var hasLevel = true
        let isSettled = await waitUntil(pause: .milliseconds(100), sleepsFirst: true) {
            let members = groups.membership.configuration
            guard members.allMembers.contains(node), !members.isJoint else { return false }
            hasLevel = groups.clusterLevel >= GrowthKeeper.level
            guard hasLevel else { return true }
            guard groups.placement.isInUse else {
                return groups.all.allSatisfy { $0.topology.members.voters.contains(node) }
            }
            guard let survey = groups.survey, survey.isCurrent, !survey.table.standby.contains(node),
                let wanted = administration.voterPlanner?.wanted
            else { return false }
            return members.voters.contains(node) || members.voters.count >= wanted
        }
        return isSettled && hasLevel
    }
}
