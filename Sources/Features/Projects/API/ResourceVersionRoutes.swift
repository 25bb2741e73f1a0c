import Basics
import HTTPAPI
import ProcessEngine
import ProcessesFeature

/// Deployed files of every kind. Camunda's API can list neither forms nor deleted versions.
enum ResourceVersionRoutes {
    static let routes: [Route] = [
        Route.search(
            "/thalweg/v1/resource-versions/search",
            .resourceVersion,
            needs: .login,
            audit: .resource,
            note: "Includes decisions, forms, data types and deleted versions"
        ),
        Route(
            .GET,
            "/thalweg/v1/resource-versions/{resourceKey}/content",
            "Get the file of a resource of any kind",
            needs: .login,
            audit: .resource,
            answers: [.other("application/octet-stream")]
        ) { call in
            let content = try await call.resource(try call.key("resourceKey")).file.content
            return try Response.bytes(content, contentType: "application/octet-stream").answering(call)
        },
    ]
}
