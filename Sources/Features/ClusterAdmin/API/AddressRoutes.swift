import Basics
import Gateway
import HTTPAPI

/// How a client finds the other nodes (`docs/internals/networking.md`).
enum AddressRoutes {
    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/cluster/addresses",
            "List where the members serve clients",
            needs: .login,
            gives: ClientAddressList.shape,
            note: "Empty through a proxy, and for a single server",
            handler: addresses
        ),
        Route(
            .GET,
            "/thalweg/v1/cluster/identity",
            "Ask which member of a cluster this node is",
            needs: .open,
            isRateLimited: false,
            query: ["clusterId?": .text],
            gives: MemberIdentity.shape,
            note: "Null if it belongs to another one",
            handler: identity
        ),
    ]

    @Sendable
    private static func addresses(_ call: Call) async throws -> Response {
        let status = await call.backend.status.clusterStatus()
        let isProxied = !call.basePath.isEmpty || call.isForwarded
        let members = isProxied ? [] : await call.backend.administration.members().filter { !$0.address.isEmpty }
        let urls = await call.services[ClientDirectory.self]?.urls(of: members) ?? [:]
        let items = members.map { member in
            let isVoter = member.role == "voter" || member.replicas?.values.contains("voter") == true
            return MemberAddressItem(nodeID: member.node, url: urls[member.node], isVoter: isVoter)
        }
        return .message(
            ClientAddressList(
                clusterID: status.clusterID,
                nodeID: status.nodeID,
                isAuthenticated: call.caller != nil,
                items: items
            )
        )
    }

    @Sendable
    private static func identity(_ call: Call) async throws -> Response {
        let status = await call.backend.status.clusterStatus()
        let isMember = call.queryValues("clusterId").first == status.clusterID
        return .message(MemberIdentity(nodeID: isMember ? status.nodeID : nil))
    }
}
