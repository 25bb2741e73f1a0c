import GRPCCore
import HTTPAPI
import NIOCore
import NIOHPACK
import HTTPMessages
import NIOHTTP2

/// Handles the stream of one call: collects its one request message, starts its task, and ends its waits when the
/// client leaves, its deadline passes or the server shuts down.
final class CallHandler: ChannelInboundHandler {
    typealias InboundIn = HTTP2Frame.FramePayload
    typealias OutboundOut = HTTP2Frame.FramePayload

    private enum Phase {
        case new
        case receiving(GRPCCall)
        case running(GRPCCall)
        /// Any further input is dropped.
        case answered
    }

    /// The metadata that routes read.
    private static let passedHeaders = ["authorization", "idempotency-key", "traceparent", "x-forwarded-for"]
    /// Those of a timeout, in nanoseconds.
    private static let units: [Character: Double] = ["H": 3_600e9, "M": 60e9, "S": 1e9, "m": 1e6, "u": 1e3, "n": 1]

    private let stream: ProtocolStream
    private let windows: JobWindows
    private let dispatcher: Dispatcher
    private var message: IncomingMessage
    private var phase = Phase.new
    private var isRequestOpen = true
    private var isClosed = false
    private var deadline: Scheduled<Void>?
    /// Closes the stream if its client keeps the server waiting.
    private var patience: Scheduled<Void>?

    init(_ stream: ProtocolStream, windows: JobWindows, dispatcher: Dispatcher) {
        self.stream = stream
        self.windows = windows
        self.dispatcher = dispatcher
        self.message = IncomingMessage(
            limit: stream.backend.configuration.limits.bodyBytes,
            budget: stream.roomForRequest()
        )
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        do throws(RPCError) {
            switch Self.unwrapInboundIn(data) {
            case .headers(let frame):
                if frame.endStream { self.isRequestOpen = false }
                if case .new = self.phase { try self.begin(frame.headers, context) }
            case .data(let frame):
                if frame.endStream { self.isRequestOpen = false }
                if case .receiving = self.phase, case .byteBuffer(let bytes) = frame.data {
                    try self.message.append(bytes)
                }
            default: return
            }
            if !self.isRequestOpen, case .receiving(let call) = self.phase {
                self.run(call, try self.message.take(), context)
            }
        } catch {
            self.refuse(ResponseWriter.headers.ending(with: error.status), context)
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        guard self.isRequestOpen, self.patience == nil, !self.isClosed else { return }
        let limit = TimeAmount(self.stream.backend.configuration.limits.bodyTimeout)
        self.patience = context.eventLoop.assumeIsolated().scheduleTask(in: limit) {
            if self.isRequestOpen { context.close(promise: nil) }
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard event is ChannelShouldQuiesceEvent else { return }
        if case .running(let call) = self.phase { call.interrupt(.shutdown) }
        self.closeOnceStalled(context)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.isClosed = true
        self.deadline.take()?.cancel()
        self.patience.take()?.cancel()
        if case .running(let call) = self.phase { call.interrupt(.clientLeft) } else { self.stream.end() }
    }

    private func begin(_ headers: HPACKHeaders, _ context: ChannelHandlerContext) throws(RPCError) {
        guard headers.first(name: ":method") == "POST",
            headers.first(name: "content-type")?.hasPrefix("application/grpc") == true
        else { return self.refuse([":status": "415"], context) }
        let path = headers.first(name: ":path") ?? ""
        guard let method = self.dispatcher.methods[path] else {
            throw RPCError(Problem.unsupported("The method \(Problem.quoted(path))"))
        }
        var passed = HeaderList()
        for name in Self.passedHeaders {
            if let value = headers.first(name: name) { passed.add(name: name, value: value) }
        }
        let writer = ResponseWriter(context.channel, self.stream, isStreaming: method.type != .unary)
        let call = GRPCCall(method, headers: passed, stream: self.stream, writer: writer, windows: self.windows)
        self.phase = .receiving(call)
        self.message.encoding = headers.first(name: "grpc-encoding")
        if method.mayWait, let timeout = headers.first(name: "grpc-timeout").flatMap(Self.timeout) {
            self.deadline = context.eventLoop.scheduleTask(in: timeout) { call.interrupt(.deadline) }
        }
    }

    /// Reads up to eight digits and a unit. Nil for anything else, and for a time that never comes.
    private static func timeout(_ text: String) -> TimeAmount? {
        guard let unit = text.last.flatMap({ Self.units[$0] }), let count = UInt32(text.dropLast()) else { return nil }
        let nanoseconds = Double(count) * unit
        return nanoseconds < 1e18 ? .nanoseconds(Int64(nanoseconds)) : nil
    }

    private func run(_ call: GRPCCall, _ message: IncomingMessage, _ context: ChannelHandlerContext) {
        self.phase = .running(call)
        let (dispatcher, loop) = (self.dispatcher, context.eventLoop)
        let handler = NIOLoopBound(self, eventLoop: loop)
        self.stream.start {
            await dispatcher.dispatch(message, of: call)
            if loop.inEventLoop { handler.value.finish() } else { loop.execute { handler.value.finish() } }
        }
    }

    private func finish() {
        self.phase = .answered
        if self.isClosed { self.stream.end() }
    }

    private func refuse(_ headers: HPACKHeaders, _ context: ChannelHandlerContext) {
        self.phase = .answered
        self.message.discard()
        context.writeAndFlush(Self.wrapOutboundOut(.headers(.init(headers: headers, endStream: true))), promise: nil)
    }

    /// During a shutdown the server finishes its own work, but does not wait long for a client to send or to read.
    private func closeOnceStalled(_ context: ChannelHandlerContext) {
        self.patience?.cancel()
        guard !self.isClosed else { return }
        self.patience = context.eventLoop.assumeIsolated().scheduleTask(in: .seconds(1)) {
            guard case .running(let call) = self.phase, !call.writer.isWaiting else {
                return context.close(promise: nil)
            }
            call.interrupt(.shutdown)
            self.closeOnceStalled(context)
        }
    }
}
