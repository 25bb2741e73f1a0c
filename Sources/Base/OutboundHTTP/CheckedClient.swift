import Basics

/// Sends a node's requests to one URL, and only to addresses that the rules allow. Makes one attempt for each call.
/// Connections stay open until `close`, which must be called.
package actor CheckedClient {
    private static let lookupLifetime = Duration.seconds(60)
    private static let ignoredBytes = 64 << 10

    private let target: WebTarget
    private let rules: AddressRules
    private let proxies = ProxySettings.current
    private let timeout: Duration
    private let connections: Int
    /// Each connects only to the address that was checked, whatever the name resolves to by then.
    private var clients: [String: OutboundClient] = [:]
    /// The one that worked last comes first.
    private var addresses: [String] = []
    private var lookedUpAt = ContinuousClock.now

    /// - Parameter timeout: for a response from one address.
    package init(_ target: WebTarget, rules: AddressRules, timeout: Duration, connections: Int = 1) {
        (self.target, self.rules, self.timeout, self.connections) = (target, rules, timeout, connections)
    }

    /// Provides a client for the duration of `body`, which as a whole has to end within the timeout.
    package static func with<Value: Sendable>(
        _ target: WebTarget,
        rules: AddressRules,
        timeout: Duration,
        _ body: @escaping @Sendable (CheckedClient) async throws -> Value
    ) async throws -> Value {
        let client = CheckedClient(target, rules: rules, timeout: timeout)
        let result = await withThrowingTaskGroup(of: Value.self) { tasks in
            tasks.addTask { try await body(client) }
            tasks.addTask {
                try await Task.sleep(for: timeout)
                throw client.failure(OutboundFailure(.timedOut, isUnsent: false))
            }
            defer { tasks.cancelAll() }
            return await tasks.nextResult() ?? .failure(CancellationError())
        }
        await client.close()
        return try result.get()
    }

    package func close() async { await closeClients(keeping: []) }

    /// A POST, or without a body a GET, of whose response only the status counts.
    ///
    /// - Throws: unless the status is 2xx.
    package func notify(_ body: [UInt8]?, headers: [(String, String)]) async throws(DeliveryFailure) {
        let response = try await send(body, headers: headers)
        await Self.drain(response)
        try Self.check(response)
    }

    /// The body of the response to a GET.
    package func download(limit: Int) async throws(DeliveryFailure) -> [UInt8] {
        let response = try await send(nil, headers: [])
        try Self.check(response)
        do {
            return try await response.body.collect(upTo: limit)
        } catch {
            throw failure(error)
        }
    }

    private func send(_ body: [UInt8]?, headers: [(String, String)]) async throws(DeliveryFailure) -> OutboundResponse {
        try await lookUp()
        let fields = HeaderList(headers + [("User-Agent", "thalweg")])
        let request = OutboundRequest(
            body == nil ? .GET : .POST,
            target.url,
            headers: fields,
            body: body.map { .bytes($0) }
        )
        var last = DeliveryFailure(
            "the name '\(target.host)' does not resolve"
                + (isProxied ? ". If only the proxy can resolve it, see --proxy-checks-addresses" : "")
        )
        for address in addresses {
            do {
                let response = try await client(for: address).send(request, timeout: timeout)
                if let place = addresses.firstIndex(of: address) { addresses.swapAt(0, place) }
                return response
            } catch {
                last = failure(error)
                if Task.isCancelled { break }
            }
        }
        throw last
    }

    private nonisolated var isProxied: Bool { proxies.variable(for: target) != nil }

    private func lookUp() async throws(DeliveryFailure) {
        guard addresses.isEmpty || ContinuousClock.now - lookedUpAt > Self.lookupLifetime else { return }
        lookedUpAt = .now
        var found = isProxied && rules.networks == nil ? [] : try await rules.addresses(of: target.host)
        // Otherwise the proxy is asked for the checked address, because it might resolve the name to another.
        if isProxied, rules.networks == nil || proxies.checksAddresses { found = [target.host] }
        // While the name service fails, the old addresses are the best guess.
        guard !found.isEmpty else { return }
        let kept = addresses.filter(found.contains)
        addresses = kept + found.filter { !kept.contains($0) }
        await closeClients(keeping: found)
    }

    private func closeClients(keeping kept: [String]) async {
        let old = clients.filter { !kept.contains($0.key) }
        for address in old.keys { clients[address] = nil }
        for client in old.values { await client.shutDown() }
    }

    private func client(for address: String) -> OutboundClient {
        if let known = clients[address] { return known }
        var settings = OutboundClient.Settings(
            connectTimeout: min(timeout, .seconds(5)),
            idleTimeout: OutboundClient.Settings.shortIdleTimeout,
            connections: connections,
            security: ClientSecurity(authorityFiles: rules.authorityFile.map { [$0] } ?? []),
            proxies: proxies
        )
        if address != target.host, !target.isLiteral { settings.address = address }
        let client = OutboundClient(settings)
        clients[address] = client
        return client
    }

    private static func check(_ response: OutboundResponse) throws(DeliveryFailure) {
        let status = response.status
        if (200..<300).contains(status) { return }
        let hint = (300..<400).contains(status) ? "; redirects are not followed, so configure the final address" : ""
        var failure = DeliveryFailure("the receiver answered \(status)\(hint)")
        failure.status = status
        failure.retryAfter = response.headers.retryAfter
        throw failure
    }

    /// A connection can be used again only once its response is read. One that dawdles is given up.
    private static func drain(_ response: OutboundResponse) async {
        await withTaskGroup(of: Void.self) { tasks in
            tasks.addTask { _ = try? await response.body.collect(upTo: ignoredBytes) }
            tasks.addTask { try? await Task.sleep(for: .seconds(1)) }
            await tasks.next()
            tasks.cancelAll()
        }
    }

    private nonisolated func failure(_ error: any Error) -> DeliveryFailure {
        let receiver = "the receiver" + (proxies.variable(for: target).map { " through \($0)" } ?? "")
        let reason =
            switch (error as? OutboundFailure)?.reason {
            case .timedOut: "the receiver did not respond in time"
            case .closed: "the receiver closed the connection"
            case .invalid, .tooLarge: "\(error)"
            case .tls(let problem) where problem != .timedOut:
                "TLS failed. Check the receiver's certificate, and add a private authority with "
                    + rules.authoritySetting
            default: "cannot reach \(receiver): \(error)"
            }
        return DeliveryFailure(reason)
    }
}
