import GRPCCore
import HTTPAPI
import JSON
import NIOCore
import HTTPMessages
import Synchronization

/// One gRPC call, and its access to the REST routes.
final class GRPCCall: ServerContext.TransportSpecific {
    enum Interruption {
        case clientLeft, deadline, shutdown
    }

    let method: MethodDescriptor
    let stream: ProtocolStream
    let writer: ResponseWriter
    /// Those of the call's connection.
    let windows: JobWindows
    let headers: HeaderList
    private let interruption = Mutex<Interruption?>(nil)

    init(
        _ method: MethodDescriptor,
        headers: HeaderList,
        stream: ProtocolStream,
        writer: ResponseWriter,
        windows: JobWindows
    ) {
        self.method = method
        self.headers = headers
        self.stream = stream
        self.writer = writer
        self.windows = windows
    }

    /// Ends the call's long waits. A command that is in progress is still executed.
    func interrupt(_ reason: Interruption) {
        self.interruption.withLock { $0 = $0 ?? reason }
        self.stream.stopWaiting()
    }

    func checkInterruption() throws(RPCError) {
        switch self.interruption.withLock({ $0 }) {
        case nil: return
        case .clientLeft?: throw RPCError(code: .cancelled, message: "The client has canceled the call")
        case .deadline?: throw RPCError(code: .deadlineExceeded, message: "The call's deadline has passed")
        case .shutdown?: throw RPCError(code: .unavailable, message: "This node is shutting down. Use another node")
        }
    }

    func authenticate() async throws(RPCError) { try await self.send(.GET, "/v2/authentication/me", bytes: []) }

    /// Sends a JSON object, whose members `fill` writes.
    @discardableResult
    func send(
        _ method: RequestMethod,
        _ path: String,
        headers: HeaderList? = nil,
        _ fill: (inout JSONWriter) throws -> Void = { _ in }
    ) async throws -> RouteAnswer {
        var body = JSONWriter(capacity: 256)
        body.beginObject()
        try fill(&body)
        body.endObject()
        return try await self.send(method, path, headers: headers, bytes: body.bytes)
    }

    @discardableResult
    func send(_ method: RequestMethod, _ path: String, headers: HeaderList? = nil, bytes: [UInt8])
        async throws(RPCError) -> RouteAnswer
    {
        let head = RequestHead(version: .http2, method: method, uri: path, headers: headers ?? self.headers)
        let response = await self.stream.respond(to: head, body: bytes)
        let answer = RouteAnswer(bytes: response.body.map { Array(buffer: $0) } ?? [])
        guard response.status >= 400 else { return answer }
        let problem = try? answer.object()
        let (title, detail) = (problem?.text("title") ?? "", problem?.text("detail") ?? "")
        throw RPCError(Problem(status: response.status, title: title, detail: detail))
    }
}

extension ServerContext {
    var call: GRPCCall {
        guard let call = self.transportSpecific as? GRPCCall else { preconditionFailure("Expected a GRPCCall") }
        return call
    }
}

extension RPCError {
    var status: Status { Status(code: Status.Code(self.code), message: self.message) }

    /// The status that Zeebe's clients expect for a problem. They retry after RESOURCE_EXHAUSTED and UNAVAILABLE, so
    /// a command whose outcome is unknown never gets those.
    init(_ problem: Problem) {
        let code: Code =
            switch problem.status {
            case 400: .invalidArgument
            case 401: .unauthenticated
            case 403: .permissionDenied
            case 404: .notFound
            case 409: problem.title == "ALREADY_EXISTS" ? .alreadyExists : .failedPrecondition
            case 413, 429: .resourceExhausted
            case 501: .unimplemented
            case 503: problem.title == "RESOURCE_EXHAUSTED" ? .resourceExhausted : .unavailable
            case 504: .deadlineExceeded
            default: .internalError
            }
        self.init(code: code, message: problem.detail)
    }
}
