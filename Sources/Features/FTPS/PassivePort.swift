import HTTPAPI
import NIOCore
import NIOPosix
import NIOSSL

/// Waits for one data connection, on a random port and only from the address of its control connection. Its state
/// belongs to that connection's event loop.
final class PassivePort: @unchecked Sendable {
    /// Nearly all ports of a range would have to be taken for so many to fail.
    private static let attempts = 1_000

    private let control: Link
    private let settings: FTPSSettings
    private let connected: EventLoopPromise<Link>
    private var listener: (any Channel)?
    private var link: Link?
    private var isClosed = false

    init(for control: Link, _ settings: FTPSSettings) {
        (self.control, self.settings) = (control, settings)
        connected = control.channel.eventLoop.makePromise()
    }

    /// - Returns: the port's number; nil if none is free.
    func open() async -> Int? {
        let loop = control.channel.eventLoop
        let allocator = AdaptiveRecvByteBufferAllocator(minimum: 2_048, initial: 16_384, maximum: 262_144)
        let bootstrap = ServerBootstrap(group: loop)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.recvAllocator, value: allocator)
            .childChannelInitializer { channel in loop.makeCompletedFuture { try self.accept(channel) } }
        for number in settings.passivePorts.shuffled().prefix(Self.attempts) {
            guard var address = control.channel.localAddress else { break }
            address.port = number
            guard let listener = try? await bootstrap.bind(to: address).get() else { continue }
            loop.execute { self.adopt(listener) }
            return number
        }
        close()
        return nil
    }

    /// The connection, once its TLS handshake is complete.
    func connection() async throws -> Link {
        let link = try await connected.futureResult.get()
        try await link.awaitHandshake(until: .now() + settings.connectTimeout)
        // Frees the port for others. NIO drops a connection whose listener closes while it is being accepted.
        control.channel.eventLoop.execute { exchange(&self.listener, with: nil)?.close(promise: nil) }
        return link
    }

    /// Also ends a transfer. From any thread.
    func close() {
        let loop = control.channel.eventLoop
        guard loop.inEventLoop else { return loop.execute { self.close() } }
        isClosed = true
        connected.fail(Link.Failure.aborted)
        exchange(&listener, with: nil)?.close(promise: nil)
        let link = exchange(&link, with: nil)
        link?.interrupt(.aborted)
        link?.channel.close(promise: nil)
    }

    private func adopt(_ listener: any Channel) {
        self.listener = listener
        control.setInterruptHandler { [weak self] in self?.close() }
        let timer = listener.eventLoop.scheduleTask(in: settings.connectTimeout) { self.close() }
        connected.futureResult.whenComplete { _ in timer.cancel() }
    }

    /// Throwing closes the connection.
    private func accept(_ channel: any Channel) throws {
        guard !isClosed, link == nil, let address = channel.remoteAddress?.ipAddress,
            address == control.channel.remoteAddress?.ipAddress
        else { throw Link.Failure.aborted }
        try channel.pipeline.syncOperations.addHandler(settings.tls.makeHandler())
        let link = try Link(channel, .data, allowsMissingCloseNotify: settings.allowsMissingCloseNotify)
        self.link = link
        connected.succeed(link)
    }
}
