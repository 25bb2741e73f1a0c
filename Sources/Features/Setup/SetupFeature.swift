import AlarmsFeature
import ClusterCertificates
import FeatureKit
package import Gateway
package import HTTPAPI
import Invitations
package import Node
package import StateMachine

/// Clusters that `cluster setup` has made: they admit nodes by token, and renew their own certificates.
package struct SetupFeature: Feature {
    package init() {}

    package var module: Module? { .invitations }
    package var routes: [Route] {
        JoinRoutes.routes + InvitationRoutes.routes + [MachineAccess.route] + KeyRoutes.routes
    }
    package var backupContent: (any BackupContent)? { KeysBackup() }

    package func nodeService(on node: NodeContext) throws -> (any NodeService)? {
        guard let settings = try ClusterSettings.load(folder: node.folder.path) else { return nil }
        guard let keyring = try KeyFolder(settings.certificates).keyring() else { return KeylessNode() }
        return try KeyKeeper(keyring, settings, on: node)
    }

    /// Call it before certificates are loaded: the node may have been off for long, or have a new address.
    package static func renewCertificate(data: String) throws {
        // The node reports a folder that it cannot use.
        guard let settings = try? ClusterSettings.load(folder: data) else { return }
        let folder = KeyFolder(settings.certificates)
        guard let keyring = try folder.keyring() else { return }
        let hosts = [try? HostName(settings.address.host)].compactMap { $0 }
        try folder.update(by: keyring, node: settings.nodeID, hosts: hosts, now: UTCTime.now())
    }

    /// Throws unless the node could start with its key folder. Changes nothing.
    package static func checkKeys(data: String) throws {
        // With a keyring, a start issues the node's certificate.
        guard let settings = try ClusterSettings.load(folder: data),
            try KeyFolder(settings.certificates).keyring() == nil
        else { return }
        let identity = try CertificateFolder.read(settings.certificates)
        try settings.check(certificateCluster: "\(identity.clusterID)", certificateNode: identity.nodeID)
    }

    /// Whether the node passes its keys on to new nodes and to recovery kits, so that its key files are its own.
    package static func managesKeys(with services: Services) -> Bool { services[KeyKeeper.self] != nil }

    /// Gives these keys to new nodes and recovery kits from now on.
    package static func note(secretsKeys: [String], with services: Services) async {
        await services[KeyKeeper.self]?.note(secretsKeys: secretsKeys)
    }

    /// - Parameter reload: takes the certificate files into use, and returns whether it could.
    package static func keepKeys(with services: Services, reload: @escaping @Sendable () -> Bool) async {
        await services[KeyKeeper.self]?.begin(health: services[(any HealthGateway).self], reload: reload)
    }
}

/// The files that the options of `serve` name.
package struct KeyFiles: Sendable {
    package let secrets: String?
    let backups: String?
    /// The certificate that clients are served with.
    let clients: String?

    package init(secrets: String?, backups: String?, clients: String?) {
        self.secrets = secrets
        self.backups = backups
        self.clients = clients
    }
}
