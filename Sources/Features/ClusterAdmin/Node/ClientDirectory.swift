import Basics
import CommandLineClient
import Gateway
import Node
import Records
import Synchronization

/// Knows where each member serves clients. That is an option of its start rather than a part of the cluster's state, so
/// the members are asked.
package final class ClientDirectory: Sendable {
    /// The host of a node that listens on all its addresses. The one that other nodes use takes its place.
    private static let anyHost = "*"
    private static let freshness: Duration = .seconds(2)
    /// A client waits for this, and a frozen node takes all of it.
    private static let timeout: Duration = .milliseconds(500)

    private let context: NodeContext
    private let state = Mutex<(urls: [UInt64: String], askedAt: ContinuousClock.Instant?)>(([:], nil))

    init(_ context: NodeContext) { self.context = context }

    private var own: String? { state.withLock { $0.urls[context.node.rawValue] } }

    /// Call it once the port is open.
    ///
    /// - Parameter advertised: the URL that the operator has given, which replaces the others.
    package func announce(isSecure: Bool, host: String, port: Int, advertised: String?) {
        let shown = ["0.0.0.0", "::"].contains(host) ? Self.anyHost : Self.bracketed(host)
        let url = advertised ?? "\(isSecure ? "https" : "http")://\(shown):\(port)"
        state.withLock { $0.urls[context.node.rawValue] = url }
        let named = url.replacing(Self.anyHost, with: SystemInfo.hostName())
        context.vitals.clientURL.withLock { $0 = named }
    }

    /// By node. One that is down keeps the URL that it had when it was last asked.
    func urls(of members: [MemberStatus]) async -> [UInt64: String] {
        let others = members.filter { $0.isConnected && $0.node != context.node.rawValue }.map(\.node)
        let due = state.withLock { state -> [UInt64] in
            if let time = state.askedAt, time + Self.freshness > .now { return others.filter { state.urls[$0] == nil } }
            state.askedAt = .now
            return others
        }
        let asked = due.map { NodeID($0) }.filter(context.members.contains)
        await context.link?.askAll(ClientURLRequest(), of: asked, timeout: Self.timeout) { node, url in
            state.withLock { $0.urls[node.rawValue] = url }
        }
        let known = state.withLock { $0.urls }
        var urls: [UInt64: String] = [:]
        for member in members {
            guard let host = NodeAddress(member.address)?.host else { continue }
            urls[member.node] = known[member.node]?.replacing(Self.anyHost, with: Self.bracketed(host))
        }
        return urls
    }

    private static func bracketed(_ host: String) -> String { host.contains(":") ? "[\(host)]" : host }

    var peerHandler: PeerHandler {
        .atOnce(ClientURLRequest.self) { [self] _, _ in
            guard let url = own else { throw PeerHandler.Refusal() }
            return url
        }
    }
}

/// Asks a member where it serves clients.
private struct ClientURLRequest: EmptyPeerRequest {
    typealias Answer = String
    static let kind: UInt8 = 43
}
