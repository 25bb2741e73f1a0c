import Basics
import Gateway
import HTTPAPI
import ProcessEngine

enum ProcessDefinitionRoutes {
    private static let notOfDryRun = SearchFilter.any([
        .compare(field: View.processDefinition.position("version"), .greater, values: [.integer(0)]),
        .compare(
            field: View.processDefinition.position("versionTag"),
            .notEqual,
            values: [.text(DefinitionRecord.dryRunTag)]
        ),
    ])

    static let routes: [Route] = [
        Route.search(
            "/v2/process-definitions/search",
            .processDefinition,
            within: notOfDryRun,
            needs: .login,
            audit: .resource
        ),
        Route.row(
            "/v2/process-definitions/{processDefinitionKey}",
            .processDefinition,
            needs: .login,
            audit: .resource
        ),
        Route(
            .GET,
            "/v2/process-definitions/{processDefinitionKey}/xml",
            "Get the model of a process definition",
            needs: .login,
            audit: .resource,
            answers: [.other("text/xml"), .done],
            handler: xml
        ),
    ]

    @Sendable
    private static func xml(_ call: Call) async throws -> Response {
        let key = try call.key("processDefinitionKey")
        let found = try await call.read(ifVisible: .processDefinition, key) {
            try await $0.definitionXML(key, consistency: $1)
        }
        guard let xml = found else {
            throw Problem.notFound("No process definition with key '\(key)' exists")
        }
        let response: Response = xml.isEmpty ? .done() : .bytes(xml, contentType: "text/xml")
        return try response.answering(call)
    }
}
