import Dispatch
import Glibc
import HTTPAPI
import IdentityFeature
import Node
import SetupFeature
import System

/// Transfers leadership to other nodes when the server shuts down.
struct LeadershipHandover: Service {
    var node: ThalwegNode

    func run() async throws {
        try? await stopRequested()
        await node.handOver()
    }
}

/// Flushes the audit log after the last request has completed.
struct LastAuditEntries: Service {
    var gate: Gatekeeper?

    func run() async throws {
        try? await stopRequested()
        await gate?.finish()
    }
}

/// Watches the directory, and takes requests to reset a password.
struct LoginUpkeep: Service {
    var node: ThalwegNode
    var gate: Gatekeeper?
    var logger: Logger

    func run() async throws {
        let task = Task { await IdentityFeature.keepLogins(of: node, gate: gate, logger: logger) }
        try? await stopRequested()
        task.cancel()
    }
}

/// Reads the certificates again when they renew themselves, and on SIGHUP with the features' settings.
struct Reload: Service {
    var node: ThalwegNode
    var tls: ServerTLS?
    /// The file that `tls` serves clients with.
    var certificate: String?
    var logger: Logger

    func run() async throws {
        if let certificate { node.noteClientCertificate(certificate) }
        await SetupFeature.keepKeys(with: node.services) { reloadCertificates() }
        let source = DispatchSource.makeSignalSource(signal: SIGHUP, queue: .global())
        source.setEventHandler {
            _ = reloadCertificates()
            node.reloadServices()
        }
        source.resume()
        defer { source.cancel() }
        try? await stopRequested()
    }

    private func reloadCertificates() -> Bool {
        let isReloaded = reloadTLS()
        return node.reloadCertificates() && isReloaded
    }

    private func reloadTLS() -> Bool {
        guard let tls, let certificate else { return true }
        do {
            try tls.reload()
            node.noteClientCertificate(certificate)
            logger.notice("reloaded the certificate for clients")
            return true
        } catch {
            let text = "cannot reload the certificate for clients; the old one stays in use"
            logger.error("\(text)", metadata: ["error": "\(error)"])
            return false
        }
    }
}
