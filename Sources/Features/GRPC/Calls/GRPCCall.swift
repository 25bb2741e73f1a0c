import HTTPAPI
import JSON
import NIOCore
import NIOHTTP1
import Synchronization

/// One call of a client, and its way to the REST routes.
final class GRPCCall: Sendable {
    enum Interruption {
        case clientLeft, deadline, shutdown
    }

    let stream: ProtocolStream
    let writer: ResponseWriter
    /// Those of the call's connection.
    let windows: JobWindows
    let headers: HTTPHeaders
    private let interruption = Mutex<Interruption?>(nil)

    init(headers: HTTPHeaders, stream: ProtocolStream, writer: ResponseWriter, windows: JobWindows) {
        self.headers = headers
        self.stream = stream
        self.writer = writer
        self.windows = windows
    }

    /// Ends the call's long waits. A command that is on its way is still carried out.
    func interrupt(_ reason: Interruption) {
        self.interruption.withLock { $0 = $0 ?? reason }
        self.stream.stopWaiting()
    }

    func checkInterruption() throws(GRPCStatus) {
        switch self.interruption.withLock({ $0 }) {
        case nil: return
        case .clientLeft?: throw GRPCStatus(code: .cancelled, message: "The client has canceled the call")
        case .deadline?: throw GRPCStatus(code: .deadlineExceeded, message: "The call's deadline has passed")
        case .shutdown?: throw GRPCStatus(code: .unavailable, message: "This node is shutting down. Use another node")
        }
    }

    func authenticate() async throws(GRPCStatus) { try await self.send(.GET, "/v2/authentication/me", bytes: []) }

    /// Sends a JSON object, whose members `fill` writes.
    @discardableResult
    func send(
        _ method: HTTPMethod,
        _ path: String,
        headers: HTTPHeaders? = nil,
        _ fill: (inout JSONWriter) throws -> Void = { _ in }
    ) async throws -> RouteAnswer {
        var body = JSONWriter(capacity: 256)
        body.beginObject()
        try fill(&body)
        body.endObject()
        return try await self.send(method, path, headers: headers, bytes: body.bytes)
    }

    @discardableResult
    func send(_ method: HTTPMethod, _ path: String, headers: HTTPHeaders? = nil, bytes: [UInt8])
        async throws(GRPCStatus) -> RouteAnswer
    {
        let head = HTTPRequestHead(version: .http2, method: method, uri: path, headers: headers ?? self.headers)
        let response = await self.stream.respond(to: head, body: bytes)
        let answer = RouteAnswer(bytes: response.body.map { Array(buffer: $0) } ?? [])
        guard response.status >= 400 else { return answer }
        let problem = try? answer.object()
        let (title, detail) = (problem?.text("title") ?? "", problem?.text("detail") ?? "")
        throw GRPCStatus(Problem(status: response.status, title: title, detail: detail))
    }
}
