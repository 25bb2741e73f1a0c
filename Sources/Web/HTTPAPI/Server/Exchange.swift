import Basics
import Networking

/// One request and its response, in any version of HTTP: receives the body, runs one task for the route, and passes
/// the response to its carrier. Confined to one loop.
final class Exchange {
    private enum Phase {
        case receiving
        /// The route's task is running.
        case working
        /// The response is known, and the client has yet to take all of it.
        case sending
        /// A response without an end is being sent.
        case feeding
        case ended
    }

    private let client: ClientPresence
    private let responder: APIResponder
    private let idleness: IdleTimer
    private let loop: EventLoop
    private let wantsBody: Bool
    /// Nil once it is gone, or the exchange has ended.
    private var carrier: (any ExchangeCarrier)?
    private var phase = Phase.receiving {
        didSet { if Self.isWork(oldValue) != self.isWorking { self.client.permit.set(isWorking: self.isWorking) } }
    }
    /// Nil once the route has it.
    private var incoming: IncomingRequest?
    /// Receives the rest of the body, if it is streamed.
    private var pipe: BodyPipe?
    /// The timeout for receiving the body.
    private var patience: LoopTimer?
    private var isRequestOpen = true
    /// The client sends no body until it gets 100 Continue.
    private var waitsForContinue: Bool
    private var isAbandoned = false
    private var isStopping = false

    init(
        _ head: RequestHead,
        from client: ClientPresence,
        over carrier: any ExchangeCarrier,
        _ responder: APIResponder,
        _ idleness: IdleTimer,
        on loop: EventLoop
    ) {
        self.client = client
        self.carrier = carrier
        self.responder = responder
        self.idleness = idleness
        self.loop = loop
        self.wantsBody = head.method != .HEAD
        self.waitsForContinue = head.expectsContinue
        let budget = responder.backend.budgets.forRequests(of: client.peer)
        self.incoming = IncomingRequest(head, target: responder.target(of: head), budget: budget)
        idleness.touch()
    }

    private static func isWork(_ phase: Phase) -> Bool { phase == .working || phase == .feeding }

    /// Whether the client is waiting for the server.
    var isWorking: Bool { Self.isWork(self.phase) }

    /// Whether the route has not read what has arrived.
    var isFull: Bool { self.pipe?.isFull == true }

    private var bodyTimeout: Duration { self.responder.backend.configuration.limits.bodyTimeout }

    // MARK: The request

    /// Starts a route that does not wait for the whole body.
    func start() {
        if self.incoming?.isStreamed == true { self.work(streaming: true) }
    }

    func received(_ bytes: [UInt8]) {
        self.waitsForContinue = false
        if let pipe { return pipe.add(bytes) }
        guard self.phase == .receiving else { return }
        self.idleness.touch()
        if let problem = self.incoming?.append(bytes) { self.work(refusing: problem) }
    }

    func requestEnded() {
        self.isRequestOpen = false
        self.closePipe(nil)
        self.work()
    }

    /// Handles a body that did not arrive together with its head.
    func awaitBody() {
        guard self.phase == .receiving else { return }
        self.spoolBody()
        guard self.patience == nil, let incoming else { return }
        if incoming.announcesTooMuch { return self.work(refusing: .tooLarge(limit: incoming.target.bodyLimit)) }
        self.sendContinue()
        let limit = self.bodyTimeout
        self.patience = self.loop.after(limit) { self.work(refusing: .tooSlow(limit: limit)) }
    }

    /// The rest of the request will not arrive.
    ///
    /// - Returns: whether a response will come all the same, because the route has started.
    func cutOffRequest() -> Bool {
        self.closePipe(.cutOff)
        guard self.phase == .receiving else { return true }
        self.end(isAnswered: false)
        return false
    }

    /// The server is shutting down.
    func stop() {
        self.isStopping = true
        self.closePipe(.shuttingDown)
    }

    /// The carrier is closed. The exchange ends as soon as its route or feed has.
    func abandon() {
        self.isAbandoned = true
        self.closePipe(.cutOff)
        if !self.isWorking { self.end(isAnswered: false) }
    }

    private func sendContinue() {
        if exchange(&self.waitsForContinue, with: false) { self.carrier?.sendContinue() }
    }

    /// Moves the received part of a large body to the spool. It stays in memory if the spool is unavailable.
    private func spoolBody() {
        guard let spool = self.responder.backend.spool, let store = self.incoming?.body.move(to: spool) else { return }
        self.perform(store) { exchange, blocks in
            guard let blocks else { return }
            exchange.incoming?.body.moved(to: blocks)
            exchange.spoolBody()
        }
    }

    private func openPipe() -> BodyPipe {
        let bound = LoopBound(self, on: self.loop)
        let pipe = BodyPipe { [loop] in loop.execute { bound.value.routeWantsMore() } }
        self.pipe = pipe
        self.watchPace()
        return pipe
    }

    private func routeWantsMore() {
        guard self.pipe != nil else { return }
        self.sendContinue()
        self.carrier?.readOn()
    }

    /// A streamed body has no time limit, as long as data keeps arriving.
    private func watchPace() {
        let limit = self.bodyTimeout
        self.patience = self.loop.after(limit) {
            guard self.pipe?.isStarved() == true else { return self.watchPace() }
            let detail = "The body arrives too slowly: fewer than \(BodyPipe.collectedBytes) bytes within \(limit)"
            self.closePipe(Problem(status: 408, title: "REQUEST_TIMEOUT", detail: detail))
        }
    }

    /// - Parameter problem: nil if the body is complete.
    private func closePipe(_ problem: Problem?) {
        guard let pipe = self.pipe.take() else { return }
        self.patience.take()?.cancel()
        pipe.finish(problem)
    }

    // MARK: The route

    /// - Parameter problem: why the rest of the request is not read; nil if it is complete or streamed.
    private func work(refusing problem: Problem? = nil, streaming: Bool = false) {
        guard let incoming = self.incoming.take() else { return }
        self.patience.take()?.cancel()
        self.phase = .working
        let request = incoming.request(refusal: problem, pipe: streaming ? self.openPipe() : nil)
        let task = self.perform { [responder, client] in
            await responder.respond(to: request, from: client)
        } then: {
            $0.answer($1)
        }
        if self.phase == .working { self.client.working(task) }
    }

    /// Starts a task at once, with the loop as its executor, so that no request changes threads for it.
    @discardableResult
    private func perform<Value: Sendable>(
        _ work: @escaping @Sendable () async -> Value,
        then finish: @escaping @Sendable (Exchange, Value) -> Void
    ) -> Task<Void, Never> {
        let bound = LoopBound(self, on: self.loop)
        return Task.immediate(executorPreference: self.loop) { [loop] in
            let value = await work()
            if loop.isCurrent { finish(bound.value, value) } else { loop.execute { finish(bound.value, value) } }
        }
    }

    // MARK: The response

    private func answer(_ response: Response) {
        self.client.working(nil)
        self.closePipe(.cutOff)
        guard !self.isAbandoned else {
            response.onLoss?()
            return self.end(isAnswered: false)
        }
        self.phase = .sending
        self.idleness.touch()
        guard self.isRequestOpen, !self.waitsForContinue, response.status != 408 else { return self.send(response) }
        self.carrier?.prepareEarlyAnswer { self.send(response) }
        self.carrier?.readOn()
    }

    private func send(_ response: Response) {
        guard let carrier else { return }
        let headers = response.headers()
        if let feed = response.feed {
            carrier.respond(status: response.status, headers: headers, body: .feed(isSent: self.wantsBody))
            return self.wantsBody ? self.follow(feed) : self.end(isAnswered: true)
        }
        let probe = self.client.hasLeft ? response.probingBody() : nil
        guard self.wantsBody, let send = probe ?? response.largeBody(spool: self.responder.backend.spool) else {
            let body = ResponseBody.whole(self.wantsBody ? response.body ?? [] : [], share: response.share)
            carrier.respond(status: response.status, headers: headers, body: body)
            return self.end(isAnswered: true)
        }
        carrier.respond(status: response.status, headers: headers, body: .pieces)
        let writer = FeedWriter(self, on: self.loop)
        let isDownload = response.download != nil
        let onLoss = response.onLoss
        self.perform {
            (try? await send { try await writer.sendPiece($0, ofDownload: isDownload) }) != nil
        } then: { exchange, isComplete in
            if !isComplete { onLoss?() }
            // The client detects a truncated body from `Content-Length`.
            if isComplete { exchange.end(isAnswered: true) } else { exchange.cutOff() }
        }
    }

    private func follow(_ feed: @escaping @Sendable (FeedWriter) async -> Void) {
        self.phase = .feeding
        let writer = FeedWriter(self, on: self.loop)
        let bound = LoopBound(self, on: self.loop)
        let task = Task(executorPreference: self.loop) { [client, loop] in
            await client.whilePresent { await feed(writer) }
            // After the writes, which are queued in the same way.
            loop.execute { bound.value.end(isAnswered: true) }
        }
        self.client.working(task)
    }

    var isWritable: Bool { self.carrier?.isWritable == true }

    func write(_ bytes: [UInt8], completion: ((Bool) -> Void)? = nil) {
        guard let carrier else { return completion?(false) ?? () }
        carrier.write(bytes, completion: completion)
    }

    /// A download has no time limit, as long as the client reads. But a server that shuts down does not wait for it.
    func downloadAdvanced() {
        self.idleness.touch()
        if self.isStopping { self.cutOff() }
    }

    func cutOff() { self.carrier?.cutOff() }

    private func end(isAnswered: Bool) {
        if self.phase == .feeding { self.client.working(nil) }
        self.phase = .ended
        self.incoming = nil
        self.patience.take()?.cancel()
        self.carrier.take()?.exchangeEnded(isAnswered: isAnswered)
    }
}

extension Problem {
    static let cutOff = Problem.invalid("The request body was cut off, and nothing was stored. Send it again")
    static let shuttingDown = Problem(
        status: 503,
        title: "RESOURCE_EXHAUSTED",
        detail: "This node is shutting down, and nothing was stored. Send the request to another node"
    )
}
