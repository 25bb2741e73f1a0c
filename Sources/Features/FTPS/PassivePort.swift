import HTTPAPI
import Networking

/// Waits for one data connection, on a random port and only from the address of its control connection. Its state
/// belongs to that connection's loop.
final class PassivePort: @unchecked Sendable {
    /// Nearly all ports of a range would have to be taken for so many to fail.
    private static let attempts = 1_000

    private let control: Link
    private let settings: FTPSSettings
    private var listener: Listener?
    private var timer: LoopTimer?
    private var link: Link?
    private var waiter: CheckedContinuation<Link?, Never>?
    private var isClosed = false

    init(for control: Link, _ settings: FTPSSettings) { (self.control, self.settings) = (control, settings) }

    /// - Returns: the port's number; nil if none is free.
    func open() async -> Int? {
        guard var address = control.localAddress else { return nil }
        for number in settings.passivePorts.shuffled().prefix(Self.attempts) {
            address.port = number
            guard let listener = try? Listener(address: address) else { continue }
            await control.loop.perform { self.adopt(listener) }
            return number
        }
        return nil
    }

    /// The connection, once its TLS handshake is complete.
    func connection() async throws -> Link {
        let accepted: Link? = await withCheckedContinuation { continuation in
            control.loop.execute { [self] in
                if link != nil || isClosed { continuation.resume(returning: link) } else { waiter = continuation }
            }
        }
        guard let accepted else { throw Link.Failure.aborted }
        try await accepted.awaitHandshake(until: .now + settings.connectTimeout)
        return accepted
    }

    /// Also ends a transfer. From any thread.
    func close() {
        guard control.loop.isCurrent else { return control.loop.execute { self.close() } }
        isClosed = true
        stopWaiting()
        link?.interrupt(.aborted)
        link?.close()
    }

    private func adopt(_ listener: Listener) {
        self.listener = listener
        listener.start(limit: .max, on: [control.loop]) { self.accept($0) }
        timer = control.loop.after(settings.connectTimeout) { self.close() }
        control.setInterruptHandler { [weak self] in self?.close() }
    }

    private func accept(_ stream: ByteStream) {
        guard !isClosed, link == nil, stream.remoteAddress.bytes == control.remoteAddress.bytes else {
            return stream.abort()
        }
        if let users = settings.localUsers {
            let user = stream.localAddress.flatMap { SocketOwner.user(at: stream.remoteAddress, connectedTo: $0) }
            guard users.contains(user) else { return stream.abort() }
        }
        stream.startTLS(settings.tls.context)
        link = Link(stream, .data, allowsMissingCloseNotify: settings.allowsMissingCloseNotify)
        stopWaiting()
    }

    /// Frees the port for others.
    private func stopWaiting() {
        listener.take()?.stop()
        timer.take()?.cancel()
        waiter.take()?.resume(returning: link)
    }
}
