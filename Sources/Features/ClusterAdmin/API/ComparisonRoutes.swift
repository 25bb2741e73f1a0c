import Basics
import Comparison
import Gateway
import HTTPAPI

/// Compares the members' states row by row. The comparison runs in the background, and the client polls it.
enum ComparisonRoutes {
    static let path = "/thalweg/v1/cluster/comparison"

    static let routes: [Route] = [
        Route(
            .POST,
            path,
            "Begin to compare the members' states",
            needs: .administrator,
            takes: ComparisonOptions.shape,
            gives: ComparisonMessage.shape,
            note: "See [troubleshooting](../guides/troubleshooting.md)",
            handler: begin
        ),
        Route(
            .GET,
            path,
            "Get this node's last comparison",
            needs: .administrator,
            gives: ComparisonMessage.shape,
            handler: show
        ),
    ]

    @Sendable
    private static func begin(_ call: Call) async throws -> Response {
        let body = try call.message(ComparisonOptions.self, isRequired: false)
        var request = ComparisonRequest(id: UInt64.random(in: 1...UInt64(Int64.max)))
        request.nodes = try (body.nodes ?? []).map { try node($0) }
        if let rows = body.rows { request.rows = rows }
        if let seconds = body.timeoutSeconds { request.timeout = .seconds(seconds) }
        guard Set(request.nodes).count == request.nodes.count, request.nodes.count != 1 else {
            throw Problem.invalid(
                "'nodes' must have two or more different nodes, or be left out. It has \(request.nodes.count)"
            )
        }
        try AdministrationRoutes.check(await call.backend.administration.beginComparison(request))
        return .message(listed(ComparisonView(id: request.id)))
    }

    private static func node(_ text: String) throws(Problem) -> UInt64 {
        guard let node = UInt64(text), AdministrationRoutes.nodeIDs.contains(node) else {
            throw .invalid("'nodes' must have node ids as strings of digits, not \(Problem.quoted(text))")
        }
        return node
    }

    @Sendable
    private static func show(_ call: Call) async throws -> Response {
        guard let view = await call.backend.administration.comparison() else {
            throw Problem.notFound("No comparison was started at this node")
        }
        return .message(listed(view))
    }

    private static func listed(_ view: ComparisonView) -> ComparisonMessage {
        ComparisonMessage(
            comparisonID: String(view.id),
            isRunning: view.isRunning,
            group: view.group.rawValue,
            step: view.step,
            rowsRead: view.rows,
            groups: view.results.map { listed(group: $0) }
        )
    }

    private static func listed(group: GroupComparison) -> ComparedGroup {
        let result = group.result
        var listed = ComparedGroup(
            group: group.group.rawValue,
            index: result.index?.rawValue,
            majority: result.majority
        )
        switch result.verdict {
        case .same: listed.verdict = "same"
        case .different: listed.verdict = "different"
        case .incomparable(let reason): (listed.verdict, listed.reason) = ("incomparable", reason)
        }
        listed.members = result.members.map {
            ComparedMember(nodeID: $0.node, matchesOwnDigest: $0.isKept, absence: $0.absence)
        }
        listed.endedInstancesDiffer = result.isEndedDifferent
        listed.tables = result.tables.map { table in
            let rows = table.rows.map { Self.listed(row: $0) }
            return ComparedTable(
                table: table.name,
                moreRows: table.moreRows,
                unreadRanges: table.openRanges,
                rows: rows
            )
        }
        return listed
    }

    private static func listed(row: DifferentRow) -> ComparedRow {
        let fields = row.fields.map { field in
            ComparedField(
                field: field.name,
                values: field.values.map { ComparedValue(nodeID: $0.node, value: $0.text) }
            )
        }
        return ComparedRow(key: row.key, missingOn: row.missing, differences: fields)
    }
}
