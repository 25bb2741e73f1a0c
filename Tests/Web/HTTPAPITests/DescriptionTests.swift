import Basics
import JSON
import Testing

@testable import HTTPAPI

/// The description of the API against the table of routes. *APIPropertyTests* holds it against a running server.
@Suite struct DescriptionTests {
    @Test func `a route that describes a body reads one`() {
        #expect(installedRoutes.filter { $0.body == .ignored && $0.requestShape != nil }.map(\.name) == [])
    }

    @Test func `a feature's route replaces the one that responds with 501`() {
        let own = Route(.GET, "/v2/system/usage-metrics", "Get the usage", needs: .login) { _ in .done() }

        let routes = APIContent(routes: [own], viewRules: []).routes

        #expect(routes.filter { $0.name == own.name }.map(\.isDocumented) == [true])
    }

    @Test func `the two documents have every route that does something, each under a name of its own`() async throws {
        try await withAPI(ScriptedGateway()) { client async throws in
            var (described, ids) = (Set<String>(), Set<String>())
            for root in ["/v2", "/thalweg/v1"] {
                let document = try await client.send("GET", "\(root)/openapi.json").json()
                for path in document.objectValue?["paths"]?.objectValue?.members ?? [] {
                    for operation in path.value.objectValue?.members ?? [] {
                        described.insert("\(operation.key.uppercased()) \(path.key)")
                        let id = operation.value.objectValue?["operationId"]?.stringValue ?? ""
                        #expect(ids.insert(root + id).inserted, "\(id)")
                    }
                }
            }

            // WebDAV, the webhooks of connectors and the frame of plug-ins' pages are not part of either API.
            let others = installedRoutes.filter {
                ["/dav/*", "/inbound/{context}", "/plugin-frame"].contains($0.pattern)
            }
            let left = Set((UnsupportedRoutes.routes + ConsoleRoutes.routes + others).map(\.name))
            #expect(described.symmetricDifference(installedRoutes.map(\.name)) == left)
        }
    }
}
