import Basics
import HTTPAPI
import JSON
import ProcessEngine
import ProcessesFeature

enum ServiceRoutes {
    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/services/listing",
            "List service descriptions with their providers",
            needs: .oneOf([.readResource]),
            audit: .resource.action("READ").readOnly,
            takes: ServiceListingRequest.shape,
            gives: ServiceListing.shape,
            handler: list
        ),
        Route(
            .POST,
            "/thalweg/v1/services/selection",
            "Try a selection rule",
            needs: .oneOf([.evaluate]),
            audit: .resource.action("EVALUATE").readOnly,
            takes: ProviderSelectionRequest.shape,
            gives: ProviderSelectionResult.shape,
            handler: select
        ),
        Route.search("/thalweg/v1/service-bindings/search", .serviceBinding, needs: .login),
    ]

    @Sendable
    private static func list(_ call: Call) async throws -> Response {
        let body = try call.message(ServiceListingRequest.self)
        var command = ListServices(tenantID: body.tenantID ?? defaultTenantID)
        (command.service, command.after) = (body.service, body.after)
        (command.prefix, command.limit) = (body.prefix, body.limit)
        return try await respond(to: Command(command), call)
    }

    @Sendable
    private static func select(_ call: Call) async throws -> Response {
        let body = try call.object()
        let request = try ProviderSelectionRequest(request: body)
        var command = SelectService(tenantID: request.tenantID ?? defaultTenantID)
        (command.service, command.rule, command.decision) = (request.service, request.rule, request.decisionID)
        (command.processID, command.elementID) = (request.processID, request.elementID)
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
