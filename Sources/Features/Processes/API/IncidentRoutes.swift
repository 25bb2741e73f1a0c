import Basics
import HTTPAPI
import ProcessEngine

enum IncidentRoutes {
    static let routes: [Route] = [
        Route.search("/v2/incidents/search", .incident, needs: .login, audit: .incident),
        Route.row("/v2/incidents/{incidentKey}", .incident, needs: .login, audit: .incident),
        Route(
            .POST,
            "/v2/incidents/{incidentKey}/resolution",
            "Resolve an incident",
            needs: .oneOf([.updateInstance]),
            audit: .incident.action("RESOLVE"),
            takes: Shape.operationReference,
            handler: resolve
        ),
        Route(
            .POST,
            "/thalweg/v1/incidents/{incidentKey}/outcome",
            "Repeat a step whose outcome is unknown, or continue without it",
            needs: .oneOf([.updateInstance]),
            audit: .incident.action("RESOLVE"),
            takes: IncidentOutcomeRequest.shape,
            note: "`CONTINUE` completes the job with `variables`. A built-in job's result is the variable `result`",
            handler: decide
        ),
    ]

    @Sendable
    private static func decide(_ call: Call) async throws -> Response {
        let (key, body) = (try call.key("incidentKey"), try call.message(IncidentOutcomeRequest.self))
        let (action, variables) = (body.action, body.variables ?? VariableDocument())
        guard action == "CONTINUE" || variables.isEmpty else {
            throw Problem.invalid("A step that is repeated takes no 'variables'. Leave them out")
        }
        let command = DecideOutcome(incident: key, repeats: action == "REPEAT", variables: variables)
        return try await call.perform(Command(command))
    }

    @Sendable
    private static func resolve(_ call: Call) async throws -> Response {
        let key = try call.key("incidentKey")
        try call.object(isRequired: false).checkOperationReference()
        return try await call.perform(.resolveIncident(key))
    }
}
