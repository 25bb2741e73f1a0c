import AlarmsFeature
import Gateway
import HTTPAPI
import HTTPMessages
import Health
import Identifiers
import JSON

/// What follows from the verdict on health.
enum HealthRoutes {
    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/cluster/members/{nodeId}/can-stop",
            "Ask whether every group keeps an up-to-date quorum without a node",
            needs: .monitoring,
            gives: ["nodeId": .integer, "canStop": .boolean, "reasons": [.text]],
            note: "Takes up to three seconds, and reserves nothing",
            handler: canStop
        )
    ]

    @Sendable
    private static func canStop(_ call: Call) async throws -> Response {
        let node = try AdministrationRoutes.node(call)
        let health = try call.health()
        let members = await call.backend.administration.members()
        // A node that has not received the members cannot tell.
        guard members.isEmpty || members.contains(where: { $0.node == node }) else {
            let detail = "Node \(node) is not a member. See 'thalweg cluster members'"
            throw Problem(status: 404, title: "NOT_FOUND", detail: detail)
        }
        let reasons = await health.obstacles(toStopping: NodeID(node))
        return .object { writer in
            writer.member("nodeId", node)
            writer.member("canStop", reasons.isEmpty)
            writer.stringsMember("reasons", reasons)
        }
    }
}

extension Call {
    /// Nil on a server that does not monitor its nodes.
    var verdict: HealthVerdict? { services[(any HealthGateway).self]?.verdict }
}

extension HealthVerdict {
    /// Why the cluster is not healthy, with the member that each finding is about.
    var findings: [(node: NodeID?, text: String)] {
        var findings: [(node: NodeID?, text: String)] = []
        if let hold { findings.append((nil, hold)) }
        for member in members {
            if let reason = member.reason { findings.append((member.node, reason)) }
        }
        return findings
    }

    /// Why members may lack data. A lost node whose replicas have been replaced is not waited for.
    var missingData: [String] {
        members.filter { $0.condition != .down || $0.replicas.keys.contains { $0 != .cluster } }.compactMap(\.reason)
    }
}
