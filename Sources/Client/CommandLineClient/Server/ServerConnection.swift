import AsyncHTTPClient
package import JSON
import NIOCore
import HTTPMessages
import NIOPosix
import NIOSSL
import OutboundHTTP

/// Sends requests to a server and classifies the responses. The only place that knows the HTTP library.
package struct ServerConnection: Sendable {
    /// A larger response is not read to its end.
    static let answerBytesLimit = 64 << 20

    private let servers: ServerRotation
    package let credentials: Credentials
    package let tenant: String?
    private let client: HTTPClient

    /// The node that gets the next request.
    package var address: ServerAddress { self.servers.current }

    /// Opens a client for the time of `body` and closes it afterwards.
    package static func with<Result>(
        _ settings: ConnectionSettings,
        body: (ServerConnection) async throws -> Result
    ) async throws -> Result {
        var configuration = HTTPClient.Configuration.outbound(
            connectTimeout: .seconds(5),
            connections: 1_024,
            version: .http1Only
        )
        let servers = ServerRotation(settings.address, others: settings.otherAddresses)
        if servers.inTurn.contains(where: \.isSecure) { configuration.tlsConfiguration = try Self.security(settings) }
        return try await HTTPClient.withHTTPClient(configuration: configuration) { client in
            let connection = ServerConnection(
                servers: servers,
                credentials: settings.credentials,
                tenant: settings.tenant,
                client: client
            )
            return try await body(connection)
        }
    }

    private static func security(_ settings: ConnectionSettings) throws(ClientFailure) -> TLSConfiguration {
        var security = TLSConfiguration.makeClientConfiguration()
        if let file = settings.authorityFile { security.trustRoots = .file(file) }
        guard let file = settings.certificateFile else { return security }
        guard let chain = try? NIOSSLCertificate.fromPEMFile(file),
            let key = try? NIOSSLPrivateKey(file: settings.keyFile ?? file, format: .pem)
        else {
            throw .usage(
                "cannot load the client certificate; set THALWEG_CERT_FILE and THALWEG_KEY_FILE to a PEM "
                    + "certificate and its key"
            )
        }
        security.certificateChain = chain.map { .certificate($0) }
        security.privateKey = .privateKey(key)
        return security
    }

    /// Sends the request, again while the server responds with 503 (at most ``RetryDelay/requestAttemptLimit`` times,
    /// started within ``RetryDelay/requestTimeLimit``), and returns the response's JSON (null when it has no body).
    @discardableResult
    package func send(_ request: APIRequest) async throws -> JSONValue {
        try await self.response(to: request).document()
    }

    /// The same for a response of any kind.
    package func response(to request: APIRequest) async throws -> ServerResponse {
        var retries = RequestRetries()
        while true {
            let response = try await self.exchange(request)
            switch ResponseOutcome(response, to: request) {
            case .success: return response
            case .failure(let failure): throw failure
            case .retry(let failure): guard try await retries.waitForNext() else { throw failure }
            }
        }
    }

    /// Sends the request once and returns any response; throws only if there is none. It tries the next node if nothing
    /// was sent, or if the request only reads. After any other failure, the next request goes to the next node.
    package func exchange(_ request: APIRequest) async throws -> ServerResponse {
        var untried = self.servers.inTurn
        var failures: [ClientFailure] = []
        while true {
            let address = untried.removeFirst()
            do {
                let response = try await self.exchange(request, with: address)
                if response.status == 503 { self.servers.leave(address) }
                return response
            } catch let problem as TransportProblem {
                self.servers.leave(address)
                guard problem.isUnsent || request.isRead else { throw problem.failure(for: request, at: address) }
                failures.append(problem.failure(for: request, at: address))
                guard untried.isEmpty else { continue }
                guard failures.count > 1 else { throw failures[0] }
                let lines = ["none of the \(failures.count) nodes responds:"] + failures.map(\.message)
                throw ClientFailure(code: .unavailable, message: lines.joined(separator: "\n  "))
            }
        }
    }

    private func exchange(_ request: APIRequest, with address: ServerAddress) async throws -> ServerResponse {
        do {
            let response = try await self.client.execute(
                self.encoded(request, for: address),
                timeout: .milliseconds(Int64(request.timeout.wholeMilliseconds))
            )
            if let nodes = response.headers.first(name: "Thalweg-Unconfirmed-Nodes") {
                Console.note(
                    "Warning: not confirmed by node \(TerminalText.sanitized(nodes)). If it is running but "
                        + "partitioned from the others, it keeps using the old permissions until it reconnects or "
                        + "is stopped."
                )
            }
            let body = try await response.body.collect(upTo: Self.answerBytesLimit)
            return ServerResponse(status: Int(response.status.code), body: Array(body.readableBytesView))
        } catch is CancellationError {
            throw CancellationError()
        } catch let error as HTTPClientError where error == .cancelled {
            throw CancellationError()
        } catch is NIOTooManyBytesError {
            throw ClientFailure.refused(
                "the server's response is larger than \(Self.answerBytesLimit) bytes; request less, for example with "
                    + "--limit"
            )
        } catch {
            throw TransportProblem(error)
        }
    }

    /// Sends a request whose body or response may be too large for memory. It is retried after a 503. It tries the next
    /// node if nothing was sent, if the request only reads, or if it has an idempotency key.
    ///
    /// - Parameters:
    ///   - watch: is notified of progress by the body and by `read`.
    ///   - body: is created again for each attempt.
    ///   - canStartOver: false if what has been read or written cannot be undone.
    ///   - read: takes a successful response.
    func transfer<Value: Sendable>(
        _ request: APIRequest,
        fields: [(String, String)],
        watch: IdleTimer,
        body: () -> HTTPClientRequest.Body?,
        canStartOver: () -> Bool,
        read: @escaping @Sendable (HTTPClientResponse) async throws -> Value
    ) async throws -> Value {
        var (untried, retries) = (self.servers.inTurn, RequestRetries())
        // Once an attempt may have been executed, no later one can say that nothing was changed.
        var doubt: ClientFailure?
        while true {
            let address = untried.removeFirst()
            var encoded = self.encoded(request, for: address)
            encoded.headers.add(contentsOf: fields)
            encoded.body = body()
            let attempt: @Sendable () async throws -> Value = { [encoded] in
                let response = try await self.client.execute(encoded, timeout: .hours(24))
                watch.noteProgress()
                if (200..<300).contains(response.status.code) { return try await read(response) }
                let text = Array(try await response.body.collect(upTo: 1 << 20).readableBytesView)
                throw Problem(ServerResponse(status: Int(response.status.code), body: text)).failure(for: request)
            }
            do {
                return try await race(attempt) { try await watch.expire(after: request.timeout) }
            } catch let failure as ClientFailure {
                guard let status = failure.status else { throw doubt ?? failure }
                guard status == 503 else { throw failure }
                self.servers.leave(address)
                guard canStartOver(), try await retries.waitForNext() else { throw doubt ?? failure }
                untried = self.servers.inTurn
            } catch  where !(error is any LocalFailure || Task.isCancelled) {
                let problem = error as? TransportProblem ?? TransportProblem(error)
                let failure = problem.failure(for: request, at: address)
                self.servers.leave(address)
                if !problem.isUnsent, !request.isRead { doubt = failure }
                let isRepeatable = (request.isRead || request.idempotencyKey != nil) && canStartOver()
                guard problem.isUnsent || isRepeatable, !untried.isEmpty else { throw doubt ?? failure }
            }
        }
    }

    private func encoded(_ request: APIRequest, for address: ServerAddress) -> HTTPClientRequest {
        var request = request
        if let tenant, !request.isForAllTenants { request = request.within(tenant: tenant) }
        let query = request.isStale ? (request.path.contains("?") ? "&" : "?") + "consistency=stale" : ""
        var result = HTTPClientRequest(url: address.base + request.root + request.path + query)
        result.method = RequestMethod(rawValue: request.method.rawValue)
        result.headers.add(name: "accept", value: "application/json, application/problem+json")
        if let value = (request.credentials ?? self.credentials).headerValue {
            result.headers.add(name: "authorization", value: value)
        }
        if let key = request.idempotencyKey { result.headers.add(name: "idempotency-key", value: key) }
        if let tag = request.ifMatch { result.headers.add(name: "if-match", value: "\"\(tag.filter { $0 != "\"" })\"") }
        switch request.body {
        case .none: break
        case .json(let value):
            result.headers.add(name: "content-type", value: "application/json")
            result.body = .bytes(ByteBuffer(bytes: value.serialized()))
        case .multipart(let form):
            let (contentType, body) = form.encoded(boundary: form.boundary)
            result.headers.add(name: "content-type", value: contentType)
            result.body = .bytes(ByteBuffer(bytes: body))
        }
        return result
    }
}

/// Why no response arrived, and whether the request was definitely not executed.
enum TransportProblem: Error, Equatable {
    /// No connection was made; nothing was sent.
    case notConnected(String)
    /// No encrypted connection was made; nothing was sent.
    case notSecured(String)
    /// No response before the timeout.
    case timedOut
    /// The connection broke after the request was sent, or may have been.
    case connectionLost(String)

    init(_ error: any Error) {
        if let failure = error as? HTTPClientError {
            switch failure {
            case .connectTimeout: self = .notConnected("the connection attempt timed out")
            case .tlsHandshakeTimeout: self = .notSecured("the TLS handshake timed out")
            case .deadlineExceeded, .readTimeout: self = .timedOut
            case .getConnectionFromPoolTimeout: self = .notConnected("no free connection in time")
            case .remoteConnectionClosed: self = .connectionLost("the server closed the connection")
            default: self = .connectionLost(failure.shortDescription)
            }
        } else if let failure = error as? NIOConnectionError {
            if failure.dnsAError != nil || failure.dnsAAAAError != nil, failure.connectionErrors.isEmpty {
                self = .notConnected("the host name \(failure.host) could not be resolved")
            } else {
                self = .notConnected(Self.reason(failure.connectionErrors.first?.error))
            }
        } else if let failure = error as? IOError, failure.errnoCode == Self.refusedNumber {
            self = .notConnected("connection refused")
        } else if error as? NIOSSLError == .uncleanShutdown {
            // A server that dies sends no closing alert. It may have executed the request.
            self = .connectionLost("the server closed the connection")
        } else if error is NIOSSLError || error is BoringSSLError || error is NIOSSLExtraError {
            self = .notSecured(Self.tlsReason(String(describing: error)))
        } else {
            self = .connectionLost(String(describing: error))
        }
    }

    var isUnsent: Bool {
        switch self {
        case .notConnected, .notSecured: true
        case .timedOut, .connectionLost: false
        }
    }

    /// What the TLS library's description of an error means, and what to do.
    static func tlsReason(_ description: String) -> String {
        let client = "it does not accept this client; set THALWEG_CERT_FILE and THALWEG_KEY_FILE"
        let known = [
            ("WRONG_VERSION_NUMBER", "it does not speak TLS; try http:// instead of https://"),
            (
                "CERTIFICATE_VERIFY_FAILED",
                "its certificate has expired or is not trusted; name its authority with --ca-file"
            ),
            ("ailedToValidateHostname", "its certificate is for another name; use a name or address that it lists"),
            ("ALERT_CERTIFICATE", client), ("ALERT_UNKNOWN_CA", client), ("ALERT_BAD_CERTIFICATE", client),
            ("ailedToLoadCertificate", "the file given as --ca-file cannot be read as PEM"),
        ]
        if let match = known.first(where: { description.contains($0.0) }) { return match.1 }
        let name = description.split(separator: "OPENSSL_internal:").dropFirst().first?.prefix { $0 != " " }
        return "the handshake failed (\(name ?? description.prefix(80))); check the address, --ca-file, and whether it "
            + "wants THALWEG_CERT_FILE and THALWEG_KEY_FILE"
    }

    private static let refusedNumber = SystemInfo.connectionRefused

    private static func reason(_ error: (any Error)?) -> String {
        guard let error = error as? IOError else { return error.map { String(describing: $0) } ?? "no address" }
        return SystemInfo.description(of: error.errnoCode)
    }

    /// One sentence with what to do next.
    func failure(for request: APIRequest, at address: ServerAddress) -> ClientFailure {
        switch self {
        case .notConnected(let reason):
            return ClientFailure(
                code: .unavailable,
                message: "cannot reach \(address.base): \(reason); "
                    + "is the server running? start one with: thalweg serve"
            )
        case .notSecured(let reason):
            return ClientFailure(
                code: .unavailable,
                message: "cannot make a secure connection to \(address.base): \(reason)"
            )
        case .timedOut:
            return ClientFailure(
                code: .unknown,
                message: "no response from \(address.base) for \(request.subject) within "
                    + "\(DurationArgument(milliseconds: Int64(request.timeout.wholeMilliseconds))); the request "
                    + "may have been applied, so check before you repeat it"
            )
        case .connectionLost(let reason):
            return ClientFailure(
                code: request.isRead ? .unavailable : .unknown,
                message: "lost the connection to \(address.base) before the response for \(request.subject) arrived: "
                    + (request.isRead ? reason : "\(reason); check before you repeat it")
                    + (address.isSecure ? "" : "; if it serves TLS, use https://")
            )
        }
    }
}
