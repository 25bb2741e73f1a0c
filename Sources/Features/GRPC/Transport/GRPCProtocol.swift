import Basics
import HTTPAPI
import HTTPFraming
import Networking

/// Carries gRPC over the API's own HTTP/2 connections, so that the server's limits count them.
struct GRPCProtocol: StreamProtocol {
    /// By path.
    let methods: [String: ServedMethod]
    /// A worker has up to two calls open for each job type, and all of them share one connection.
    let streamCount = 2_000

    func accept(on loop: EventLoop) -> any ProtocolConnection {
        GRPCConnection(methods: self.methods, windows: JobWindows(on: loop))
    }
}

/// The calls of one client. Their tasks run on the connection's loop, so what they share needs no lock.
private final class GRPCConnection: ProtocolConnection {
    private let methods: [String: ServedMethod]
    private let windows: JobWindows

    init(methods: [String: ServedMethod], windows: JobWindows) {
        self.methods = methods
        self.windows = windows
    }

    func open(_ head: RequestHead, on stream: HTTP2Stream, context: ProtocolStream) -> any StreamHandler {
        let writer = ResponseWriter(stream, context)
        let call = GRPCCall(metadata: head.headers, stream: context, writer: writer, windows: self.windows)
        let handler = CallHandler(call, on: stream)
        handler.begin(head, method: self.methods[head.target])
        return handler
    }

    func lost() { self.windows.giveBackAll() }
}
