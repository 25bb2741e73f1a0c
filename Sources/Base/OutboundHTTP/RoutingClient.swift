package import AsyncHTTPClient
import Foundation
package import NIOCore
package import HTTPMessages
import Synchronization

/// Sends each request directly or through its proxy. `shutDown` must be called.
package final class RoutingClient: Sendable {
    private enum Route: Hashable {
        case direct
        /// With `CONNECT`.
        case tunnel(ProxySettings.Server)
        /// With the whole URL in the request line. Most proxies allow plain HTTP only in this form.
        case forward(ProxySettings.Server)
    }

    private let configuration: HTTPClient.Configuration
    private let proxies: ProxySettings
    /// Nil after `shutDown`.
    private let clients = Mutex<[Route: HTTPClient]?>([:])

    /// - Parameter configuration: a name in its `dnsOverride` reaches that address through a proxy too.
    package init(_ configuration: HTTPClient.Configuration, proxies: ProxySettings = .current) {
        (self.configuration, self.proxies) = (configuration, proxies)
    }

    package func shutDown() async {
        for client in (clients.withLock { $0.take() } ?? [:]).values { try? await client.shutdown() }
    }

    package func execute(_ request: HTTPClientRequest, deadline: NIODeadline) async throws -> HTTPClientResponse {
        var request = request
        let (client, isForwarded) = try route(&request.url, &request.headers)
        let response = try await client.execute(request, deadline: deadline)
        guard !isForwarded || response.status != .proxyAuthenticationRequired else {
            throw HTTPClientError.proxyAuthenticationRequired
        }
        return response
    }

    /// Chooses the client for a request, and readdresses the request if a proxy is to forward it.
    package func route(_ url: inout String, _ headers: inout HeaderList) throws -> (HTTPClient, isForwarded: Bool) {
        guard let target = WebTarget(url), let parts = URLComponents(string: url) else {
            throw HTTPClientError.invalidURL
        }
        guard let proxy = try proxies.server(for: target) else { return (try client(for: .direct), false) }
        guard !target.isSecure, configuration.dnsOverride[target.host] == nil else {
            return (try client(for: .tunnel(proxy)), false)
        }
        let host = target.port == 80 ? String(target.authority.dropLast(":80".count)) : target.authority
        if !headers.contains(name: "Host") { headers.add(name: "Host", value: host) }
        headers.set(name: AbsoluteForm.hostField, value: host)
        if let login = proxy.login { headers.set(name: "Proxy-Authorization", value: login.headerValue) }
        url = proxy.url + parts.percentEncodedPath + (parts.percentEncodedQuery.map { "?" + $0 } ?? "")
        return (try client(for: .forward(proxy)), true)
    }

    private func client(for route: Route) throws -> HTTPClient {
        try clients.withLock { clients in
            guard clients != nil else { throw HTTPClientError.alreadyShutdown }
            if let known = clients?[route] { return known }
            var configuration = configuration
            switch route {
            case .direct: break
            case .tunnel(let proxy):
                configuration.proxy = .server(host: proxy.host, port: proxy.port, authorization: proxy.login)
            case .forward: configuration.http1_1ConnectionDebugInitializer = { AbsoluteForm.add(to: $0) }
            }
            let client = HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration)
            clients?[route] = client
            return client
        }
    }
}

/// Puts the whole URL into the request line (RFC 9112, section 3.2.2), which the HTTP client cannot do by itself.
private final class AbsoluteForm: ChannelOutboundHandler {
    typealias OutboundIn = HTTPClientRequestPart
    typealias OutboundOut = HTTPClientRequestPart

    /// Not `Host`, which a job may set to a server that it is not allowed to reach.
    static let hostField = "Thalweg-Proxy-Target"

    static func add(to channel: any Channel) -> EventLoopFuture<Void> {
        channel.eventLoop.submit {
            let pipeline = channel.pipeline.syncOperations
            try pipeline.addHandler(AbsoluteForm(), position: .after(pipeline.handler(type: HTTPRequestEncoder.self)))
        }
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard case .head(var head) = Self.unwrapOutboundIn(data), let host = head.headers.first(name: Self.hostField)
        else { return context.write(data, promise: promise) }
        head.headers.remove(name: Self.hostField)
        head.uri = "http://" + host + head.uri
        context.write(Self.wrapOutboundOut(.head(head)), promise: promise)
    }
}
