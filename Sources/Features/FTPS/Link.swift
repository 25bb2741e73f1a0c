import HTTPAPI
import NIOCore
import NIOSSL
import NIOTLS

/// A control or data connection, for one task that reads and writes with time limits. Its state belongs to the
/// channel's event loop.
final class Link: ChannelDuplexHandler, @unchecked Sendable {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer

    enum Role {
        /// Is read line by line.
        case control
        case data
    }

    enum Failure: Error {
        /// Includes an end without TLS's closing alert, since whatever was sent may then be cut off.
        case broken
        case timedOut
        case aborted
        case lineTooLong
        case shutdown
    }

    static let lineBytes = 4_096
    /// A client that crashes closes its control connection too, which must get the time to interrupt the upload.
    private static let crashWait = TimeAmount.milliseconds(500)

    let channel: any Channel
    /// Called on the event loop when the client sends ABOR, or the connection ends.
    private var onInterrupt: (@Sendable () -> Void)?
    private let role: Role
    private let allowsMissingCloseNotify: Bool
    private var isAwaitingCrash = false
    private var queue = CircularBuffer<ByteBuffer>()
    private var queuedBytes = 0
    private var unfinishedLine = ByteBuffer()
    private var isReadHeld = false
    private var isSecure = false
    private var end: Result<Void, Failure>?
    /// Returns whether its wait is over.
    private var waiter: (() -> Bool)?

    /// Must be called on the event loop.
    init(_ channel: any Channel, _ role: Role, allowsMissingCloseNotify: Bool = false) throws {
        (self.channel, self.role, self.allowsMissingCloseNotify) = (channel, role, allowsMissingCloseNotify)
        try channel.pipeline.syncOperations.addHandler(self)
    }

    // MARK: For the task

    /// The next line of a control connection, or all that has arrived on a data connection. Empty at a regular end.
    func receive(until deadline: NIODeadline) async throws -> [ByteBuffer] {
        try await wait(until: deadline) { [self] in
            guard !queue.isEmpty else { return end?.map { [] } }
            let taken = (0..<(role == .control ? 1 : queue.count)).map { _ in queue.removeFirst() }
            queuedBytes -= taken.reduce(0) { $0 + Self.weight($1) }
            if isReadHeld, !isFull {
                isReadHeld = false
                // Later, because reading can deliver data before this returns.
                channel.eventLoop.execute { self.channel.read() }
            }
            return .success(taken)
        }
    }

    func awaitHandshake(until deadline: NIODeadline) async throws {
        try await wait(until: deadline) { [self] in isSecure ? .success(()) : end }
    }

    func send(_ buffer: ByteBuffer, within limit: TimeAmount) async throws {
        try await complete(channel.writeAndFlush(buffer), within: limit)
    }

    /// Tells the client that all data has been sent. It may have closed the connection already, knowing the size.
    func finish(within limit: TimeAmount) async { try? await complete(channel.close(mode: .output), within: limit) }

    /// Sends the reply in clear text, and speaks TLS from the next byte on.
    ///
    /// - Returns: false, and does neither, if more has arrived already: it would pass for protected commands.
    func startTLS(_ tls: ServerTLS, after reply: ByteBuffer) async throws -> Bool {
        try await channel.eventLoop.submit { [self] in
            guard queue.isEmpty, unfinishedLine.readableBytes == 0, end == nil else { return false }
            channel.writeAndFlush(reply, promise: nil)
            try channel.pipeline.syncOperations.addHandler(tls.makeHandler(), position: .first)
            return true
        }.get()
    }

    /// Makes reading fail, from any thread. Commands that wait are dropped, but data stays for a resumed upload.
    func interrupt(_ failure: Failure) {
        guard channel.eventLoop.inEventLoop else { return channel.eventLoop.execute { self.interrupt(failure) } }
        if role == .control { queue.removeAll() }
        // Clients that give up close the data connection regularly too.
        if case .success = end { end = nil }
        settle(.failure(failure))
    }

    private func complete(_ operation: EventLoopFuture<Void>, within limit: TimeAmount) async throws {
        let done = channel.eventLoop.makePromise(of: Void.self)
        operation.cascade(to: done)
        let timer = channel.eventLoop.scheduleTask(in: limit) { done.fail(Failure.timedOut) }
        defer { timer.cancel() }
        do { try await done.futureResult.get() } catch { throw Failure.broken }
    }

    private func wait<Value: Sendable>(
        until deadline: NIODeadline,
        _ poll: @escaping @Sendable () -> Result<Value, Failure>?
    ) async throws -> Value {
        try await withCheckedThrowingContinuation { (continuation: CheckedContinuation<Value, any Error>) in
            channel.eventLoop.execute { [self] in
                // A client that always has another command ready must not outlast the time for its login.
                if NIODeadline.now() > deadline { interrupt(.timedOut) }
                if let result = poll() { return continuation.resume(with: result) }
                let timer = channel.eventLoop.scheduleTask(deadline: deadline) { self.settle(.failure(.timedOut)) }
                waiter = {
                    guard let result = poll() else { return false }
                    timer.cancel()
                    continuation.resume(with: result)
                    return true
                }
            }
        }
    }

    // MARK: On the event loop

    private static func weight(_ buffer: ByteBuffer) -> Int { buffer.capacity + 64 }

    private var isFull: Bool { queuedBytes > (role == .control ? 64 << 10 : 2 << 20) }

    private func wake() { if waiter?() == true { waiter = nil } }

    private func settle(_ result: Result<Void, Failure>) {
        end = end ?? result
        exchange(&onInterrupt, with: nil)?()
        wake()
    }

    /// Runs at once if the connection has ended.
    func setInterruptHandler(_ handler: @escaping @Sendable () -> Void) {
        if end == nil { onInterrupt = handler } else { handler() }
    }

    private func enqueue(_ buffer: ByteBuffer) {
        queue.append(buffer)
        queuedBytes += Self.weight(buffer)
    }

    func read(context: ChannelHandlerContext) {
        isReadHeld = isFull
        if !isReadHeld { context.read() }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard end == nil else { return }
        let buffer = unwrapInboundIn(data)
        if role == .control { splitLines(buffer) } else { enqueue(buffer) }
        wake()
    }

    private func splitLines(_ buffer: ByteBuffer) {
        var rest = buffer.readableBytesView
        while !rest.isEmpty {
            let stop = rest.firstIndex(of: UInt8(ascii: "\n"))
            unfinishedLine.writeBytes(rest[..<(stop ?? rest.endIndex)].prefix(Self.lineBytes + 1))
            guard unfinishedLine.readableBytes <= Self.lineBytes else { return settle(.failure(.lineTooLong)) }
            guard let stop else { return }
            let line = exchange(&unfinishedLine, with: ByteBuffer())
            // The session's task is busy with the transfer, and reads this command only afterwards.
            if onInterrupt != nil, FTPCommand(line).verb == "ABOR" { onInterrupt?() }
            enqueue(line)
            rest = rest[(stop + 1)...]
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        switch event as? TLSUserEvent {
        case .handshakeCompleted:
            isSecure = true
            wake()
        case .shutdownCompleted: settle(.success(()))
        case nil: break
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if allowsMissingCloseNotify, isSecure, case NIOSSLError.uncleanShutdown = error {
            isAwaitingCrash = true
            channel.eventLoop.scheduleTask(in: Self.crashWait) { self.settle(.success(())) }
        } else {
            settle(.failure(.broken))
        }
        context.close(promise: nil)
    }

    func channelInactive(context: ChannelHandlerContext) { if !isAwaitingCrash { settle(.failure(.broken)) } }
}
