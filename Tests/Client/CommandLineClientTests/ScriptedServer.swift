import Basics
import HTTPFraming
import JSON
import Networking
import Synchronization

@testable import CommandLineClient

/// One request as the scripted server saw it.
struct SeenRequest: Sendable {
    let method: String
    let uri: String
    let headers: [String: String]
    let body: [UInt8]

    var json: JSONValue { (try? JSONParser.parse(self.body)) ?? .null }
}

/// An answer of the script; `afterMilliseconds` lets a long poll stay open.
struct ScriptedAnswer: Sendable {
    var status = 200
    var body = ""
    var afterMilliseconds: Int64 = 0

    static let noContent = ScriptedAnswer(status: 204)
    static func problem(_ status: Int, _ title: String, _ detail: String) -> ScriptedAnswer {
        ScriptedAnswer(
            status: status,
            body: #"{"type":"about:blank","title":"\#(title)","status":\#(status),"detail":"\#(detail)"}"#
        )
    }
}

/// An HTTP server on a free port of the loopback address whose answers the test decides, one closure call a request.
final class ScriptedServer: Sendable {
    private let port: Int
    private let script: @Sendable (SeenRequest) -> ScriptedAnswer
    private let seen = Mutex<[SeenRequest]>([])

    /// The requests so far, in order.
    var requests: [SeenRequest] { self.seen.withLock { $0 } }
    var url: String { "http://127.0.0.1:\(self.port)" }

    private init(port: Int, script: @escaping @Sendable (SeenRequest) -> ScriptedAnswer) {
        self.port = port
        self.script = script
    }

    /// Runs `body` against a server that answers with `script`.
    @discardableResult
    static func with<Result>(
        _ script: @escaping @Sendable (SeenRequest) -> ScriptedAnswer,
        body: (ScriptedServer) async throws -> Result
    ) async throws -> Result {
        let listener = try Listener(host: "127.0.0.1", port: 0)
        defer { listener.stop() }
        let server = ScriptedServer(port: listener.port, script: script)
        listener.start(limit: 1_024) { stream in
            stream.delegate = ScriptedConnection(stream, of: server)
            stream.isReading = true
        }
        return try await body(server)
    }

    fileprivate func answer(to request: SeenRequest) -> ScriptedAnswer {
        // A client looks for live members beside its work. test_finding_nodes.py covers that.
        if request.uri == "/thalweg/v1/live" { return .noContent }
        if request.uri == "/thalweg/v1/cluster/addresses" { return .problem(404, "NOT_FOUND", "no such route") }
        self.seen.withLock { $0.append(request) }
        return self.script(request)
    }

    /// A client connection to this server.
    @discardableResult
    func connect<Result>(_ body: (ServerConnection) async throws -> Result) async throws -> Result {
        let settings = ConnectionSettings(
            address: try ServerAddress(self.url),
            credentials: .bearer("secret"),
            authorityFile: nil
        )
        return try await ServerConnection.with(settings, body: body)
    }
}

private final class ScriptedConnection: ByteStreamDelegate {
    private let stream: ByteStream
    private let server: ScriptedServer
    private var parser = RequestParser(byteLimit: 32 << 10, fieldLimit: 100)
    private var head: RequestHead?
    private var body: [UInt8] = []
    private var timer: LoopTimer?

    init(_ stream: ByteStream, of server: ScriptedServer) {
        self.stream = stream
        self.server = server
    }

    func received(_ bytes: UnsafeRawBufferPointer) {
        self.parser.append(bytes)
        do {
            while let part = try self.parser.next() {
                switch part {
                case .head(let head): self.head = head
                case .body(let piece): self.body += piece
                case .end: self.answer()
                }
            }
        } catch {
            self.stream.close()
        }
    }

    func inputEnded(isClean: Bool) { self.stream.close() }

    func closed() { self.timer?.cancel() }

    private func answer() {
        guard let head else { return }
        var headers: [String: String] = [:]
        for (name, value) in head.headers { headers[name.lowercased()] = value }
        let body = exchange(&self.body, with: [])
        let answer = self.server.answer(
            to: SeenRequest(method: head.method.rawValue, uri: head.target, headers: headers, body: body)
        )
        let length = answer.status == 204 ? "" : "content-length: \(answer.body.utf8.count)\r\n"
        self.timer = self.stream.loop.after(.milliseconds(answer.afterMilliseconds)) {
            self.stream.write(Array("HTTP/1.1 \(answer.status) Scripted\r\n\(length)\r\n\(answer.body)".utf8))
        }
    }
}
