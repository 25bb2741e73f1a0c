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

    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/trials/form",
            "Check a form, and evaluate it without deploying it",
            needs: .oneOf([.deploy]),
            audit: .resource.readOnly,
            takes: FormTrialRequest.shape,
            gives: FormTrialResult.shape,
            note: "`variables` are those of a task, and `values` what is entered. `result` is the JSON that it submits"
        ) { call in
            let body = try call.message(FormTrialRequest.self)
            return try await inTurn { form(Array(body.content.utf8), variables: body.variables, values: body.values) }
        },
        Route(
            .POST,
            "/thalweg/v1/trials/decision",
            "Check a DMN file, and evaluate a decision without deploying it",
            needs: .oneOf([.deploy]),
            audit: .resource.readOnly,
            takes: DecisionTrialRequest.shape,
            gives: DecisionTrialResult.shape,
            note: "Without `decisionId` it only checks. `result` is JSON, and `matchedRules` count from 1"
        ) { call in
            let body = try call.message(DecisionTrialRequest.self)
            let file = DMNFile(name: "decisions.dmn", bytes: Array(body.content.utf8))
            let imports = body.imports.map { DMNFile(name: $0.name, bytes: Array($0.content.utf8)) }
            return try await inTurn {
                decision(body.decisionID, in: file, importing: imports, variables: body.variables)
            }
        },
    ]

    private static var environment: FEELEnvironment {
        FEELEnvironment(
            nowEpochMilliseconds: SystemClock.now.rawValue,
            timeZoneRules: timeZones,
            randomSeed: .random(in: .min ... .max)
        )
    }

    /// Runs the work off the event loops.
    private static func inTurn<Outcome: APIMessage>(_ work: @escaping @Sendable () -> Outcome) async throws -> Response
    {
        guard let result = await lane.run(work) else {
            let detail = "Too many files wait to be checked. Try again in a moment"
            throw Problem(status: 503, title: "RESOURCE_EXHAUSTED", detail: detail)
        }
        return .message(result)
    }

    private static func form(_ content: [UInt8], variables: JSONObject, values: JSONObject) -> FormTrialResult {
        let form: Form
        do {
            form = try Form(content)
        } catch {
            return FormTrialResult(findings: [
                .init(line: error.line, elementID: error.component, message: error.message)
            ])
        }
        let warnings = form.findings.map { "'\($0.component)': \($0.message)." } + form.review().map(\.text)
        do {
            let resolved = try form.resolve(variables: variables, entered: values, environment: environment)
            return FormTrialResult(
                components: resolved.components,
                isValid: resolved.violations.isEmpty,
                warnings: Array(warnings.prefix(PlacedFinding.limit)),
                result: String(decoding: JSONValue.object(resolved.variables).serialized(), as: UTF8.self)
            )
        } catch {
            return FormTrialResult(findings: [TrialFinding(line: 1, message: error.description)])
        }
    }

    private static func decision(_ id: String?, in file: DMNFile, importing imports: [DMNFile], variables: JSONObject)
        -> DecisionTrialResult
    {
        let model: DecisionModel
        do {
            model = try DecisionModel.parse(file, others: imports)
        } catch {
            let findings = error.findings.map {
                TrialFinding(line: $0.line, elementID: $0.elementID, message: $0.message)
            }
            return DecisionTrialResult(findings: findings)
        }
        guard let id else {
            let warnings = model.warnings().map(\.message) + DecisionModel.review(file, others: imports).map(\.text)
            return DecisionTrialResult(warnings: warnings)
        }
        let scope = FEELContext(variables.members.map { ($0.key, VariableConversion.value(of: $0.value)) })
        let evaluation = model.evaluate(id, variables: scope, environment: environment)
        let rules = evaluation.decisions.last { $0.id == id }?.matchedRules ?? []
        return DecisionTrialResult(
            warnings: evaluation.warnings,
            result: String(decoding: VariableConversion.json(of: evaluation.output), as: UTF8.self),
            failure: .some(evaluation.failure?.message),
            matchedRules: rules.map { Int64($0.index) }
        )
    }
}
