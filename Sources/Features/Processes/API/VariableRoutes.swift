import Basics
import HTTPAPI
import ProcessEngine

enum VariableRoutes {
    static let routes: [Route] = [
        Route.search("/v2/variables/search", .variable, needs: .login, audit: .variable, flags: ["truncateValues"]),
        Route.row("/v2/variables/{variableKey}", .variable, needs: .login, audit: .variable),
        Route(
            .POST,
            "/thalweg/v1/variables/{variableKey}/reveal",
            "Get a variable with its sensitive parts",
            needs: .oneOf([.revealVariable]),
            audit: .variable.action("UNKNOWN"),
            gives: RevealedVariable.shape,
            note: "Each request is in the audit log. Also needs `READ_PROCESS_INSTANCE`",
            handler: reveal
        ),
    ]

    @Sendable
    private static func reveal(_ call: Call) async throws -> Response {
        let row = try await call.existingRow(.variable, try call.key("variableKey"))
        let (name, key) = (row.text("name", of: .variable), Key(row.integer("processInstanceKey", of: .variable) ?? 0))
        let process = try await call.existingRow(.processInstance, key).text(
            "processDefinitionId",
            of: .processInstance
        )
        call.note?.set(related: key.description)
        call.note?.set(tenantID: row.text("tenantId", of: .variable))
        call.note?.set(description: name)
        try call.authorize { try $0.require(.revealVariable, on: process) }
        return .message(RevealedVariable(name: name, value: row.wholeValue))
    }
}
