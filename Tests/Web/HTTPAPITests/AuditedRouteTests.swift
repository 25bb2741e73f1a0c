import Identity
import Testing

@testable import HTTPAPI

/// How the audit log calls each route, and where it keeps its entries.
@Suite struct AuditedRouteTests {
    private static let changes = HTTPAPI.routes.filter { $0.manual?.isListed == true && AuditedRoute($0).isChange }

    @Test(arguments: [
        ("PUT roles/{id}/users/{member}", "ASSIGN ROLE ADMIN ADMINISTRATION"),
        ("DELETE tenants/{id}/groups/{member}", "UNASSIGN TENANT ADMIN ADMINISTRATION"),
        ("POST ~/cluster/placement/move", "UPDATE RESOURCE ADMIN ADMINISTRATION"),
        ("POST ~/session", "CREATE USER ADMIN ACCESS"),
        ("POST user-tasks/{userTaskKey}/assignment", "ASSIGN USER_TASK USER_TASKS PROCESSES"),
        ("PUT ~/objects/{collection}/{name}", "UPDATE RESOURCE DEPLOYED_RESOURCES PROCESSES"),
        ("DELETE ~/objects/{collection}/{name}", "DELETE RESOURCE DEPLOYED_RESOURCES PROCESSES"),
        ("PUT ~/connections/{name}", "UPDATE RESOURCE DEPLOYED_RESOURCES PROCESSES"),
        ("POST cluster-variables/global", "CREATE VARIABLE DEPLOYED_RESOURCES PROCESSES"),
        ("POST cluster-variables/tenants/{tenantId}", "CREATE VARIABLE DEPLOYED_RESOURCES PROCESSES"),
        ("DELETE cluster-variables/tenants/{tenantId}/{name}", "DELETE VARIABLE DEPLOYED_RESOURCES PROCESSES"),
        ("POST jobs/{jobKey}/completion", "COMPLETE JOB DEPLOYED_RESOURCES PROCESSES folded"),
        ("POST ~/jobs/{jobKey}/connection", "UNKNOWN JOB DEPLOYED_RESOURCES PROCESSES"),
        ("POST ~/webhooks/{name}", "UPDATE PROCESS_INSTANCE DEPLOYED_RESOURCES PROCESSES folded"),
    ])
    func `a change is called what it is`(name: String, expected: String) throws {
        let route = try #require(Self.changes.first { $0.name == Route.fullName(name) })
        let audited = AuditedRoute(route)

        let entry = audited.template
        let words = [entry.operationType, entry.entityType, entry.category, entry.trail.rawValue]
        #expect(words.joined(separator: " ") + (audited.isFolded ? " folded" : "") == expected)
    }

    @Test func `only changes of identities and of the whole cluster are in the trail of administration`() {
        let forAllTenants = [
            "/v2/users", "/v2/groups", "/v2/roles", "/v2/tenants", "/v2/mapping-rules", "/v2/authorizations",
            "/v2/setup", "/v2/global-task-listeners", "/thalweg/v1/tokens", "/thalweg/v1/tenants",
        ]
        #expect(Self.changes.count > 80)

        for route in Self.changes {
            var isAdministration = forAllTenants.contains { route.pattern.hasPrefix($0) }
            switch route.need ?? .administrator {
            case .cluster, .administrator: isAdministration = true
            case .open, .login, .oneOf: break
            }
            let isInTrail = AuditedRoute(route).template.trail == .administration
            #expect(isInTrail == isAdministration, "\(route.name)")
        }
    }
}
