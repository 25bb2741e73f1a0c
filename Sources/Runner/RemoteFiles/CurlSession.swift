import Basics
import CCurl
import Foundation
import JobKit
import System

/// Sends the requests of FTPS and WebDAV through libcurl.
final class CurlSession: RemoteSession, @unchecked Sendable {
    struct Request {
        var url: String
        var method: String?
        var headers: [String] = []
        var body: String?
        /// Commands of FTP. The failure of one that begins with `*` is ignored.
        var commands: [String] = []
        var hasContent = true
        var upload: FileSource?
    }

    struct Response {
        let status: Int
        let size: Int?
        let modified: Int64?
    }

    /// The last status of HTTP or FTP, also after a failure.
    private(set) var status = 0
    private let handle: OpaquePointer
    private let authorities: String

    override init(_ server: RemoteServer, _ context: JobContext) throws {
        let trusted = try context.allowances.authorities.map { try PEMText(file: $0).text }
        let given = server.settings["ca"].map { [PEMText($0.utf8, named: "'ca'").text] } ?? []
        authorities = (trusted + given).joined(separator: "\n")
        guard let handle = ccurl_session_open() else {
            throw JobFailure.unsupported("libcurl is not installed on this runner. Install the package libcurl4")
        }
        self.handle = handle
        try super.init(server, context)
        if let user = server.settings["user"], let password = server.secrets["password"] {
            attempt.hide(Base64.encode(text: "\(user):\(password)"))
        }
    }

    /// Closing waits for the server's goodbye, which must hold up neither a job nor a thread of Swift's pool.
    deinit {
        nonisolated(unsafe) let handle = handle
        Thread.detachNewThread { ccurl_session_close(handle) }
    }

    /// - Parameter purpose: completes "cannot …" in a failure.
    @discardableResult
    func send(_ request: Request, to purpose: String, receive: Receiver = { _ in }) throws -> Response {
        try withoutActuallyEscaping(receive) { try perform(request, purpose, receive: $0) }
    }

    private func perform(_ request: Request, _ purpose: String, receive: @escaping Receiver) throws -> Response {
        try check()
        let exchange = Exchange(self, upload: request.upload, receive: receive)
        let parts: [(ccurl_text, String?)] = [
            (CCURL_URL, request.url), (CCURL_METHOD, request.method), (CCURL_BODY, request.body),
            (CCURL_USER, server.settings["user"]), (CCURL_PASSWORD, server.secrets["password"]),
            (CCURL_AUTHORITIES, authorities.isEmpty ? nil : authorities),
        ]
        for case (let part, let text?) in parts { ccurl_session_set(handle, part, text) }
        for header in request.headers { ccurl_session_set(handle, CCURL_HEADER, header) }
        for command in request.commands { ccurl_session_set(handle, CCURL_COMMAND, command) }
        var native = exchange.native
        native.has_no_content = !request.hasContent
        native.uses_digest = server.settings["auth"] == "digest"
        native.silence_seconds = Self.silenceSeconds
        let response = withExtendedLifetime(exchange) { ccurl_session_perform(handle, &native) }
        status = response.status
        if let error = exchange.error { throw error }
        guard response.outcome == CCURL_DONE else { throw failure(response, purpose) }
        return Response(
            status: response.status,
            size: response.size < 0 ? nil : Int(response.size),
            modified: response.modified < 0 ? nil : response.modified
        )
    }

    /// The whole body of a listing.
    func listing(_ request: Request, to purpose: String) throws -> [UInt8] {
        var bytes: [UInt8] = []
        try send(request, to: purpose) { piece in
            try checkListing(bytes: bytes.count + piece.count, purpose)
            bytes += piece
        }
        return bytes
    }

    private func failure(_ response: ccurl_response, _ purpose: String) -> JobFailure {
        let refusal = String(cString: response.refusal).trimmingCharacters(in: .whitespacesAndNewlines)
        let isRefusal = (response.status >= 400 || response.status == 226) && !refusal.isEmpty
        let reason = isRefusal ? "the server replied \(quoted(refusal))" : String(cString: response.error)
        switch response.outcome {
        case CCURL_NOT_FOUND: return failure("NOT_FOUND", purpose, "there is no such file or folder")
        case CCURL_LOGIN_DENIED:
            let text = "the login was refused (\(reason)). Check the connection's user and secrets"
            return failure("LOGIN", purpose, text, isFinal: !(400..<500).contains(response.status))
        case CCURL_UNTRUSTED:
            let text = "\(reason). To trust its certificate authority, use the connection's 'ca' or --trust"
            return failure("UNTRUSTED", purpose, text, isFinal: true)
        case CCURL_NO_TLS:
            return failure("UNTRUSTED", purpose, "the server does not offer TLS, which is required", isFinal: true)
        case CCURL_UNSUPPORTED:
            return .unsupported("This runner's libcurl cannot do that (\(reason)). Install version 7.77 or later")
        case CCURL_DISK_FULL: return failure("DISK_FULL", purpose, reason)
        case CCURL_REFUSED: return failure("FILE", purpose, reason)
        default: return failure(isRefusal && response.status != 421 ? "FILE" : "NETWORK", purpose, reason)
        }
    }
}

/// What libcurl calls back during one request.
private final class Exchange {
    private(set) var error: (any Error)?
    private let session: CurlSession
    private let upload: FileSource?
    private let receive: CurlSession.Receiver

    init(_ session: CurlSession, upload: FileSource?, receive: @escaping CurlSession.Receiver) {
        (self.session, self.upload, self.receive) = (session, upload, receive)
    }

    /// Valid while this object lives.
    var native: ccurl_request {
        var request = ccurl_request()
        request.context = Unmanaged.passUnretained(self).toOpaque()
        request.receive = { context, bytes, count in
            Exchange.run(context) { try $0.receive(UnsafeRawBufferPointer(start: bytes, count: count)) } != nil
        }
        request.goes_on = { context in Exchange.run(context) { try $0.session.check() } != nil }
        guard let upload else { return request }
        request.upload_bytes = Int64(upload.size)
        request.supply = { context, bytes, count, offset in
            let buffer = UnsafeMutableRawBufferPointer(start: bytes, count: count)
            return Exchange.run(context) { try $0.supply(buffer, from: Int(offset)) } ?? -1
        }
        return request
    }

    /// Nil if `body` has thrown; the error is kept for the caller of libcurl.
    private static func run<Value>(_ context: UnsafeMutableRawPointer?, _ body: (Exchange) throws -> Value) -> Value? {
        guard let context else { return nil }
        let exchange = Unmanaged<Exchange>.fromOpaque(context).takeUnretainedValue()
        do {
            return try body(exchange)
        } catch {
            exchange.error = exchange.error ?? error
            return nil
        }
    }

    private func supply(_ buffer: UnsafeMutableRawBufferPointer, from offset: Int) throws -> Int {
        guard let upload else { return 0 }
        let piece = try session.piece(of: upload, at: offset, limit: buffer.count)
        piece.withUnsafeBytes { buffer.copyMemory(from: $0) }
        return piece.count
    }
}

/// A protocol that libcurl speaks.
protocol CurlClient: RemoteClient where Session == CurlSession {
    func url(of path: RemotePath) -> String
    /// Throws if the last transfer was refused in a way that libcurl does not count as a failure.
    func checkStatus(_ purpose: String) throws
}

extension CurlClient {
    func read(_ path: RemotePath, to purpose: String, receive: RemoteSession.Receiver) throws {
        try session.send(.init(url: url(of: path)), to: purpose, receive: receive)
        try checkStatus(purpose)
    }

    func write(_ source: FileSource, at path: RemotePath, to purpose: String) throws {
        try session.send(.init(url: url(of: path), upload: source), to: purpose)
        try checkStatus(purpose)
    }
}
