import Basics
import Gateway
import HTTPAPI
import JSON
import StateMachine

/// What each member reports about itself.
enum NodeRoutes {
    static let figuresShape: Shape = [
        "startedAt": .date, "certificatesExpireAt": .date.orNull,
        "diskAvailableBytes diskTotalBytes memoryResidentBytes memoryLimitBytes": .integer.orNull,
    ]

    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/nodes/{nodeId}",
            "Get a node's disk, memory and the expiry of its certificates",
            needs: .cluster(.readSystem),
            gives: (["nodeId": .integer] as Shape).and(figuresShape),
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
            gives: ["items": [["number": .integer, "level text": .text]]],
            note: "At most 1,000; `after` continues from a line",
            handler: log
        ),
    ]

    @Sendable
    private static func figures(_ call: Call) async throws -> Response {
        let node = try AdministrationRoutes.node(call)
        let figures = try await Self.inspect(node, call) { try await $0.figures(of: node) }
        return .object { writer in
            writer.member("nodeId", node)
            Self.write(figures, to: &writer)
        }
    }

    static func write(_ figures: NodeResources, to writer: inout JSONWriter) {
        writer.member("startedAt", DateTime.text(figures.startTime))
        writer.optionalMember("certificatesExpireAt", figures.certificateExpiry.map { DateTime.text($0) })
        for (name, bytes) in [
            ("diskAvailableBytes", figures.diskAvailableBytes), ("diskTotalBytes", figures.diskTotalBytes),
            ("memoryResidentBytes", figures.memoryResidentBytes), ("memoryLimitBytes", figures.memoryLimitBytes),
        ] {
            writer.member(name, bytes.map(JSONValue.int) ?? .null)
        }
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
            JSONValue(members: ["number": .int(Int64($0.number)), "level": .string($0.level), "text": .string($0.text)])
        }
        return .json(JSONValue(members: ["items": .array(items)]))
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
