import Basics
import Comparison
import Gateway
import HTTPAPI
import JSON

/// Compares the members' states row by row. The comparison runs in the background, and the client polls it.
enum ComparisonRoutes {
    static let path = "/thalweg/v1/cluster/comparison"
    static let rows = 1...1_000
    static let seconds = 1...600
    private static let nodeLimit = 64

    private static let rowShape: Shape = [
        "key": .text, "missingOn": [.integer],
        "fields": [["field": .text, "values": [["nodeId": .integer, "value": .text]]]],
    ]
    private static let comparisonShape: Shape = [
        "comparisonId step": .text, "isRunning": .boolean, "group rowsRead": .integer,
        "groups": [
            [
                "group": .integer, "verdict": .words(["same", "different", "incomparable"]), "reason?": .text,
                "index": .integer.orNull, "majority": [.integer], "endedInstancesDiffer": .boolean,
                "members": [["nodeId": .integer, "matchesOwnDigest": .boolean.orNull, "absence": .text.orNull]],
                "tables": [["table": .text, "moreRows unreadRanges": .integer, "rows": [rowShape]]],
            ]
        ],
    ]

    static let routes: [Route] = [
        Route(
            .POST,
            path,
            "Begin to compare the members' states",
            needs: .administrator,
            takes: [
                "nodes?": [.matching("^[0-9]+$")], "rows?": .integer(in: 1...1_000),
                "timeoutSeconds?": .integer(in: 1...600),
            ],
            gives: .named("Comparison", comparisonShape),
            note: "See [troubleshooting](../guides/troubleshooting.md)",
            handler: begin
        ),
        Route(
            .GET,
            path,
            "Get this node's last comparison",
            needs: .administrator,
            gives: .named("Comparison", comparisonShape),
            handler: show
        ),
    ]

    @Sendable
    private static func begin(_ call: Call) async throws -> Response {
        let body = try call.object(isRequired: false)
        var request = ComparisonRequest(id: UInt64.random(in: 1...UInt64(Int64.max)))
        request.nodes = try (body.strings("nodes", limit: nodeLimit) ?? []).map { try node($0) }
        if let rows = try body.integer("rows", in: Self.rows) { request.rows = rows }
        if let seconds = try body.integer("timeoutSeconds", in: Self.seconds) { request.timeout = .seconds(seconds) }
        guard Set(request.nodes).count == request.nodes.count, request.nodes.count != 1 else {
            throw Problem.invalid(
                "'nodes' must have two or more different nodes, or be left out. It has \(request.nodes.count)"
            )
        }
        try AdministrationRoutes.check(await call.backend.administration.beginComparison(request))
        return .json(document(ComparisonView(id: request.id)))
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
        return .json(document(view))
    }

    private static func document(_ view: ComparisonView) -> JSONWriter {
        var writer = JSONWriter()
        writer.beginObject()
        writer.member("comparisonId", String(view.id))
        writer.member("isRunning", view.isRunning)
        writer.member("group", view.group.rawValue)
        writer.member("step", view.step)
        writer.member("rowsRead", view.rows)
        writer.array("groups", view.results) { writer, group in write(group, to: &writer) }
        writer.endObject()
        return writer
    }

    private static func write(_ group: GroupComparison, to writer: inout JSONWriter) {
        let result = group.result
        writer.beginObject()
        writer.member("group", group.group.rawValue)
        switch result.verdict {
        case .same: writer.member("verdict", "same")
        case .different: writer.member("verdict", "different")
        case .incomparable(let reason):
            writer.member("verdict", "incomparable")
            writer.member("reason", reason)
        }
        if let index = result.index { writer.member("index", index.rawValue) } else { writer.nullMember("index") }
        writer.key("majority")
        write(result.majority, to: &writer)
        writer.objects("members", result.members) { writer, member in
            writer.member("nodeId", member.node)
            if let isKept = member.isKept {
                writer.member("matchesOwnDigest", isKept)
            } else {
                writer.nullMember("matchesOwnDigest")
            }
            writer.optionalMember("absence", member.absence)
        }
        writer.member("endedInstancesDiffer", result.isEndedDifferent)
        writer.array("tables", result.tables) { writer, table in write(table, to: &writer) }
        writer.endObject()
    }

    private static func write(_ table: DifferentTable, to writer: inout JSONWriter) {
        writer.beginObject()
        writer.member("table", table.name)
        writer.member("moreRows", table.moreRows)
        writer.member("unreadRanges", table.openRanges)
        writer.objects("rows", table.rows) { writer, row in
            writer.member("key", row.key)
            writer.key("missingOn")
            write(row.missing, to: &writer)
            writer.objects("fields", row.fields) { writer, field in
                writer.member("field", field.name)
                writer.objects("values", field.values) { writer, value in
                    writer.member("nodeId", value.node)
                    writer.member("value", value.text)
                }
            }
        }
        writer.endObject()
    }

    private static func write(_ nodes: [UInt64], to writer: inout JSONWriter) {
        writer.beginArray()
        for node in nodes { writer.int(node) }
        writer.endArray()
    }
}
