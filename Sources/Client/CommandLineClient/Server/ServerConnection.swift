import Basics
package import JSON
import OutboundHTTP
import System

/// Sends requests to a server and classifies the responses.
package struct ServerConnection: Sendable {
    /// A larger response is not read to its end.
    static let answerBytesLimit = 64 << 20

    private var servers: ServerRotation
    package let credentials: Credentials
    package let tenant: String?
    private let client: OutboundClient
    private let watch: NodeWatch
    private let discovery: MemberDiscovery
    /// Whether an open request ends when its node is found frozen.
    private var isWatched: Bool
    /// The key and lease token of the job that its requests are for.
    private var jobField: String?

    /// The node that gets the next request.
    package var address: ServerAddress { self.servers.current }
    /// The nodes that the user has named.
    package var givenAddresses: [ServerAddress] { self.servers.given }

    private init(_ settings: ConnectionSettings) throws(ClientFailure) {
        let servers = ServerRotation(settings.address, others: settings.otherAddresses)
        let security = servers.given.contains(where: \.isSecure) ? try Self.security(settings) : ClientSecurity()
        self.client = OutboundClient(
            .init(
                connectTimeout: .seconds(5),
                connections: 1_024,
                security: security,
                proxies: .none
            )
        )
        self.servers = servers
        self.credentials = settings.credentials
        self.tenant = settings.tenant
        self.watch = NodeWatch(servers, client: self.client)
        self.discovery = MemberDiscovery(servers, watch: self.watch, settings: settings)
        self.isWatched = settings.learnsMembers || servers.given.count > 1
    }

    /// Opens a client for the time of `body` and closes it afterwards.
    package static func with<Result>(
        _ settings: ConnectionSettings,
        body: (ServerConnection) async throws -> Result
    ) async throws -> Result {
        let connection = try ServerConnection(settings)
        do {
            let result = try await connection.attended(learns: settings.learnsMembers, body)
            await connection.discovery.finish(on: connection)
            await connection.client.shutDown()
            return result
        } catch {
            await connection.client.shutDown()
            throw error
        }
    }

    private func attended<Result>(learns: Bool, _ body: (ServerConnection) async throws -> Result) async throws
        -> Result
    {
        // The children end with this scope, which cancels and awaits them.
        async let _: Void = self.isWatched ? self.watch.run() : ()
        async let _: Void = learns ? self.discovery.run(on: self) : ()
        return try await body(self)
    }

    /// The members that this client may use, as the current node knows them. Empty behind a proxy, for a single server,
    /// and for an earlier release.
    package func members() async throws -> [ClusterMember] {
        _ = try await self.discovery.learn(on: self)
        return self.discovery.members
    }

    /// The same client for one node alone, whose requests wait for their timeout.
    package func pinned(to address: ServerAddress) -> ServerConnection {
        var connection = self
        connection.servers = ServerRotation(address, others: [])
        connection.isWatched = false
        return connection
    }

    /// The same client with a rotation of its own, which begins at a node and has all that are known now.
    package func preferring(_ address: ServerAddress) -> ServerConnection {
        var connection = self
        connection.servers = ServerRotation(address, others: self.servers.all)
        return connection
    }

    /// The same client for one job, so that what it starts keeps the requester of the job's run.
    package func acting(for job: ActivatedJob) -> ServerConnection {
        var connection = self
        connection.jobField = job.leaseToken.map { "\(job.key) \($0)" }
        return connection
    }

    private static func security(_ settings: ConnectionSettings) throws(ClientFailure) -> ClientSecurity {
        let authorities = settings.authorityFile.map { [$0] } ?? []
        var security = ClientSecurity(trustsSystem: authorities.isEmpty, authorityFiles: authorities)
        guard let file = settings.certificateFile else { return security }
        do {
            security.identity = try TLSIdentity(
                certificate: PEMText(file: file),
                key: PEMText(file: settings.keyFile ?? file)
            )
            try security.identity?.checkForClient()
        } catch {
            throw .usage("cannot load the client certificate of THALWEG_CERT_FILE and THALWEG_KEY_FILE. \(error)")
        }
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
        var untried = self.servers.inTurn(for: request)
        var failures: [ClientFailure] = []
        while true {
            let address = untried.removeFirst()
            do {
                let response = try await self.attempt(request, at: address, isLast: untried.isEmpty) {
                    try await self.exchange(request, with: address)
                }
                self.discovery.note(response.status, to: request)
                if response.status == 503 { self.servers.leave(address, after: request) }
                return response
            } catch let problem as TransportProblem {
                self.leave(address, after: request)
                guard problem.isUnsent || request.isRead else { throw problem.failure(for: request, at: address) }
                failures.append(problem.failure(for: request, at: address))
                if untried.isEmpty { throw self.failure(of: failures, for: request) }
            }
        }
    }

    /// Runs `work`, which sends the request to one node, unless that is frozen or not the expected member.
    ///
    /// - Parameter isLast: whether no other node is left to try.
    private func attempt<Value: Sendable>(
        _ request: APIRequest,
        at address: ServerAddress,
        isLast: Bool,
        _ work: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        try await self.watch.admit(address, avoidsSilence: !request.isRead && !isLast)
        guard self.isWatched, !(request.isAboutNode && isLast) else { return try await work() }
        return try await race(work) { try await self.watch.expire(whenLost: address) }
    }

    private func leave(_ address: ServerAddress, after request: APIRequest) {
        self.watch.noteFailure(of: address)
        self.servers.leave(address, after: request)
    }

    /// For a request that no node has answered.
    private func failure(of failures: [ClientFailure], for request: APIRequest) -> ClientFailure {
        var lines = failures.map(\.message)
        if failures.count > 1 { lines.insert("none of the \(failures.count) nodes responds:", at: 0) }
        let others = self.servers.all.filter { !self.servers.given.contains($0) }.map(\.base)
        if request.isAboutNode, !others.isEmpty {
            lines.append("to ask another node of the cluster, add: --url \(others.joined(separator: ","))")
        }
        let code = failures.count > 1 ? .unavailable : failures[0].code
        var failure = ClientFailure(code: code, message: lines.joined(separator: "\n  "))
        failure.isUnreachable = failures.count == 1 && failures[0].isUnreachable
        return failure
    }

    private func exchange(_ request: APIRequest, with address: ServerAddress) async throws -> ServerResponse {
        do {
            let response = try await self.client.send(self.encoded(request, for: address), timeout: request.timeout)
            self.watch.noteResponse(of: address)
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
        var untried = self.servers.inTurn(for: request)
        var retries = RequestRetries()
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
                self.watch.noteResponse(of: address)
                if (200..<300).contains(response.status) { return try await read(response) }
                let text = try await response.body.collect(upTo: 1 << 20)
                throw Problem(ServerResponse(status: response.status, body: text)).failure(for: request)
            }
            do {
                // A transfer may fill the line so that a probe takes long, and has its idle timeout instead.
                try await self.watch.admit(address, avoidsSilence: !untried.isEmpty)
                return try await race(attempt) { try await watch.expire(after: request.timeout) }
            } catch let failure as ClientFailure {
                guard let status = failure.status else { throw doubt ?? failure }
                guard status == 503 else { throw failure }
                self.servers.leave(address, after: request)
                guard canStartOver(), try await retries.waitForNext() else { throw doubt ?? failure }
                untried = self.servers.inTurn(for: request)
            } catch  where !(error is any LocalFailure || Task.isCancelled) {
                let problem = TransportProblem(error)
                let failure = problem.failure(for: request, at: address)
                self.leave(address, after: request)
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
        if let jobField { result.headers.add(name: "thalweg-job", value: jobField) }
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
