import CommandLineClient
import JSON

extension APIRequest {
    /// Longer than the server waits for a change to be carried out, because its response says more.
    private static let changeTimeout: Duration = .seconds(45)

    static let clusterStatus = APIRequest(
        method: .get,
        root: ownRoot,
        path: "/cluster/status",
        timeout: .seconds(5),
        subject: "the cluster's status"
    )
    static let clusterMembers = APIRequest(
        method: .get,
        root: ownRoot,
        path: "/cluster/members",
        timeout: .seconds(5),
        subject: "the cluster's members"
    )

    static let clusterVerdict = APIRequest(
        method: .get,
        root: ownRoot,
        path: "/cluster/health",
        timeout: .seconds(5),
        subject: "the cluster's health"
    )

    static let clusterHealth = APIRequest(
        method: .get,
        root: "/cluster/v2",
        path: "/status",
        timeout: .seconds(5),
        subject: "the cluster's health"
    )

    static func canStop(_ node: NodeArgument) -> APIRequest {
        APIRequest(
            method: .get,
            root: ownRoot,
            path: "/cluster/members/\(node)/can-stop",
            timeout: .seconds(15),
            subject: "node \(node)"
        )
    }

    static func addMember(_ node: NodeArgument, address: String) -> APIRequest {
        let body = JSONValue(NewLearner(nodeID: node.number, address: address))
        return change(.post, "/cluster/members", body, subject: "node \(node)")
    }

    static func promoteMember(_ node: NodeArgument) -> APIRequest {
        change(.post, "/cluster/members/\(node)/promote", JSONFields().value, subject: "node \(node)")
    }

    static func removeMember(_ node: NodeArgument) -> APIRequest {
        change(.delete, "/cluster/members/\(node)", nil, subject: "node \(node)")
    }

    /// A nil `node` selects the most up-to-date one.
    static func transferLeadership(to node: NodeArgument?) -> APIRequest {
        let body = JSONValue(LeadershipTransferRequest(nodeID: node?.number))
        let subject = node.map { "leadership of node \($0)" } ?? "leadership"
        return change(.post, "/cluster/transfer-leadership", body, subject: subject)
    }

    static func chooseState(of node: NodeArgument) -> APIRequest {
        let body = JSONValue(NodeChoice(nodeID: node.number))
        return change(.post, "/cluster/choose-state", body, subject: "the state of node \(node)")
    }

    static var confirmTime: APIRequest {
        change(.post, "/cluster/confirm-time", JSONFields().value, subject: "the time")
    }

    static func beginComparison(nodes: [NodeArgument], rows: Int, seconds: Int) -> APIRequest {
        let ids: [String]? = nodes.isEmpty ? nil : nodes.map { "\($0)" }
        let body = JSONValue(ComparisonOptions(nodes: ids, rows: rows, timeoutSeconds: seconds))
        return change(.post, "/cluster/comparison", body, subject: "a comparison")
    }

    static let comparison = APIRequest(
        method: .get,
        root: ownRoot,
        path: "/cluster/comparison",
        timeout: .seconds(5),
        subject: "the comparison"
    )

    static let placement = APIRequest(
        method: .get,
        root: ownRoot,
        path: "/cluster/placement",
        timeout: .seconds(5),
        subject: "the placement of groups"
    )

    static func changePlacement(_ action: String, _ body: some JSONConvertible) -> APIRequest {
        change(.post, "/cluster/placement/\(action)", JSONValue(body), subject: "the placement of groups")
    }

    static let quarantines = APIRequest(
        method: .get,
        root: ownRoot,
        path: "/quarantine",
        timeout: .seconds(5),
        subject: "what is quarantined"
    )

    static let readiness = APIRequest(
        method: .get,
        root: ownRoot,
        path: "/ready",
        timeout: .seconds(5),
        subject: "the server's readiness"
    )
    static let hold = APIRequest(
        method: .get,
        root: ownRoot,
        path: "/cluster/hold",
        timeout: .seconds(5),
        subject: "the hold"
    )

    static func liftHold(retiring original: String?) -> APIRequest {
        change(.post, "/cluster/hold/lift", JSONValue(HoldLiftRequest(retireOriginal: original)), subject: "the hold")
    }

    static func liftQuarantine(_ subject: String, group: Int) -> APIRequest {
        let body = JSONValue(QuarantineLiftRequest(group: group, subject: subject))
        return change(.post, "/quarantine/lift", body, subject: subject)
    }

    private static func change(_ method: Method, _ path: String, _ body: JSONValue?, subject: String) -> APIRequest {
        APIRequest(
            method: method,
            root: ownRoot,
            path: path,
            body: body.map { .json($0) } ?? .none,
            timeout: changeTimeout,
            subject: subject
        )
    }
}
