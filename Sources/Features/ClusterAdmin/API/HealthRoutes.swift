import Alarms
import AlarmsFeature
import Basics
import Gateway
import HTTPAPI
import JSON

/// What follows from the verdict on health.
enum HealthRoutes {
    static let verdictShape = Shape.words(Judgement.Verdict.allCases.map { "\($0)" })
    static let findingShape: Shape = [
        "subject": .words(Judgement.Subject.allCases.map(\.rawValue)), "nodeId?": .integer, "text": .text,
    ]

    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/cluster/health",
            "Get this node's verdict on the cluster, and the reasons for it",
            needs: .login,
            gives: ["verdict": verdictShape, "findings": [findingShape]]
        ) { call in
            let judgement = await call.judgement()
            return .object { writer in judgement.write(to: &writer) }
        },
        Route(
            .GET,
            "/thalweg/v1/cluster/members/{nodeId}/can-stop",
            "Ask whether every group keeps an up-to-date quorum without a node",
            needs: .monitoring,
            gives: ["nodeId": .integer, "canStop": .boolean, "reasons": [.text]],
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

extension Judgement {
    func write(to writer: inout JSONWriter) {
        writer.member("verdict", "\(verdict)")
        writer.objects("findings", findings) { writer, finding in
            writer.member("subject", finding.subject.rawValue)
            if let node = finding.node { writer.member("nodeId", node) }
            writer.member("text", finding.text)
        }
    }
}

extension HealthVerdict {
    /// Why members may lack data. A lost node whose replicas have been replaced is not waited for.
    var missingData: [String] {
        members.filter { $0.condition != .down || $0.replicas.keys.contains { $0 != .cluster } }.compactMap(\.reason)
    }
}
