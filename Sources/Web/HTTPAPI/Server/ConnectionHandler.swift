import NIOCore
import HTTPMessages

/// Handles one connection's requests in order: reads a request, runs one task for it, and writes the response.
/// Pipelined requests are queued, and reading pauses while the queue is not empty. An HTTP/2 stream is served like a
/// connection with one request.
final class ConnectionHandler: ChannelDuplexHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundIn = HTTPServerResponsePart
    typealias OutboundOut = HTTPServerResponsePart

    enum Phase {
        /// Between two requests.
        case idle
        case receiving
        case working
        /// A large response is being sent in chunks.
        case sending
        /// The last response is being sent.
        case closing
        case closed
    }

    /// Input that arrived while a request was in progress.
    enum Waiting {
        case part(HTTPServerRequestPart)
        case malformed(status: Int)
    }

    /// The limit on queued parts: as many as a few reads of minimal requests can yield.
    private static let waitingLimit = 16_384

    let responder: APIResponder
    let date: DateHeader
    let client: ClientPresence
    let isStream: Bool
    let idleness: IdleTimer
    let executor: LoopExecutor
    let ended: EventLoopPromise<Void>

    var context: ChannelHandlerContext?
    var phase = Phase.idle {
        didSet { if (oldValue == .working) != (phase == .working) { client.permit.set(isWorking: phase == .working) } }
    }
    var incoming: IncomingRequest?
    /// Receives the rest of the current request's body, if it is streamed.
    var pipe: BodyPipe?
    var outgoing: OutgoingBody?
    var waiting = CircularBuffer<Waiting>(initialCapacity: 0)
    /// Counts requests.
    var number: UInt64 = 0
    /// How to respond to the current request.
    var keepsAlive = true
    var isOldVersion = false
    var wantsBody = true
    /// The end of the current request has not arrived yet.
    var isRequestOpen = false
    var isTaskRunning = false
    private var isTakingWaiting = false
    var isReadHeld = false
    /// The client has half-closed the connection.
    var isInputEnded = false
    var isQuiescing = false
    /// The client may still be sending when the last response goes out.
    var mustLinger = false
    var isLastWritten = false
    /// The timeout for receiving a body, and for lingering after the last response.
    var patience: Scheduled<Void>?

    init(
        responder: APIResponder,
        date: DateHeader,
        client: ClientPresence,
        isStream: Bool,
        ended: EventLoopPromise<Void>
    ) {
        self.responder = responder
        self.date = date
        self.client = client
        self.isStream = isStream
        self.idleness = IdleTimer(limit: responder.backend.configuration.limits.idleTimeout)
        self.executor = LoopExecutor(ended.futureResult.eventLoop)
        self.ended = ended
    }

    var limits: HTTPAPIConfiguration.Limits { self.responder.backend.configuration.limits }

    // MARK: Events

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        self.idleness.start(
            on: context.eventLoop,
            isBusy: { self.phase == .working },
            expire: { self.context?.close(promise: nil) }
        )
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.close()
        self.context = nil
    }

    func channelInactive(context: ChannelHandlerContext) {
        self.close()
        context.fireChannelInactive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let part = Self.unwrapInboundIn(data)
        switch self.phase {
        case .closing, .closed: self.drop(part, context)
        case .working where self.pipe != nil: self.feedPipe(part)
        case .working where self.isRequestOpen, .sending where self.isRequestOpen: self.drop(part, context)
        case .working, .sending: self.wait(.part(part), context)
        case .idle where !context.channel.isWritable: self.wait(.part(part), context)
        case .idle, .receiving:
            if self.waiting.isEmpty { self.take(part, context) } else { self.wait(.part(part), context) }
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        self.awaitBody(context)
        context.fireChannelReadComplete()
    }

    func read(context: ChannelHandlerContext) {
        // A closed connection is detected without reading, too.
        let hasRoom = self.waiting.isEmpty && self.pipe?.isFull != true
        if hasRoom, context.channel.isWritable { context.read() } else { self.isReadHeld = true }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        self.takeWaiting(context)
        context.fireChannelWritabilityChanged()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        switch event {
        case ChannelEvent.inputClosed:
            self.isInputEnded = true
            self.closePipe(.cutOff)
            self.client.left()
            switch self.phase {
            case .idle where self.waiting.isEmpty: self.closeWhenWritten(context)
            case .receiving where self.waiting.isEmpty: self.closeWhenWritten(context)
            case .closing where self.isLastWritten: context.close(promise: nil)
            default: break
            }
        case is ChannelShouldQuiesceEvent:
            self.isQuiescing = true
            self.closePipe(.shuttingDown)
            self.client.left()
            if self.phase == .idle { self.closeWhenWritten(context) }
        default: break
        }
        context.fireUserInboundEventTriggered(event)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard let error = error as? HTTPParserError else {
            context.close(promise: nil)
            return
        }
        self.closePipe(.cutOff)
        let status = error == .headerOverflow ? 431 : 400
        switch self.phase {
        case .idle, .receiving:
            if self.waiting.isEmpty {
                self.refuseMalformed(status, context)
            } else {
                self.wait(.malformed(status: status), context)
            }
        case .working, .sending: self.wait(.malformed(status: status), context)
        case .closing, .closed: break
        }
    }

    private func close() {
        self.phase = .closed
        self.closePipe(.cutOff)
        self.idleness.stop()
        self.patience?.cancel()
        self.patience = nil
        self.waiting.removeAll()
        self.incoming = nil
        self.outgoing = nil
        self.client.left()
        if !self.isTaskRunning { self.ended.succeed() }
    }

    // MARK: Requests

    private func take(_ part: HTTPServerRequestPart, _ context: ChannelHandlerContext) {
        switch part {
        case .head(let head):
            self.idleness.touch()
            self.phase = .receiving
            self.isRequestOpen = true
            if let status = head.refusal { return self.refuseMalformed(status, context) }
            let (head, budget) = (head.inOriginForm, self.responder.backend.budgets.forRequests(of: self.client.peer))
            self.incoming = IncomingRequest(head, target: self.responder.target(of: head), budget: budget)
            if self.incoming?.isStreamed == true { self.work(refusing: nil, context) }
        case .body(let bytes):
            self.idleness.touch()
            if let problem = self.incoming?.append(bytes) { self.work(refusing: problem, context) }
        case .end:
            self.isRequestOpen = false
            self.work(refusing: nil, context)
        }
    }

    /// A part of a request that has been refused, or that came after the last response.
    private func drop(_ part: HTTPServerRequestPart, _ context: ChannelHandlerContext) {
        guard case .end = part else { return }
        self.isRequestOpen = false
        if self.phase == .closing, self.isLastWritten, !self.isStream { context.close(promise: nil) }
    }

    private func wait(_ part: Waiting, _ context: ChannelHandlerContext) {
        guard self.waiting.count < Self.waitingLimit else {
            context.close(promise: nil)
            return
        }
        self.waiting.append(part)
    }

    /// Processes queued parts, as long as the client reads its responses.
    func takeWaiting(_ context: ChannelHandlerContext) {
        guard !self.isTakingWaiting else { return }
        self.isTakingWaiting = true
        while self.phase == .idle && context.channel.isWritable || self.phase == .receiving,
            let next = self.waiting.popFirst()
        {
            switch next {
            case .part(let part): self.take(part, context)
            case .malformed(let status): self.refuseMalformed(status, context)
            }
        }
        self.isTakingWaiting = false
        guard self.waiting.isEmpty else { return }
        if self.isInputEnded, self.phase == .idle || self.phase == .receiving {
            self.closeWhenWritten(context)
            return
        }
        self.awaitBody(context)
        if self.isReadHeld, context.channel.isWritable {
            self.isReadHeld = false
            context.read()
        }
    }

    /// Handles a body that did not arrive together with its head.
    private func awaitBody(_ context: ChannelHandlerContext) {
        guard self.phase == .receiving else { return }
        self.spoolBody(on: context.eventLoop)
        guard self.patience == nil, let incoming else { return }
        if incoming.announcesTooMuch {
            self.work(refusing: .tooLarge(limit: incoming.target.bodyLimit), context)
            return
        }
        if incoming.waitsForContinue {
            let head = HTTPResponseHead(version: .http1_1, status: .continue)
            context.writeAndFlush(Self.wrapOutboundOut(.head(head)), promise: nil)
        }
        let limit = self.limits.bodyTimeout
        self.patience = context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(limit)) {
            guard self.phase == .receiving, let context = self.context else { return }
            self.work(refusing: .tooSlow(limit: limit), context)
        }
    }

    /// Moves the received part of a large body to the spool. It stays in memory if the spool is unavailable.
    private func spoolBody(on loop: any EventLoop) {
        guard let spool = self.responder.backend.spool, let stored = self.incoming?.body.move(to: spool, on: loop)
        else { return }
        stored.assumeIsolated().whenSuccess { [number] blocks in
            guard self.number == number else { return }
            self.incoming?.body.moved(to: blocks)
            self.spoolBody(on: loop)
        }
    }

    /// Starts a task for the request.
    ///
    /// - Parameter problem: why the rest of the request is not read; nil if it is complete.
    private func work(refusing problem: Problem?, _ context: ChannelHandlerContext) {
        guard let incoming = self.incoming.take() else { return }
        self.patience?.cancel()
        self.patience = nil
        self.phase = .working
        // The decoder reads nothing after an upgrade request. The upgrade itself is ignored.
        let asksForUpgrade = incoming.head.headers.contains(name: "Upgrade")
        self.keepsAlive = incoming.head.isKeepAlive && problem == nil && !asksForUpgrade && !self.isStream
        self.isOldVersion = incoming.head.version != .http1_1 && !self.isStream
        self.wantsBody = incoming.head.method != .HEAD
        self.number &+= 1
        self.isTaskRunning = true

        let (number, request) = (self.number, self.piped(incoming, refusal: problem, context))
        let (responder, client, loop) = (self.responder, self.client, context.eventLoop)
        let connection = NIOLoopBound(self, eventLoop: loop)
        // The task starts immediately, and the event loop is its executor.
        let task = Task.immediate(executorPreference: self.executor) {
            let response = await responder.respond(to: request, from: client)
            if loop.inEventLoop {
                connection.value.answer(response)
            } else {
                loop.execute { connection.value.answer(response) }
            }
        }
        if self.isTaskRunning, self.number == number { client.working(task) }
    }
}
