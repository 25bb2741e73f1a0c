import HTTPAPI
import HTTPMessages
import JSON
import ProcessEngine
import ProcessesFeature

enum ServiceRoutes {
    private static let limits: ClosedRange<Int64> = 1...1_000
    private static let optionalText = Shape.anyOf([.text, .null])
    private static let ports = Shape.list(["name type": .text, "required": .boolean, "schema": optionalText])
    private static let provider: Shape = [
        "name target": .text, "protocol": .words(["job", "http", "process"]), "priority": .integer,
        "price": .anything, "healthy": .boolean, "billing attributes": .variables,
        "healthUrl healthNote": optionalText,
    ]
    private static let item: Shape = [
        "description service": .text, "version": .integer, "resourceKey": .key, "summary": optionalText,
        "pools": .list(.text), "inputs outputs": ports, "providers": .list(provider),
    ]
    private static let candidate: Shape = [
        "provider description": .text, "priority": .integer, "price": .anything,
        "verdict": .words(["CHOSEN", "STANDBY", "EXCLUDED", "UNHEALTHY"]),
    ]

    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/services/listing",
            "List service descriptions with their providers",
            needs: .oneOf([.readResource]),
            audit: .resource.action("READ").readOnly,
            takes: ["service? prefix? after?": .text, "limit?": .integer(in: limits), "tenantId?": .tenant],
            gives: ["items": .list(item), "next": optionalText],
            handler: list
        ),
        Route(
            .POST,
            "/thalweg/v1/services/selection",
            "Try a selection rule",
            needs: .oneOf([.evaluate]),
            audit: .resource.action("EVALUATE").readOnly,
            takes: Shape.payload.and(["service? rule? decisionId? processDefinitionId? elementId?": .text]),
            gives: [
                "service reason": .text, "provider warning": optionalText,
                "candidates": .list(candidate),
            ],
            handler: select
        ),
        Route.search("/thalweg/v1/service-bindings/search", .serviceBinding, needs: .login),
    ]

    @Sendable
    private static func list(_ call: Call) async throws -> Response {
        let body = try call.object()
        var command = ListServices(tenantID: try body.tenantID())
        (command.service, command.after) = (try body.string("service"), try body.string("after"))
        (command.prefix, command.limit) = (try body.string("prefix"), try body.integer("limit", in: limits))
        return try await respond(to: Command(command), call)
    }

    @Sendable
    private static func select(_ call: Call) async throws -> Response {
        let body = try call.object()
        var command = SelectService(tenantID: try body.tenantID())
        command.service = try body.string("service")
        command.rule = try body.string("rule")
        command.decision = try body.string("decisionId")
        command.processID = try body.string("processDefinitionId")
        command.elementID = try body.string("elementId")
        command.variables = try body.variables()
        guard command.rule == nil || command.decision == nil else {
            throw Problem.invalid("Give either 'rule' or 'decisionId', not both")
        }
        guard (command.processID == nil) == (command.elementID == nil) else {
            throw Problem.invalid("Give both 'processDefinitionId' and 'elementId', or neither")
        }
        return try await respond(to: Command(command), call)
    }

    private static func respond(to command: Command, _ call: Call) async throws -> Response {
        guard let answer = try await call.submit(command).as(Answer.Evaluation.self) else {
            throw Call.unexpectedAnswer(command.name)
        }
        var writer = JSONWriter()
        writer.raw(answer.value)
        return .json(writer)
    }
}
