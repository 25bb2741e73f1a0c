package import ClusterTransport
import Gateway
package import Identifiers
import Logging
import RaftCore
package import ReplicaCore
import StateStore
import Synchronization

/// What connects a node with the others: where they are, and the way to them. What comes from them goes to
/// `PeerTraffic`.
package final class ClusterLink: Sendable {
    private let transport = Mutex<ClusterTransport?>(nil)
    private let connected = Mutex<Set<NodeID>>([])
    /// Addresses by group, and those the node was given before it knew any group's members.
    private let addresses: Mutex<(groups: [GroupID: Membership], seeds: [NodeID: PeerAddress])>
    /// Who refuses this node because another has its identity.
    let conflict = IdentityConflict()
    let sites = SiteDirectory()
    /// Which data folders the others have.
    private let directories: PeerDirectories
    let node: NodeID
    /// Of the states, commands and answers that other nodes send.
    let schema: Schema
    private let logger: Logger

    /// - Parameter seeds: where others are who know where the members are.
    init(node: NodeID, directories: PeerDirectories, seeds: [NodeID: PeerAddress], schema: Schema, logger: Logger) {
        self.schema = schema
        self.directories = directories
        self.addresses = Mutex(([:], seeds))
        self.node = node
        self.logger = logger
    }

    /// Knows where others are from the node's own settings.
    convenience init(_ settings: ClusterSettings, node: NodeID, folder: DataFolder, schema: Schema, logger: Logger)
        throws
    {
        var seeds: [NodeID: PeerAddress] = [:]
        for member in settings.members {
            seeds[NodeID(member.node)] = PeerAddress(host: member.address.host, port: UInt16(member.address.port))
        }
        let directories = try PeerDirectories(folder: folder.path, logger: logger)
        self.init(node: node, directories: directories, seeds: seeds, schema: schema, logger: logger)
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

    /// Whom this node reaches.
    package var reach: MemberReach { MemberReach(node: node, connected: connected.withLock { $0 }) }

    // MARK: Addresses

    /// - Parameter membership: nil for a group that this node has no replica of any more.
    /// - Returns: whether who refused this node for its identity is no member any more, and nobody else does.
    func membersChanged(_ group: GroupID, _ membership: Membership?) -> Bool {
        membersChanged([(group, membership)])
    }

    /// The same for many groups: each call looks at all that there are.
    func membersChanged(_ changes: [(group: GroupID, membership: Membership?)]) -> Bool {
        let members = addresses.withLock { known -> Set<NodeID>? in
            for (group, membership) in changes { known.groups[group] = membership }
            let all = known.groups.values.map { Set($0.configuration.allMembers) }
            // A node that joins does not know them before its first snapshots.
            return all.contains { $0.isEmpty } ? nil : all.reduce(into: []) { $0.formUnion($1) }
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

    /// Dials every member of any group; before the first members are known, those the node was told of.
    private func dial() {
        let peers = addresses.withLock { known -> [NodeID: PeerAddress] in
            var peers: [NodeID: PeerAddress] = [:]
            for group in known.groups.keys.sorted() {
                for address in known.groups[group]?.addresses ?? [] {
                    if let parsed = PeerAddress(address.text) { peers[address.node] = parsed }
                }
            }
            // A node that joins has no members until its first snapshot.
            return peers.isEmpty ? known.seeds : peers
        }
        transport.withLock { $0 }?.setPeers(peers.filter { $0.key != node })
    }

    // MARK: Sending

    func send(_ messages: [RaftMessage]) { transport.withLock { $0 }?.send(messages) }

    package func request(_ payload: [UInt8], to peer: NodeID, timeout: Duration) async throws -> [UInt8] {
        guard let transport = transport.withLock({ $0 }) else {
            throw TransportError(.notSent, "the node is starting")
        }
        return try await transport.request(payload, to: peer, timeout: timeout)
    }

    /// As `request`, for one who cannot wait: `finish` is called once, and must return at once.
    package func ask(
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

    /// Tells members something of this node's state. What is lost is said again if it matters.
    func tell(_ report: StateReport, of group: GroupID, to members: [NodeID]) {
        let payload = ForwardedRequest.stateReported(group: group, report).encoded()
        for member in members where member != node {
            Task { _ = try? await request(payload, to: member, timeout: .seconds(5)) }
        }
    }

    /// The transport itself, for downloads.
    package var files: ClusterTransport? { transport.withLock { $0 } }
}
