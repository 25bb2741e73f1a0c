import HTTPMessages
package import JSON
import OutboundHTTP

/// Sends requests to a server and classifies the responses.
package struct ServerConnection: Sendable {
    /// A larger response is not read to its end.
    static let answerBytesLimit = 64 << 20

    private let servers: ServerRotation
    package let credentials: Credentials
    package let tenant: String?
    private let client: OutboundClient

    /// The node that gets the next request.
    package var address: ServerAddress { self.servers.current }

    /// Opens a client for the time of `body` and closes it afterwards.
    package static func with<Result>(
        _ settings: ConnectionSettings,
        body: (ServerConnection) async throws -> Result
    ) async throws -> Result {
        let servers = ServerRotation(settings.address, others: settings.otherAddresses)
        let client = OutboundClient(
            .init(
                connectTimeout: .seconds(5),
                connections: 1_024,
                allowsHTTP2: false,
                security: servers.inTurn.contains(where: \.isSecure) ? try Self.security(settings) : ClientSecurity(),
                proxies: .none
            )
        )
        let connection = ServerConnection(
            servers: servers,
            credentials: settings.credentials,
            tenant: settings.tenant,
            client: client
        )
        do {
            let result = try await body(connection)
            await client.shutDown()
            return result
        } catch {
            await client.shutDown()
            throw error
        }
    }

    private static func security(_ settings: ConnectionSettings) throws(ClientFailure) -> ClientSecurity {
        let authorities = settings.authorityFile.map { [$0] } ?? []
        var security = ClientSecurity(trustsSystem: authorities.isEmpty, authorityFiles: authorities)
        guard let file = settings.certificateFile else { return security }
        guard let chain = PEMText.read(file), PEMText.hasCertificates(chain),
            let key = PEMText.read(settings.keyFile ?? file), PEMText.hasKey(key)
        else {
            throw .usage(
                "cannot load the client certificate; set THALWEG_CERT_FILE and THALWEG_KEY_FILE to a PEM "
                    + "certificate and its key"
            )
        }
        security.identity = ClientSecurity.Identity(certificate: chain, key: key)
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
            let response = try await self.client.send(self.encoded(request, for: address), timeout: request.timeout)
            if let nodes = response.headers.first(name: "Thalweg-Unconfirmed-Nodes") {
                Console.note(
                    "Warning: not confirmed by node \(TerminalText.sanitized(nodes)). If it is running but "
                        + "partitioned from the others, it keeps using the old permissions until it reconnects or "
                        + "is stopped."
                )
            }
            let body = try await response.body.collect(upTo: Self.answerBytesLimit)
            return ServerResponse(status: response.status, body: body)
        } catch is CancellationError {
            throw CancellationError()
        } catch let failure as OutboundFailure where failure.reason == .tooLarge(limit: Self.answerBytesLimit) {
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
        body: () -> OutboundRequest.Body?,
        canStartOver: () -> Bool,
        read: @escaping @Sendable (OutboundResponse) async throws -> Value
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
                let response = try await self.client.send(encoded, timeout: .seconds(86_400))
                watch.noteProgress()
                if (200..<300).contains(response.status) { return try await read(response) }
                let text = try await response.body.collect(upTo: 1 << 20)
                throw Problem(ServerResponse(status: response.status, body: text)).failure(for: request)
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

    private func encoded(_ request: APIRequest, for address: ServerAddress) -> OutboundRequest {
        var request = request
        if let tenant, !request.isForAllTenants { request = request.within(tenant: tenant) }
        let query = request.isStale ? (request.path.contains("?") ? "&" : "?") + "consistency=stale" : ""
        let url = address.base + request.root + request.path + query
        var result = OutboundRequest(RequestMethod(rawValue: request.method.rawValue), url)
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
            result.body = .bytes(value.serialized())
        case .multipart(let form):
            let (contentType, body) = form.encoded(boundary: form.boundary)
            result.headers.add(name: "content-type", value: contentType)
            result.body = .bytes(body)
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
        guard let failure = error as? OutboundFailure else {
            self = .connectionLost(String(describing: error))
            return
        }
        switch failure.reason {
        case .timedOut: self = .timedOut
        case .tls(let problem): self = .notSecured(Self.tlsReason(problem) ?? failure.description)
        case .unreachable(let number): self = .notConnected(SystemInfo.description(of: number))
        default: self = failure.isUnsent ? .notConnected(failure.description) : .connectionLost(failure.description)
        }
    }

    var isUnsent: Bool {
        switch self {
        case .notConnected, .notSecured: true
        case .timedOut, .connectionLost: false
        }
    }

    /// What is wrong and what to do; nil if there is no advice.
    private static func tlsReason(_ problem: OutboundFailure.TLSProblem) -> String? {
        switch problem {
        case .notSpoken: "it does not speak TLS; try http:// instead of https://"
        case .untrusted: "its certificate has expired or is not trusted; name its authority with --ca-file"
        case .wrongName: "its certificate is for another name; use a name or address that it lists"
        case .clientRefused: "it does not accept this client; set THALWEG_CERT_FILE and THALWEG_KEY_FILE"
        case .unreadableAuthorities: "the file given as --ca-file cannot be read as PEM"
        case .timedOut: nil
        case .other(let text):
            "the handshake failed (\(text)); check the address, --ca-file, and whether it wants THALWEG_CERT_FILE and "
                + "THALWEG_KEY_FILE"
        }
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
