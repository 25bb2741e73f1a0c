import Basics
import HTTPAPI
import JSON

/// One gRPC call, and its access to the REST routes. It is used only on the loop of its connection.
final class GRPCCall {
    enum Interruption {
        case clientLeft, deadline, shutdown
    }

    /// The metadata that routes read.
    private static let passedHeaders =
        ["authorization", "idempotency-key", "traceparent", "user-agent"] + Call.proxyHeaders

    let stream: ProtocolStream
    let writer: ResponseWriter
    /// Those of the call's connection.
    let windows: JobWindows
    let headers: HeaderList
    private var interruption: Interruption?

    init(metadata: HeaderList, stream: ProtocolStream, writer: ResponseWriter, windows: JobWindows) {
        var headers = HeaderList()
        for name in Self.passedHeaders {
            if let value = metadata.first(name: name) { headers.add(name: name, value: value) }
        }
        self.headers = headers
        self.stream = stream
        self.writer = writer
        self.windows = windows
    }

    /// Ends the call's long waits. A command that is in progress is still executed.
    func interrupt(_ reason: Interruption) {
        self.interruption = self.interruption ?? reason
        self.stream.stopWaiting()
    }

    func checkInterruption() throws(CallError) {
        switch self.interruption {
        case nil: return
        case .clientLeft?: throw CallError(.cancelled, "The client has canceled the call")
        case .deadline?: throw CallError(.deadlineExceeded, "The call's deadline has passed")
        case .shutdown?: throw CallError(.unavailable, "This node is shutting down. Use another node")
        }
    }

    func authenticate() async throws(CallError) { try await self.send(.GET, "/v2/authentication/me", bytes: []) }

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
        async throws(CallError) -> RouteAnswer
    {
        let head = RequestHead(method: method, target: path, version: .http2, headers: headers ?? self.headers)
        let (response, result) = await self.stream.respond(to: head, body: bytes)
        let answer = RouteAnswer(bytes: response.body ?? [], result: result)
        guard response.status < 400 else { throw CallError(answer.problem(status: response.status)) }
        return answer
    }
}
