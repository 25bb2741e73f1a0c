import Basics
package import ClusterTransport
import Gateway
import RaftCore
package import ReplicaCore
import StateStore
import Synchronization
import System

/// Holds the peers' addresses and sends messages to them. `PeerTraffic` handles incoming messages.
package final class ClusterLink: Sendable {
    private let transport = Mutex<ClusterTransport?>(nil)
    private let connected = Mutex<Set<NodeID>>([])
    /// Member addresses by group, and the seed addresses used before any membership is known.
    private let addresses: Mutex<(groups: [GroupID: Membership], seeds: [NodeID: PeerAddress])>
    private let moves: Mutex<AddressMoves>
    /// The peers that reject this node because another process has its identity.
    let conflict = IdentityConflict()
    let sites = SiteDirectory()
    /// The data folder id of each peer.
    private let directories: PeerDirectories
    let node: NodeID
    /// See `ClusterSettings.epoch`.
    package let epoch: Int64
    /// Decodes the states, commands and responses that other nodes send.
    let schema: Schema
    private let logger: Logger

    /// - Parameter seeds: the addresses to dial until the membership is known.
    init(
        node: NodeID,
        epoch: Int64 = 0,
        directories: PeerDirectories,
        seeds: [NodeID: PeerAddress],
        moves: AddressMoves,
        schema: Schema,
        logger: Logger
    ) {
        self.epoch = epoch
        self.schema = schema
        self.directories = directories
        self.addresses = Mutex(([:], seeds))
        self.moves = Mutex(moves)
        self.node = node
        self.logger = logger
    }

    /// Takes the seed addresses from the node's settings.
    convenience init(_ settings: ClusterSettings, node: NodeID, folder: DataFolder, schema: Schema, logger: Logger)
        throws
    {
        var seeds: [NodeID: PeerAddress] = [:]
        for member in MemberAddresses.read(in: folder.path, settings) {
            seeds[NodeID(member.node)] = PeerAddress(host: member.address.host, port: UInt16(member.address.port))
        }
        let peers = try PeerDirectories(folder: folder.path, logger: logger)
        self.init(
            node: node,
            epoch: settings.epoch,
            directories: peers,
            seeds: seeds,
            moves: AddressMoves(in: folder.path),
            schema: schema,
            logger: logger
        )
    }

    /// Binds the node's address and starts to listen and to dial.
    func start(_ settings: TransportConfiguration, traffic: PeerTraffic) throws {
        var configuration = settings
        configuration.directories = directories
        let transport = try ClusterTransport(configuration: configuration, handler: traffic, logger: logger)
        self.transport.withLock { $0 = transport }
        transport.start()
        dial()
    }

    func stop() async { await transport.withLock { $0 }?.stop() }

    func reloadCertificates() throws { try transport.withLock { $0 }?.reloadCertificates() }

    func status() async -> [TransportPeerStatus] { await transport.withLock { $0 }?.status() ?? [] }

    func note(_ peer: NodeID, isConnected: Bool) {
        sites.connectionChanged(with: peer)
        connected.withLock { if isConnected { $0.insert(peer) } else { $0.remove(peer) } }
    }

    /// The peers that this node is connected to.
    package var reach: MemberReach { MemberReach(node: node, connected: connected.withLock { $0 }) }

    // MARK: Addresses

    /// - Parameter membership: nil if this node no longer has a replica of the group.
    /// - Returns: whether an identity conflict has ended, because all peers that reported it were removed.
    func membersChanged(_ group: GroupID, _ membership: Membership?) -> Bool {
        membersChanged([(group, membership)])
    }

    /// Updates many groups at once, since each call visits all groups.
    func membersChanged(_ changes: [(group: GroupID, membership: Membership?)]) -> Bool {
        let members = addresses.withLock { known -> Set<NodeID>? in
            for (group, membership) in changes { known.groups[group] = membership }
            let all = known.groups.values.map { Set($0.configuration.allMembers) }
            // A joining node does not know the members before its first snapshots.
            return all.contains { $0.isEmpty } ? nil : all.reduce(into: []) { $0.formUnion($1) }
        }
        for case (.cluster, let membership?) in changes where !membership.addresses.isEmpty {
            moves.withLock { _ = $0.forget(settledIn: membership) }
        }
        var isOver = false
        if let members {
            directories.setMembers(members)
            isOver = conflict.keepMembers(members)
            transport.withLock { $0 }?.rememberDirectories()
        }
        dial()
        return isOver
    }

    /// Dials every member of any group, or the seeds until members are known.
    private func dial() {
        let moves = moves.withLock { $0 }
        let peers = addresses.withLock { known -> [NodeID: PeerAddress] in
            var peers: [NodeID: PeerAddress] = [:]
            // Group 0 comes last, since only it learns of new addresses.
            for group in known.groups.keys.sorted(by: >) {
                for entry in known.groups[group]?.addresses ?? [] {
                    guard let listed = NodeAddress(entry.text) else { continue }
                    let address = moves.address(of: ClusterMember(node: entry.node.rawValue, address: listed))
                    peers[entry.node] = PeerAddress(host: address.host, port: UInt16(address.port))
                }
            }
            // A node that joins has no members until its first snapshot.
            return peers.isEmpty ? known.seeds : peers
        }
        transport.withLock { $0 }?.setPeers(peers.filter { $0.key != node })
    }

    // MARK: Sending

    func send(_ messages: [RaftMessage]) { transport.withLock { $0 }?.send(messages) }

    func request(_ payload: [UInt8], to peer: NodeID, timeout: Duration) async throws -> [UInt8] {
        guard let transport = transport.withLock({ $0 }) else {
            throw TransportError(.notSent, "the node is starting")
        }
        return try await transport.request(payload, to: peer, timeout: timeout)
    }

    /// Like `request`, with a callback. `finish` is called once and must not block.
    func ask(
        _ payload: [UInt8],
        of peer: NodeID,
        timeout: Duration,
        as ticket: RequestTicket,
        finish: @escaping @Sendable (Result<[UInt8], TransportError>) -> Void
    ) {
        guard let transport = transport.withLock({ $0 }) else {
            return finish(.failure(TransportError(.notSent, "the node is starting")))
        }
        transport.ask(payload, of: peer, timeout: timeout, as: ticket, finish: finish)
    }

    func cancel(_ ticket: RequestTicket) { transport.withLock { $0 }?.cancel(ticket) }

    /// Sends a state report to members. Best effort: the replica repeats reports that matter.
    func notify(_ report: StateReport, of group: GroupID, to members: [NodeID]) {
        let notice = StateReportNotice(group: group, report: report)
        for member in members where member != node {
            Task { _ = try? await ask(notice, of: member, timeout: .seconds(5)) }
        }
    }

    /// The underlying transport, for file downloads.
    package var files: ClusterTransport? { transport.withLock { $0 } }
}
