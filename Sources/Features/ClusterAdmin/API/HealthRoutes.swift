import Alarms
import AlarmsFeature
import Basics
import Gateway
import HTTPAPI

/// What follows from the verdict on health.
enum HealthRoutes {
    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/cluster/health",
            "Get this node's verdict on the cluster, and the reasons for it",
            needs: .login,
            gives: ClusterVerdictMessage.shape
        ) { call in
            .message(ClusterVerdictMessage(await call.judgement()))
        },
        Route(
            .GET,
            "/thalweg/v1/cluster/members/{nodeId}/can-stop",
            "Ask whether every group keeps an up-to-date quorum without a node",
            needs: .monitoring,
            gives: StopVerdict.shape,
            note: "Takes up to three seconds, and reserves nothing",
            handler: canStop
        ),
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
        return .message(StopVerdict(nodeID: node, canStop: reasons.isEmpty, reasons: reasons))
    }
}

extension Call {
    /// Nil on a server that does not monitor its nodes.
    var verdict: HealthVerdict? { services[(any HealthGateway).self]?.verdict }
}

extension ClusterVerdictMessage {
    init(_ judgement: Judgement) {
        let findings = judgement.findings.map {
            ClusterFindingMessage(subject: $0.subject.rawValue, nodeID: $0.node, text: $0.text)
        }
        self.init(verdict: "\(judgement.verdict)", findings: findings)
    }
}

extension HealthVerdict {
    /// Why members may lack data. A lost node whose replicas have been replaced is not waited for.
    var missingData: [String] {
        members.filter { $0.condition != .down || $0.replicas.keys.contains { $0 != .cluster } }.compactMap(\.reason)
    }
}
