import Basics
import HTTPAPI
import JSON
import ProcessEngine
import ProcessesFeature

/// Evaluation of decisions outside of processes.
enum EvaluationRoutes {
    private static let decisionShape: Shape = [
        "decisionDefinitionId decisionDefinitionName output tenantId": .text, "decisionDefinitionKey": .key,
        "decisionDefinitionVersion": .integer,
    ]

    private static let evaluatedShape = decisionShape.and(DecisionInstanceRoutes.traceShape)
        .and(["decisionDefinitionType decisionEvaluationInstanceKey": .text])

    static let routes: [Route] = [
        Route(
            .POST,
            "/v2/decision-definitions/evaluation",
            "Evaluate a decision",
            needs: .oneOf([.evaluateDecision]),
            audit: RouteAudit.decision.action("EVALUATE").folded,
            takes: Shape.payload.and(["decisionDefinitionId?": .name, "decisionDefinitionKey?": .key]),
            gives: decisionShape.and([
                "decisionEvaluationKey decisionInstanceKey decisionRequirementsKey": .key,
                "decisionRequirementsId": .text, "evaluatedDecisions": .list(evaluatedShape),
                "failedDecisionDefinitionId failureMessage": Shape.text.orNull,
            ]),
            note: "A failed evaluation is a 200 with `failureMessage`",
            handler: evaluate
        )
    ]

    @Sendable
    private static func evaluate(_ call: Call) async throws -> Response {
        let body = try call.object()
        let (id, key) = (try body.string("decisionDefinitionId") ?? "", try body.key("decisionDefinitionKey"))
        guard id.isEmpty != (key == nil) else {
            throw Problem.invalid("Send exactly one of 'decisionDefinitionId' and 'decisionDefinitionKey'")
        }
        let (variables, tenantID) = (try body.variables(), try body.tenantID())
        let command = Command(Command.EvaluateDecision(id, key: key, variables: variables, tenantID: tenantID))
        guard let result = try await call.submit(command).as(Answer.DecisionResult.self) else {
            throw Call.unexpectedAnswer(command.name)
        }
        call.note?.set(created: result.evaluationKey, tenantID: result.decision.tenantID)
        return Self.response(result)
    }

    private static func response(_ result: Answer.DecisionResult) -> Response {
        let (decision, failed) = (result.decision, result.instances.last { $0.isFailed })
        return .object { writer in
            writer.keyMember("decisionDefinitionKey", decision.key)
            writer.member("decisionDefinitionId", decision.resourceID)
            writer.member("decisionDefinitionName", decision.title ?? "")
            writer.member("decisionDefinitionVersion", decision.version)
            writer.member("decisionRequirementsId", result.requirementsID)
            writer.keyMember("decisionRequirementsKey", decision.parentKey ?? decision.key)
            writer.keyMember("decisionEvaluationKey", result.evaluationKey)
            writer.keyMember("decisionInstanceKey", result.evaluationKey)
            writer.member("output", String(decoding: result.output, as: UTF8.self))
            writer.optionalMember("failedDecisionDefinitionId", failed?.decisionID)
            writer.optionalMember("failureMessage", failed?.failure)
            writer.member("tenantId", decision.tenantID)
            writer.objects("evaluatedDecisions", result.instances) { writer, instance in
                writer.keyMember("decisionDefinitionKey", instance.definitionKey)
                writer.member("decisionDefinitionId", instance.decisionID)
                writer.member("decisionDefinitionName", instance.name)
                writer.member("decisionDefinitionVersion", instance.version)
                writer.member("decisionDefinitionType", instance.type)
                writer.member("decisionEvaluationInstanceKey", instance.instanceKey)
                writer.member("output", String(decoding: instance.result, as: UTF8.self))
                writer.member("tenantId", instance.tenantID)
                writer.member("evaluatedInputs", raw: instance.inputs)
                writer.member("matchedRules", raw: instance.matchedRules)
            }
        }
    }
}

extension RouteAudit {
    static let decision = RouteAudit("DECISION")
}
