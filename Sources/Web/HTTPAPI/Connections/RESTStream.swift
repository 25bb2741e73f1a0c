import Basics
import HTTPFraming
import Networking

/// REST over HTTP/2. Its connections have no state of their own.
final class RESTProtocol: StreamProtocol, ProtocolConnection {
    let streamCount: Int

    init(streamCount: Int) { self.streamCount = streamCount }

    func accept(on loop: EventLoop) -> any ProtocolConnection { self }

    func open(_ head: RequestHead, on stream: HTTP2Stream, context: ProtocolStream) -> any StreamHandler {
        let handler = RESTStream(stream, context)
        handler.start(head)
        return handler
    }

    func lost() {}
}

/// Carries one exchange on a stream of HTTP/2.
private final class RESTStream: StreamHandler, ExchangeCarrier {
    /// A response that waits for the rest of a refused body.
    private struct EarlyAnswer {
        let send: () -> Void
        let silence: IdleTimer
        let deadline: Duration
        var droppedBytes = 0
    }

    private static let droppedBytesLimit = 256 << 20
    private static let silenceLimit = Duration.seconds(2)

    private let stream: HTTP2Stream
    private let context: ProtocolStream
    private let idleness: IdleTimer
    private var exchange: Exchange?
    private var earlyAnswer: EarlyAnswer?
    private var isClosed = false

    init(_ stream: HTTP2Stream, _ context: ProtocolStream) {
        self.stream = stream
        self.context = context
        self.idleness = IdleTimer(limit: context.backend.configuration.limits.idleTimeout, on: context.loop)
    }

    func start(_ head: RequestHead) {
        self.idleness.start(isBusy: { self.exchange?.isWorking == true }, expire: self.stream.reset)
        let context = self.context
        self.exchange = Exchange(
            head,
            from: context.client,
            over: self,
            context.responder,
            self.idleness,
            on: context.loop
        )
        if !self.stream.isRequestOpen { return }
        self.exchange?.start()
        self.exchange?.awaitBody()
    }

    // MARK: From the client

    func received(_ bytes: [UInt8]) {
        self.exchange?.received(bytes)
        self.exchange?.awaitBody()
        self.readOn()
        self.earlyAnswer?.droppedBytes += bytes.count
        guard let early = self.earlyAnswer else { return }
        early.silence.touch()
        if early.droppedBytes > Self.droppedBytesLimit || self.context.loop.now > early.deadline { self.answerNow() }
    }

    func requestEnded() {
        self.exchange?.requestEnded()
        self.answerNow()
    }

    func stop() {
        self.context.stopWaiting()
        self.exchange?.stop()
        self.answerNow()
        self.endIfStopped()
    }

    func closed() {
        self.isClosed = true
        self.idleness.stop()
        self.earlyAnswer.take()?.silence.stop()
        self.context.stopWaiting()
        if let exchange { exchange.abandon() } else { self.context.end() }
    }

    // MARK: To the client

    var isWritable: Bool {
        // What was written in this turn of the loop has not had its chance yet.
        if !self.stream.isWritable { self.context.connection.value.flush() }
        return self.stream.isWritable
    }

    func sendContinue() { self.stream.inform(status: 100) }

    func readOn() { self.stream.isReading = self.exchange?.isFull != true }

    /// Java's client hangs if it is answered while it sends, so the rest of the body is read first, within limits.
    func prepareEarlyAnswer(_ answer: @escaping () -> Void) {
        guard !self.context.client.hasLeft else { return answer() }
        let loop = self.context.loop
        let silence = IdleTimer(limit: Self.silenceLimit, on: loop)
        let deadline = loop.now + self.context.backend.configuration.limits.bodyTimeout
        self.earlyAnswer = EarlyAnswer(send: answer, silence: silence, deadline: deadline)
        silence.start(isBusy: { false }, expire: self.answerNow)
    }

    private func answerNow() {
        guard let early = self.earlyAnswer.take() else { return }
        early.silence.stop()
        early.send()
    }

    func respond(status: Int, headers: HeaderList, body: ResponseBody) {
        self.stream.respond(status: status, headers: headers, isComplete: body.isEmpty)
        if !body.bytes.isEmpty { self.stream.write(body.bytes, completion: body.completion) }
    }

    func write(_ bytes: [UInt8], completion: ((Bool) -> Void)?) { self.stream.write(bytes, completion: completion) }

    func cutOff() { self.stream.reset() }

    /// A stream whose request is still open is not reset, because the client might drop the response.
    func exchangeEnded(isAnswered: Bool) {
        self.exchange = nil
        guard !self.isClosed else { return self.context.end() }
        self.stream.end()
        self.stream.isReading = true
        self.endIfStopped()
    }

    /// A server that shuts down does not wait long for the rest of a request that it has answered.
    private func endIfStopped() {
        guard self.context.client.hasLeft, self.exchange == nil, self.stream.isRequestOpen else { return }
        self.context.loop.after(Self.silenceLimit, self.stream.reset)
    }
}
