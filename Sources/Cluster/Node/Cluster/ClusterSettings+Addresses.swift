package import Gateway
import Glibc
import Networking

/// Where a node listens, and how it moves to another address (`docs/internals/raft.md`).
extension ClusterSettings {
    /// The host to bind. Debian maps a machine's own name to 127.0.1.1, where no other machine could reach it. Blocks.
    var bindHost: String {
        guard NetworkAddress(ip: listen.host, port: 0) == nil,
            let found = try? NetworkAddress.resolve(listen.host, port: 0),
            found.contains(where: { $0.ip == "127.0.1.1" })
        else { return listen.host }
        return "0.0.0.0"
    }

    /// Says so if a name other than `localhost` makes the node listen on loopback only. Blocks.
    var loopbackWarning: String? {
        let host = bindHost
        guard NetworkAddress(ip: host, port: 0) == nil, host.split(separator: ".").last != "localhost",
            let ip = (try? NetworkAddress.resolve(host, port: 0))?.first?.ip, ip.hasPrefix("127.") || ip == "::1"
        else { return nil }
        return
            "'\(host)' is \(ip) on this machine, so other machines cannot reach this node. Correct /etc/hosts, or run "
            + "'thalweg cluster set-address --listen 0.0.0.0:\(listen.port)'"
    }

    /// Gives a stopped node new addresses for itself and for other members. Can be repeated.
    ///
    /// - Parameters:
    ///   - address: this node's, unless it stays or is among `members`.
    ///   - listen: nil to let it follow the address.
    /// - Returns: the new settings.
    /// - Throws: `DataFolderError`. The node then still has its old address.
    package static func move(folder: String, to address: NodeAddress?, members: [ClusterMember], listen: NodeAddress?)
        throws -> ClusterSettings
    {
        guard var settings = try load(folder: folder) else {
            throw DataFolderError("'\(folder)' is not the data folder of a cluster's node. Correct --data")
        }
        try ClusterOpening.checkOwner(of: folder)
        guard !DataFolder.isLocked(folder) else { throw DataFolderError("A server uses '\(folder)'. Stop it first") }
        let lock = try DataFolder.lockFolder(folder)
        defer { close(lock) }
        let given = members + (address.map { [ClusterMember(node: settings.nodeID, address: $0)] } ?? [])
        let listed = MemberAddresses.listed(in: folder, settings)
        var moves = AddressMoves(in: folder)
        var own = settings.address
        for (index, member) in given.enumerated() {
            guard !given[..<index].contains(where: { $0.node == member.node && $0 != member }) else {
                throw DataFolderError("Node \(member.node) is given two addresses. Give it one")
            }
            if member.node == settings.nodeID {
                own = member.address
            } else if let known = listed.first(where: { $0.node == member.node }) {
                moves.move(known, to: member.address)
            } else {
                let nodes = listed.map { "\($0.node)" }.joined(separator: ", ")
                throw DataFolderError(
                    "Node \(member.node) is not among the other members (\(nodes)). Correct --members"
                )
            }
        }
        let others = listed.map { ClusterMember(node: $0.node, address: moves.address(of: $0)) }
        try check(others + [ClusterMember(node: settings.nodeID, address: own)])
        settings.listen = listen ?? settings.listenAddress(following: own)
        settings.address = own
        try moves.keep(in: folder)
        try settings.save(in: folder)
        return settings
    }

    /// Whichever of host and port was the advertised one stays so.
    private func listenAddress(following new: NodeAddress) -> NodeAddress {
        let host = listen.host == address.host ? new.host : listen.host
        let port = listen.port == address.port ? new.port : listen.port
        return NodeAddress(host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)") ?? new
    }
}
