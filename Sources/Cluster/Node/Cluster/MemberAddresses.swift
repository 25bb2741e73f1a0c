import Gateway
import Identifiers
import Logging
import ReplicaCore

/// The file `members` of a data folder: where the members of the cluster were when this node last heard of a change.
/// The state says the same, but a node whose state is damaged needs it to find whom to ask for another one.
enum MemberAddresses {
    private static let fileName = "members"
    private static let bytesLimit = 64 << 10

    /// Blocks. Without the file the node still knows those that it was formatted with, so a failure is only told.
    static func keep(_ membership: Membership, in folder: String, logger: Logger) {
        guard !membership.addresses.isEmpty, load(in: folder) != membership.addresses else { return }
        do {
            try DataFolder.writeDurably(membership.encoded(), to: fileName, in: folder)
        } catch {
            logger.warning("cannot save the addresses of the other nodes", metadata: ["error": "\(error)"])
        }
    }

    /// Empty if the file is missing or cannot be read.
    static func read(in folder: String) -> [ClusterMember] {
        load(in: folder).compactMap { entry in
            NodeAddress(entry.text).map { ClusterMember(node: entry.node.rawValue, address: $0) }
        }
    }

    private static func load(in folder: String) -> [Membership.Address] {
        guard let bytes = try? DataFolder.readFile("\(folder)/\(fileName)", limit: bytesLimit) else { return [] }
        return (try? Membership(decoding: bytes))?.addresses ?? []
    }
}
