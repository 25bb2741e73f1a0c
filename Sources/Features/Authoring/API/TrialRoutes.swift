import Authentication
import Basics
import DMN
import FEEL
import FEELChecking
import Forms
import HTTPAPI
import JSON
import ProcessEngine
import TimeZones

/// Checks and evaluates forms and decisions that are not deployed. Nothing is stored.
enum TrialRoutes {
    private static let lane = SlowWorkQueue("trials", limit: 64)
    private static let timeZones = SystemTimeZones()
    private static let findingsShape: Shape = [["line": .integer, "elementId": .text.orNull, "message": .text]]

    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/trials/form",
            "Check a form, and evaluate it without deploying it",
            needs: .oneOf([.deploy]),
            audit: .resource.readOnly,
            takes: ["content": .text, "variables? values?": .variables],
            gives: [
                "findings": findingsShape, "components?": .list(.variables), "isValid?": .boolean, "result?": .text,
                "warnings?": [.text],
            ],
            note: "`variables` are those of a task, and `values` what is entered. `result` is the JSON that it submits"
        ) { call in
            let body = try call.object()
            let content = Array(try body.requiredString("content").utf8)
            let (variables, values) = (try object("variables", of: body), try object("values", of: body))
            return try await inTurn { form(content, variables: variables, values: values) }
        },
        Route(
            .POST,
            "/thalweg/v1/trials/decision",
            "Check a DMN file, and evaluate a decision without deploying it",
            needs: .oneOf([.deploy]),
            audit: .resource.readOnly,
            takes: [
                "content": .text, "imports?": [["name content": .text]], "decisionId?": .name, "variables?": .variables,
            ],
            gives: [
                "findings": findingsShape, "warnings?": [.text], "result?": .text, "failure?": .text.orNull,
                "matchedRules?": [.integer],
            ],
            note: "Without `decisionId` it only checks. `result` is JSON, and `matchedRules` count from 1"
        ) { call in
            let body = try call.object()
            let file = DMNFile(name: "decisions.dmn", bytes: Array(try body.requiredString("content").utf8))
            let imports = try (body.objects("imports", limit: 100) ?? []).map {
                DMNFile(name: try $0.requiredString("name"), bytes: Array(try $0.requiredString("content").utf8))
            }
            let (id, variables) = (try body.string("decisionId"), try object("variables", of: body))
            return try await inTurn { decision(id, in: file, importing: imports, variables: variables) }
        },
    ]

    private static var environment: FEELEnvironment {
        FEELEnvironment(
            nowEpochMilliseconds: SystemClock.now.rawValue,
            timeZoneRules: timeZones,
            randomSeed: .random(in: .min ... .max)
        )
    }

    private static func object(_ name: String, of body: RequestObject) throws -> JSONObject {
        guard let bytes = body.json(name) else { return JSONObject() }
        guard let object = (try? JSONParser.parse(bytes))?.objectValue else {
            throw Problem.invalid("'\(name)' must be a JSON object")
        }
        return object
    }

    /// Runs the work off the event loops.
    private static func inTurn(_ work: @escaping @Sendable () -> JSONValue) async throws -> Response {
        guard let result = await lane.run(work) else {
            let detail = "Too many files wait to be checked. Try again in a moment"
            throw Problem(status: 503, title: "RESOURCE_EXHAUSTED", detail: detail)
        }
        return .json(result)
    }

    private static func refusal(_ findings: [(line: Int, elementID: String?, message: String)]) -> JSONValue {
        let items = findings.map {
            JSONValue(members: [
                "line": .int(Int64($0.line)), "elementId": $0.elementID.map { .string($0) } ?? .null,
                "message": .string($0.message),
            ])
        }
        return JSONValue(members: ["findings": .array(items)])
    }

    private static func form(_ content: [UInt8], variables: JSONObject, values: JSONObject) -> JSONValue {
        let form: Form
        do { form = try Form(content) } catch { return refusal([(error.line, error.component, error.message)]) }
        let warnings = form.findings.map { "'\($0.component)': \($0.message)." } + form.review().map(\.text)
        do {
            let resolved = try form.resolve(variables: variables, entered: values, environment: environment)
            return JSONValue(members: [
                "findings": .array([]), "components": .array(resolved.components),
                "isValid": .bool(resolved.violations.isEmpty),
                "warnings": .array(warnings.prefix(PlacedFinding.limit).map { .string($0) }),
                "result": .string(String(decoding: JSONValue.object(resolved.variables).serialized(), as: UTF8.self)),
            ])
        } catch {
            return refusal([(1, nil, error.description)])
        }
    }

    private static func decision(_ id: String?, in file: DMNFile, importing imports: [DMNFile], variables: JSONObject)
        -> JSONValue
    {
        let model: DecisionModel
        do {
            model = try DecisionModel.parse(file, others: imports)
        } catch {
            return refusal(error.findings.map { ($0.line, $0.elementID, $0.message) })
        }
        guard let id else {
            let warnings = model.warnings().map(\.message) + DecisionModel.review(file, others: imports).map(\.text)
            return JSONValue(members: ["findings": .array([]), "warnings": .array(warnings.map { .string($0) })])
        }
        let scope = FEELContext(variables.members.map { ($0.key, VariableConversion.value(of: $0.value)) })
        let evaluation = model.evaluate(id, variables: scope, environment: environment)
        let rules = evaluation.decisions.last { $0.id == id }?.matchedRules ?? []
        return JSONValue(members: [
            "findings": .array([]), "warnings": .array(evaluation.warnings.map { .string($0) }),
            "result": .string(String(decoding: VariableConversion.json(of: evaluation.output), as: UTF8.self)),
            "failure": evaluation.failure.map { .string($0.message) } ?? .null,
            "matchedRules": .array(rules.map { .int(Int64($0.index)) }),
        ])
    }
}
