import Dispatch
import Glibc
import HTTPAPI
import IdentityFeature
import Lifecycle
import Logs
import Node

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

/// Reads the certificates and the features' settings again on SIGHUP.
struct Reload: Service {
    var node: ThalwegNode
    var tls: ServerTLS?
    var logger: Logger

    func run() async throws {
        let source = DispatchSource.makeSignalSource(signal: SIGHUP, queue: .global())
        source.setEventHandler {
            reloadTLS()
            node.reloadCertificates()
            node.reloadServices()
        }
        source.resume()
        defer { source.cancel() }
        try? await stopRequested()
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
