import Basics
import Gateway
import HTTPAPI
import StateMachine

/// What each member reports about itself.
enum NodeRoutes {
    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/nodes/{nodeId}",
            "Get a node's disk, memory and the expiry of its certificates",
            needs: .cluster(.readSystem),
            gives: InspectedNode.shape,
            note: "502 if it is unreachable",
            handler: figures
        ),
        // Log lines may contain data of any tenant.
        Route(
            .GET,
            "/thalweg/v1/nodes/{nodeId}/log",
            "Get a node's latest log lines",
            needs: .administrator,
            query: ["after?": .integer(from: 0)],
            gives: ItemList<NodeLogItem>.shape,
            note: "At most 1,000; `after` continues from a line",
            handler: log
        ),
    ]

    @Sendable
    private static func figures(_ call: Call) async throws -> Response {
        let node = try AdministrationRoutes.node(call)
        let figures = try await Self.inspect(node, call) { try await $0.figures(of: node) }
        return .message(InspectedNode(nodeID: node, figures: ResourceFigures(figures)))
    }

    @Sendable
    private static func log(_ call: Call) async throws -> Response {
        let node = try AdministrationRoutes.node(call)
        try call.checkQuery(["after"])
        let given = call.queryValues("after").first ?? "0"
        guard let after = Int(given), after >= 0 else {
            throw Problem.invalid("'after' must be the number of a line, not \(Problem.quoted(given))")
        }
        let items = try await Self.inspect(node, call) { try await $0.log(of: node, after: after) }.map {
            NodeLogItem(number: Int($0.number), level: $0.level, text: $0.text)
        }
        return .message(ItemList(items))
    }

    private static func inspect<Value>(
        _ node: UInt64,
        _ call: Call,
        ask: (any InspectionGateway) async throws -> Value
    ) async throws -> Value {
        guard let inspection = call.services[(any InspectionGateway).self] else {
            throw Problem.unsupported("Looking at nodes")
        }
        return try await Call.asking(node) { try await ask(inspection) }
    }

}
