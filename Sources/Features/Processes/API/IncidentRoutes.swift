import HTTPAPI
import HTTPMessages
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
    ]

    @Sendable
    private static func resolve(_ call: Call) async throws -> Response {
        let key = try call.key("incidentKey")
        try call.object(isRequired: false).checkOperationReference()
        return try await call.perform(.resolveIncident(key))
    }
}
