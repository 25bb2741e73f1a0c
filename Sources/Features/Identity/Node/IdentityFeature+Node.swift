import Basics
import Gateway
import Identity
package import Node
import Records
import StateMachine
import Synchronization

extension IdentityFeature {
    package func nodeService(on node: NodeContext) -> (any NodeService)? {
        NodeIdentities(runner: node.groups.cluster, node: node.node, link: node.link)
    }
}

extension NodeIdentities: NodeService {
    func register(in services: inout Services) { services[(any IdentityGateway).self] = self }

    var peerHandlers: [PeerHandler] { [PeerHandler(ConfirmIdentities.self) { _, _ in await self.confirm() }] }

    func observer(of group: GroupID) -> (any StateObserver)? { group == .cluster ? IdentityObserver(self) : nil }
}

/// Responds once the node checks requests against all identity changes that are committed by now.
struct ConfirmIdentities: EmptyPeerRequest, Hashable {
    typealias Answer = Bool
    static let kind: UInt8 = 70
}

/// Publishes the committed identities. They are read again only when their version has changed.
private final class IdentityObserver: StateObserver {
    private let identities: NodeIdentities
    /// Of the state that they were last read from.
    private var read: (version: Int64, generation: UInt64) = (0, 0)

    init(_ identities: NodeIdentities) { self.identities = identities }

    func observe(_ replica: ObservedReplica) {
        // The scan reports what cannot be read. Until then nothing is confirmed.
        guard let version = try? IdentityRegistry.version(in: replica.state) else { return }
        if read != (version, replica.generation) {
            guard !replica.hasOpenBatch, let registry = try? IdentityRegistry(reading: replica.state) else { return }
            read = (version, replica.generation)
            identities.committed.withLock { $0.registry = registry }
        }
        identities.committed.withLock { [applied = replica.appliedIndex] in $0.index = applied }
    }
}

// A login stores its session and is audited.
extension ChangeIdentity: AccessCommand {}
extension NotePerson: AccessCommand {}
extension ForgetPerson: AccessCommand {}
extension AppendAudit: AccessCommand {}
