import Basics
import HTTPAPI
import JSON
import ProcessEngine

/// Evaluates FEEL expressions on request, and finds those that have failed.
enum ExpressionRoutes {
    static let routes: [Route] = [
        Route(
            .POST,
            "/v2/expression/evaluation",
            "Try a FEEL expression",
            needs: .oneOf([.evaluate]),
            audit: .cluster.action("EVALUATE").readOnly,
            takes: Shape.payload.and(["expression": .name, "scopeKey?": .key]),
            gives: [
                "expression": .text, "result": .anything, "warnings": [["message": .text]],
                "referencedSecrets": [.anything],
            ],
            handler: evaluate
        ),
        Route.search("/thalweg/v1/failed-expressions/search", .failedExpression, needs: .login),
    ]

    @Sendable
    private static func evaluate(_ call: Call) async throws -> Response {
        let body = try call.object()
        let expression = try body.requiredString("expression")
        let command = Command.evaluateExpression(
            .init(
                expression,
                scope: try body.key("scopeKey"),
                variables: try body.variables(),
                tenantID: try body.tenantID()
            )
        )
        guard let evaluation = try await call.submit(command).as(Answer.Evaluation.self) else {
            throw Call.unexpectedAnswer(command.name)
        }
        return .object { writer in
            writer.member("expression", expression)
            writer.member("result", raw: evaluation.value)
            writer.objects("warnings", evaluation.warnings) { writer, warning in
                writer.member("message", warning)
            }
            writer.key("referencedSecrets")
            writer.beginArray()
            writer.endArray()
        }
    }
}
