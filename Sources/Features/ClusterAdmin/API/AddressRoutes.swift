import Basics
import Gateway
import HTTPAPI
import JSON

/// How a client finds the other nodes (`docs/internals/networking.md`).
enum AddressRoutes {
    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/cluster/addresses",
            "List where the members serve clients",
            needs: .login,
            gives: [
                "clusterId": .text, "nodeId": .integer, "isAuthenticated": .boolean,
                "items": [["nodeId": .integer, "url": .text.orNull, "isVoter": .boolean]],
            ],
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
            gives: ["nodeId": .integer.orNull],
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
        return .object { writer in
            writer.member("clusterId", status.clusterID)
            writer.member("nodeId", status.nodeID)
            writer.member("isAuthenticated", call.caller != nil)
            writer.objects("items", members) { writer, member in
                writer.member("nodeId", member.node)
                writer.optionalMember("url", urls[member.node])
                writer.member("isVoter", member.role == "voter" || member.replicas?.values.contains("voter") == true)
            }
        }
    }

    @Sendable
    private static func identity(_ call: Call) async throws -> Response {
        let status = await call.backend.status.clusterStatus()
        let isMember = call.queryValues("clusterId").first == status.clusterID
        return .json(JSONValue(members: ["nodeId": isMember ? .int(Int64(status.nodeID)) : .null]))
    }
}
