import Basics
import Gateway
import ReplicaCore
import System

/// The file `members` of a data folder: the last known addresses of the cluster's members. The state has them too, but
/// a node with a damaged state needs this copy to fetch a replacement.
enum MemberAddresses {
    private static let fileName = "members"
    private static let bytesLimit = 64 << 10

    /// Blocks. A failure is only logged, since the node still has the addresses that it was formatted with.
    static func keep(_ membership: Membership, in folder: String, logger: Logger) {
        guard !membership.addresses.isEmpty, load(in: folder) != membership.addresses else { return }
        do {
            try DataFolder.writeDurably(membership.encoded(), to: fileName, in: folder)
            var moves = AddressMoves(in: folder)
            if moves.forget(settledIn: membership) { try moves.keep(in: folder) }
        } catch {
            logger.warning("cannot save the addresses of the other nodes", metadata: ["error": "\(error)"])
        }
    }

    /// The other members as the cluster last listed them, or else as they were when the folder was formatted.
    static func listed(in folder: String, _ settings: ClusterSettings) -> [ClusterMember] {
        let known = load(in: folder).compactMap { entry in
            NodeAddress(entry.text).map { ClusterMember(node: entry.node.rawValue, address: $0) }
        }
        return (known.isEmpty ? settings.members : known).filter { $0.node != settings.nodeID }
    }

    /// The same, at the addresses to which they have moved.
    static func read(in folder: String, _ settings: ClusterSettings) -> [ClusterMember] {
        let moves = AddressMoves(in: folder)
        return listed(in: folder, settings).map { ClusterMember(node: $0.node, address: moves.address(of: $0)) }
    }

    private static func load(in folder: String) -> [Membership.Address] {
        guard let bytes = try? DataFolder.readFile("\(folder)/\(fileName)", limit: bytesLimit) else { return [] }
        return (try? Membership(decoding: bytes))?.addresses ?? []
    }
}
