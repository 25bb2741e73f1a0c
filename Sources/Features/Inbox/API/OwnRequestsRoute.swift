import Basics
import Gateway
import HTTPAPI
import JSON
import ProcessEngine
import ProcessesFeature

/// The instances that the caller has started. It needs no permission, so neither items nor filters reach variables.
enum OwnRequestsRoute {
    private static let view = View.processInstance
    private static let shown = [
        "processInstanceKey", "processDefinitionId", "processDefinitionName", "businessId", "state", "startDate",
        "endDate", "tenantId",
    ]
    private static let schema = SearchSchema(view, filters: shown)
    /// How many instances one search for steps names.
    private static let batchSize = 250
    /// These only hold the steps.
    private static let containers: Set<String> = [
        "SUB_PROCESS", "EVENT_SUB_PROCESS", "AD_HOC_SUB_PROCESS", "AD_HOC_SUB_PROCESS_INNER_INSTANCE",
        "MULTI_INSTANCE_BODY", "CALL_ACTIVITY",
    ]

    static let route = Route(
        .POST,
        "/thalweg/v1/inbox/requests/search",
        "Search the instances that the caller has started",
        needs: .login,
        audit: .processInstance,
        takes: .search(schema),
        query: ["consistency?": .consistency],
        gives: .page(of: [
            "processInstanceKey": .key, "processDefinitionId state startDate tenantId": .text,
            "processDefinitionName businessId endDate outcome ending title": Shape.text.orNull, "hasIncident": .boolean,
            "steps": [.text], "details": [["label value type": .text]],
        ]),
        note: "`steps` names the active elements, also of called processes, and `outcome` the end event that was "
            + "reached. `details` are the first values that were entered in the inbox, and `title` joins them. "
            + "`ending` is `REJECTED`, `WITHDRAWN` or `FAILED` for some that are terminated. Without login, "
            + "there are no items",
        handler: search
    )

    private struct Progress {
        var steps: [String] = []
        var hasIncident = false
        var outcome: String?
        var ending: String?
        var details: [TaskDetails.Detail] = []
    }

    /// Passes the caller's requests. A dry run is none.
    static func own(_ call: Call) -> SearchFilter {
        let own = call.access?.isOwner("startedBy", "startedByKey", of: view) ?? .any([])
        let tenants = view.oneOf(call.access.flatMap { $0.isAdministrator ? nil : $0.tenants }, "tenantId")
        let tag = view.position("processDefinitionVersionTag")
        let isReal = SearchFilter.any([
            .compare(field: view.position("processDefinitionVersion"), .greater, values: [.integer(0)]),
            .compare(field: tag, .exists, values: [.integer(0)]),
            .compare(field: tag, .notEqual, values: [.text(DefinitionRecord.dryRunTag)]),
        ])
        return .all([own, isCalled(false), isReal] + tenants)
    }

    /// Why instances were terminated, by their keys. Only the message of a rejection is meant for the requester.
    static func endings(of rows: [ViewRow], _ call: Call) async throws -> [ViewValue: (word: String, message: String?)]
    {
        let keys = rows.filter { $0.text("state", of: view) == "TERMINATED" }.map { $0.values[0] }
        guard !keys.isEmpty else { return [:] }
        let variables = View.variable
        let filter = SearchFilter.all([
            .compare(field: variables.position("processInstanceKey"), .in, values: keys),
            .compare(field: variables.position("scopeKey"), .in, values: keys),
            .compare(field: variables.position("name"), .in, values: RunEnding.allCases.map { .text($0.rawValue) }),
        ])
        var found: [ViewValue: (word: String, message: String?)] = [:]
        try await call.forEachRow(of: variables, filter) { row in
            guard let ending = RunEnding(rawValue: row.text("name", of: variables)) else { return }
            let cause = (try? JSONParser.parse(row.text("value", of: variables)))?.objectValue
            let message = ending == .rejected ? cause?["message"]?.stringValue : nil
            found[row.values[variables.position("scopeKey")]] = ("\(ending)".uppercased(), message)
        }
        return found
    }

    @Sendable
    private static func search(_ call: Call) async throws -> Response {
        let request = try SearchTranslator.request(call.jsonBody(), schema: schema, within: own(call))
        return try await call.seeingAll.answer(request) { rows, writer in
            for start in stride(from: 0, to: rows.count, by: batchSize) {
                let batch = Array(rows.dropFirst(start).prefix(batchSize))
                let found = try await progress(of: batch, call.seeingAll)
                for row in batch { write(row, found[row.values[0]] ?? Progress(), to: &writer) }
            }
        }
    }

    private static func write(_ row: ViewRow, _ progress: Progress, to writer: inout JSONWriter) {
        writer.beginObject()
        for field in shown.map(view.position) {
            writer.key(view.fields[field].name)
            RowWriter.write(row.values[field], view.fields[field].type, to: &writer)
        }
        writer.member("hasIncident", progress.hasIncident)
        writer.array("steps", progress.steps) { $0.string($1) }
        writer.optionalMember("outcome", row.integer("endDate", of: view) == nil ? nil : progress.outcome)
        writer.optionalMember("ending", progress.ending)
        let details = progress.details.map(\.json)
        let values = details.compactMap { $0.objectValue?["value"]?.stringValue }
        writer.optionalMember("title", values.isEmpty ? nil : values.joined(separator: " · "))
        writer.member("details", raw: JSONValue.array(details).serialized())
        writer.endObject()
    }

    private static func isCalled(_ isCalled: Bool) -> SearchFilter {
        .compare(field: view.position("parentProcessInstanceKey"), .exists, values: [.integer(isCalled ? 1 : 0)])
    }

    /// - Returns: by the key of each instance.
    private static func progress(of rows: [ViewRow], _ call: Call) async throws -> [ViewValue: Progress] {
        let roots = rows.map { $0.values[0] }
        let elements = View.elementInstance
        let root = elements.position("rootProcessInstanceKey")
        func among(_ keys: [ViewValue], _ field: String = "processInstanceKey") -> SearchFilter {
            .compare(field: elements.position(field), .in, values: keys)
        }
        var found: [ViewValue: Progress] = [:]
        func readSteps(of instances: [ViewRow]) async throws {
            guard !instances.isEmpty else { return }
            let active = [among(instances.map { $0.values[0] }), elements.equals("state", .text("ACTIVE"))]
            try await call.forEachRow(of: elements, .all(active)) { row in
                var progress = found[row.values[root]] ?? Progress()
                let hasIncident = row.integer("incidentKey", of: elements) != nil
                let name = row.text("elementName", of: elements)
                let step = name.isEmpty ? row.text("elementId", of: elements) : name
                if hasIncident { progress.hasIncident = true }
                if hasIncident || !containers.contains(row.text("type", of: elements)), !progress.steps.contains(step) {
                    progress.steps.append(step)
                }
                found[row.values[root]] = progress
            }
        }
        try await readSteps(of: rows)
        let called = SearchFilter.all([
            isCalled(true), .compare(field: view.position("rootProcessInstanceKey"), .in, values: roots),
            .compare(field: view.position("state"), .in, values: [.text("ACTIVE"), .text("SUSPENDED")]),
        ])
        try await call.forEachPage(of: view, called, pageSize: batchSize) { try await readSteps(of: $0) }
        let ends = [among(roots), among(roots, "elementInstanceScopeKey"), elements.equals("type", .text("END_EVENT"))]
        try await call.forEachRow(of: elements, .all(ends)) { row in
            let name = row.text("elementName", of: elements)
            if !name.isEmpty { found[row.values[root], default: Progress()].outcome = name }
        }
        for (key, ending) in try await endings(of: rows, call) {
            found[key, default: Progress()].ending = ending.word
            // A bundle's end event is named after its error.
            if found[key]?.outcome == ending.word { found[key]?.outcome = nil }
        }
        for (key, start) in try await TaskResult.starts(of: rows, call) {
            found[key, default: Progress()].details = Array((TaskDetails.details(of: start) ?? []).prefix(3))
        }
        return found
    }
}
