import Basics
import Gateway
import HTTPAPI
import JSON
import ProcessEngine
import ProcessesFeature

/// The record of evaluated decisions.
enum DecisionInstanceRoutes {
    private static let outputShape: Shape = ["outputId outputName outputValue ruleId": .text, "ruleIndex": .integer]
    private static let ruleShape: Shape = [
        "ruleId": .text, "ruleIndex": .integer, "evaluatedOutputs": .list(outputShape),
    ]
    static let traceShape: Shape = [
        "evaluatedInputs": [["inputId inputName inputValue": .text]], "matchedRules": .list(ruleShape),
    ]

    static let routes: [Route] = [
        Route(
            .POST,
            "/v2/decision-instances/search",
            "Search decision instances",
            needs: .login,
            audit: .decision,
            takes: .search(.of(.decisionInstance)),
            query: ["consistency?": .consistency],
            gives: .page(.decisionInstance)
        ) { call in
            let request = try SearchTranslator.request(call.jsonBody(), schema: .of(.decisionInstance))
            return try await call.answer(request) { rows, writer in
                for row in rows { write(row, for: call, to: &writer) }
            }
        },
        Route(
            .GET,
            "/v2/decision-instances/{decisionEvaluationInstanceKey}",
            "Get one decision instance with its inputs and matched rules",
            needs: .login,
            audit: .decision,
            gives: Shape.item(.decisionInstance).and(traceShape),
            handler: get
        ),
        Route(
            .POST,
            "/v2/decision-instances/{decisionEvaluationKey}/deletion",
            "Delete the decision instances of an evaluation outside of processes",
            needs: .oneOf([.deleteDecisionInstance]),
            audit: .decision.action("DELETE"),
            takes: .operationReference,
            handler: delete
        ),
    ]

    static let viewRules = [ViewRule(.decisionInstance, needs: .readDecisionInstance, on: "decisionDefinitionId")]

    private static func write(_ row: ViewRow, for call: Call, to writer: inout JSONWriter) {
        var row = row
        if call.has(.keysForNone) {
            let fields = ["processDefinitionKey", "processInstanceKey", "elementInstanceKey"]
            for field in fields.map(View.decisionInstance.position) where row.values[field] == .null {
                row.values[field] = .integer(-1)
            }
        }
        RowWriter.write(row, SearchSchema.of(.decisionInstance), .other, to: &writer)
    }

    /// The instance with this number in an evaluation, counted from 1.
    private static func row(_ number: Int64, of evaluation: Key, _ call: Call) async throws -> ViewRow? {
        let (view, key) = (View.decisionInstance, Key(evaluation.rawValue &+ number))
        let row = try await call.queries { try await $0.row(view, key: key, consistency: $1) }
        return row?.integer("decisionEvaluationKey", of: view) == evaluation.rawValue ? row : nil
    }

    @Sendable
    private static func get(_ call: Call) async throws -> Response {
        let parts = call.parameter.split(separator: "-", omittingEmptySubsequences: false)
        guard parts.count == 2, let evaluation = Int64(parts[0]), let number = Int64(parts[1]) else {
            throw Problem.invalid(
                "\(Problem.quoted(call.parameter)) is not a 'decisionEvaluationInstanceKey'. It has the form "
                    + "'2251799813685260-1'"
            )
        }
        guard let row = try await Self.row(number, of: Key(evaluation), call) else {
            throw Problem.notFound("No decision instance with key \(Problem.quoted(call.parameter)) exists")
        }
        var writer = JSONWriter()
        Self.write(row, for: call, to: &writer)
        // The two lists are JSON already, and come before the item's closing brace.
        var bytes = Array(writer.bytes.dropLast())
        for field in ["evaluatedInputs", "matchedRules"] {
            bytes += ",\"\(field)\":\(row.text(field, of: .decisionInstance))".utf8
        }
        bytes.append(UInt8(ascii: "}"))
        return try Response.bytes(bytes, contentType: "application/json").answering(call)
    }

    @Sendable
    private static func delete(_ call: Call) async throws -> Response {
        let (key, view) = (try call.key("decisionEvaluationKey"), View.decisionInstance)
        try call.object(isRequired: false).checkOperationReference()
        // The engine does not see the history.
        if let row = try await Self.row(1, of: key, call.seeingAll),
            call.access?.belongs(to: row.text("tenantId", of: view)) ?? true,
            let instance = row.integer("processInstanceKey", of: view)
        {
            throw Call.rejected(.evaluation(key, belongsTo: Key(instance)), Command.DeleteEvaluation.name)
        }
        return try await call.perform(Command(Command.DeleteEvaluation(key)))
    }
}
