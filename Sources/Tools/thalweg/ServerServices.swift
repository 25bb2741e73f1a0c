import HTTPAPI
import IdentityFeature
import Logs
import Node
import Lifecycle
import UnixSignals

/// Transfers leadership to other nodes when the server shuts down.
struct LeadershipHandover: Service {
    var node: ThalwegNode

    func run() async throws {
        try? await gracefulShutdown()
        await node.handOver()
    }
}

/// Flushes the audit log after the last request has completed.
struct LastAuditEntries: Service {
    var gate: Gatekeeper?

    func run() async throws {
        try? await gracefulShutdown()
        await gate?.finish()
    }
}

/// Reads the certificates and the features' settings again on SIGHUP.
struct Reload: Service {
    var node: ThalwegNode
    var tls: ServerTLS?
    var logger: Logger

    func run() async throws {
        for await _ in await UnixSignalsSequence(trapping: .sighup).cancelOnGracefulShutdown() {
            reloadTLS()
            node.reloadCertificates()
            node.reloadServices()
        }
    }

    private func reloadTLS() {
        guard let tls else { return }
        do {
            try tls.reload()
            logger.notice("reloaded the certificate for clients")
        } catch {
            let text = "cannot reload the certificate for clients; the old one stays in use"
            logger.error("\(text)", metadata: ["error": "\(error)"])
        }
    }
}
