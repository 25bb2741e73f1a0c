import Basics
import HTTPAPI
import Insight
import ProcessEngine
import ProcessKit
import StateMachine

/// Throughput, durations, waiting times and paths of a process.
enum ReportRoute {
    private static let instanceLimit = 100_000
    private static let traceLimit = 10_000
    private static let stepLimit = 500_000

    static let route = Route(
        .GET,
        "/thalweg/v1/process-definitions/{processDefinitionKey}/insight",
        "Analyze the ended instances of a process",
        needs: .oneOf([.readInstance]),
        audit: .processInstance,
        query: ["from? to?": .date, "allVersions?": .boolean, "consistency?": .consistency],
        gives: ProcessInsight.shape,
        note: "See [insight](lake.md#api)",
        handler: answer
    ).withStrictQuery

    @Sendable
    private static func answer(_ call: Call) async throws -> Response {
        let key = try call.key("processDefinitionKey")
        let (definitions, instances) = (View.processDefinition, View.processInstance)
        let definition = try await call.seeingAll.existingRow(definitions, key)
        let id = definition.values[definitions.position("processDefinitionId")].string ?? ""
        let tenantID = definition.values[definitions.position("tenantId")].string ?? ""
        guard call.access?.belongs(to: tenantID) != false else { throw Problem.noRow(definitions, key) }
        try call.authorize { try $0.require(.readInstance, on: id) }

        var filters = [instances.equals("processDefinitionKey", .key(key))]
        if try call.flag("allVersions", default: false) {
            filters = [
                instances.equals("processDefinitionId", .text(id)), instances.equals("tenantId", .text(tenantID)),
            ]
        }
        let (period, end) = (try Period(call), instances.position("endDate"))
        if let from = period.from { filters.append(.compare(field: end, .greaterOrEqual, values: [.integer(from)])) }
        if let to = period.to { filters.append(.compare(field: end, .less, values: [.integer(to)])) }
        let queue = call.backend.shared { AnalysisQueue() }
        let (report, isTruncated) = try await queue.run { [filters] in try await analyze(filters, call) }

        var insight = ProcessInsight(
            definitionKey: String(key.rawValue),
            processID: id,
            tenantID: tenantID,
            isTruncated: isTruncated
        )
        insight.add(report)
        return try .message(insight).answering(call)
    }

    private static func analyze(_ filters: [SearchFilter], _ call: Call) async throws -> (ProcessReport, Bool) {
        var reader = HistoryReader(call)
        let found = try await reader.instances(filters, states: ["COMPLETED", "TERMINATED"], limit: instanceLimit + 1)
        let completed = found.filter(\.span.isCompleted).prefix(traceLimit)
        let traces = try await reader.traces(of: completed, stepLimit: stepLimit)
        let (spans, table) = (found.prefix(instanceLimit).map(\.span), reader.table)
        let report = try await onOwnThread { ProcessReport(spans: spans, traces: traces, table: table) }
        return (report, found.count > instanceLimit)
    }
}
