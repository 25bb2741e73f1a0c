import Identity
import Testing

@testable import HTTPAPI
@testable import IdentityFeature

/// How the audit log calls each route, and where it keeps its entries.
@Suite struct AuditedRouteTests {
    private static let changes = installedRoutes.filter { $0.isDocumented && AuditedRoute($0).isChange }

    @Test(arguments: [
        ("PUT /v2/roles/{id}/users/{member}", "ASSIGN ROLE ADMIN ADMINISTRATION"),
        ("DELETE /v2/tenants/{id}/groups/{member}", "UNASSIGN TENANT ADMIN ADMINISTRATION"),
        ("POST /thalweg/v1/cluster/placement/move", "UPDATE RESOURCE ADMIN ADMINISTRATION"),
        ("POST /thalweg/v1/session", "CREATE USER ADMIN ACCESS"),
        ("POST /v2/user-tasks/{userTaskKey}/assignment", "ASSIGN USER_TASK USER_TASKS PROCESSES"),
        ("PUT /thalweg/v1/objects/{collection}/{name}", "UPDATE RESOURCE DEPLOYED_RESOURCES PROCESSES"),
        ("DELETE /thalweg/v1/objects/{collection}/{name}", "DELETE RESOURCE DEPLOYED_RESOURCES PROCESSES"),
        ("PUT /thalweg/v1/connections/{name}", "UPDATE RESOURCE DEPLOYED_RESOURCES PROCESSES"),
        ("POST /v2/cluster-variables/global", "CREATE VARIABLE DEPLOYED_RESOURCES PROCESSES"),
        ("POST /v2/cluster-variables/tenants/{tenantId}", "CREATE VARIABLE DEPLOYED_RESOURCES PROCESSES"),
        ("DELETE /v2/cluster-variables/tenants/{tenantId}/{name}", "DELETE VARIABLE DEPLOYED_RESOURCES PROCESSES"),
        ("POST /v2/jobs/{jobKey}/completion", "COMPLETE JOB DEPLOYED_RESOURCES JOBS folded"),
        ("POST /thalweg/v1/jobs/{jobKey}/connection", "UNKNOWN JOB DEPLOYED_RESOURCES JOBS"),
        ("POST /thalweg/v1/schedules/{name}/watch", "UNKNOWN RESOURCE DEPLOYED_RESOURCES JOBS"),
        ("POST /thalweg/v1/webhooks/{name}", "UPDATE PROCESS_INSTANCE DEPLOYED_RESOURCES PROCESSES folded"),
    ])
    func `a change is called what it is`(name: String, expected: String) throws {
        let route = try #require(Self.changes.first { $0.name == name })
        let audited = AuditedRoute(route)

        let entry = audited.template
        let words = [entry.operationType, entry.entityType, entry.category, entry.trail.rawValue]
        #expect(words.joined(separator: " ") + (audited.isFolded ? " folded" : "") == expected)
    }

    @Test func `only changes of identities and of the whole cluster are in the trail of administration`() {
        let forAllTenants = [
            "/v2/users", "/v2/groups", "/v2/roles", "/v2/tenants", "/v2/mapping-rules", "/v2/authorizations",
            "/v2/setup", "/v2/global-task-listeners", "/thalweg/v1/tokens", "/thalweg/v1/tenants",
            "/thalweg/v1/cluster/admissions",
        ]
        #expect(Self.changes.count > 80)

        for route in Self.changes {
            var isAdministration = forAllTenants.contains { route.pattern.hasPrefix($0) }
            switch route.need {
            case .cluster, .monitoring, .administrator: isAdministration = true
            case .open, .login, .oneOf: break
            }
            let isInTrail = AuditedRoute(route).template.trail == .administration
            #expect(isInTrail == isAdministration, "\(route.name)")
        }
    }
}
