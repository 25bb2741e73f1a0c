package import Basics
import ClusterCertificates
package import Gateway
package import Synchronization

/// The health data of a node's parts. Reading it never touches a disk.
package final class NodeVitals: Sendable {
    /// As last measured.
    package let figures = Mutex(NodeResources(startTime: NodeClock.wall.rawValue))
    /// Where people reach this node; nil until its port is open.
    package let clientURL = Mutex<String?>(nil)
    /// The certificate folder; nil for a single server.
    private let certificates: String?
    private let clock: NodeClock
    private let expiry = Mutex<Int64?>(nil)
    private let clientExpiry = Mutex<Int64?>(nil)
    private let backups = Mutex<(service: BackupService, since: WallTime)?>(nil)
    private let damageChecks = Mutex<[@Sendable () -> String?]>([])

    init(certificates: String?, clock: NodeClock) {
        self.certificates = certificates
        self.clock = clock
        readCertificates()
    }

    /// - Parameter check: describes a service's lost files, or returns nil. Must not block.
    package func watchDamage(_ check: @escaping @Sendable () -> String?) { damageChecks.withLock { $0.append(check) } }

    var damage: String? { damageChecks.withLock { $0 }.compactMap { $0() }.first }

    /// Starts tracking the age of backups, if they are scheduled.
    func watch(_ service: BackupService) { backups.withLock { $0 = (service, clock.now) } }

    var backupService: BackupService? { backups.withLock { $0?.service } }

    /// Nil without a schedule for backups.
    package var backupAgeSeconds: Int64? {
        guard let (service, since) = backups.withLock({ $0 }) else { return nil }
        let status = service.status
        guard status.interval != nil else { return nil }
        return (status.backups.last.map { clock.agreedDate - $0.time } ?? clock.now - since) / 1_000
    }

    /// The time of this node's oldest backup; nil if it takes none. While it sees none, its backup storage may only be
    /// out of reach, so any time is possible.
    package var earliestRestorePoint: WallTime? {
        backups.withLock { $0 }.map { $0.service.status.oldestTime ?? WallTime(0) }
    }

    /// Nil if this node takes no backups.
    package var backupStatus: BackupStatus? { backups.withLock { $0 }?.service.status }

    /// When the certificates in use stop working, in seconds since 1970.
    package var certificateExpiry: Int64? { expiry.withLock { $0 } }

    /// The same for the chain that clients are served with.
    package var clientCertificateExpiry: Int64? { clientExpiry.withLock { $0 } }

    func readClientCertificate(_ file: String) {
        guard let chain = try? CertificateSummary.read(file) else { return }
        clientExpiry.withLock { $0 = chain.compactMap(\.notAfter).min() }
    }

    /// Called when certificates are loaded: a renewed file does not count until then.
    func readCertificates() {
        guard let certificates, let all = try? CertificateSummary.read(certificates) else { return }
        let own = all.filter { $0.subject?.nodeID != nil }.compactMap { $0.notAfter }.min()
        // While an authority is being replaced, the old one is listed beside the new one.
        let authority = all.filter { $0.subject?.nodeID == nil }.compactMap { $0.notAfter }.max()
        expiry.withLock { $0 = [own, authority].compactMap { $0 }.min() }
    }
}
