import Basics
import HTTPAPI
import JSON
import ProcessEngine

/// Conditions that start process instances.
enum ConditionRoutes {
    static let routes: [Route] = [
        Route(
            .POST,
            "/v2/conditionals/evaluation",
            "Start the processes whose start conditions hold",
            needs: .oneOf([.createInstance]),
            audit: .processInstance.action("EVALUATE"),
            takes: Shape.payload.and(["processDefinitionKey?": .key]),
            gives: [
                "conditionalEvaluationKey": .key, "tenantId": .text,
                "processInstances": [["processDefinitionKey processInstanceKey": .key]],
            ],
            handler: evaluate
        )
    ]

    @Sendable
    private static func evaluate(_ call: Call) async throws -> Response {
        let body = try call.object()
        let command = Command.evaluateConditions(
            try body.variables(),
            definitionKey: try body.key("processDefinitionKey"),
            tenantID: try body.tenantID()
        )
        try await call.checkQuota(of: body.tenantID(), startsInstance: true)
        guard let evaluation = try await call.submit(command).evaluation else {
            throw Call.unexpectedAnswer(Command.EvaluateConditions.name)
        }
        call.note?.set(created: evaluation.key, tenantID: evaluation.tenantID)
        return .object { writer in
            writer.keyMember("conditionalEvaluationKey", evaluation.key)
            writer.member("tenantId", evaluation.tenantID)
            writer.objects("processInstances", evaluation.instances) { writer, instance in
                writer.keyMember("processDefinitionKey", instance.definitionKey)
                writer.keyMember("processInstanceKey", instance.instanceKey)
            }
        }
    }
}
