package import CommandLineClient
import FeatureKit
package import HTTPAPI
import Identity
package import StateMachine

/// Users, roles, tenants, permissions and the audit log.
package struct IdentityFeature: Feature {
    package init() {}

    package var module: Module? { .identity }

    package var routes: [Route] {
        [
            LoginRoutes.routes, SignOnRoutes.routes, EntityRoutes.routes, AuthorizationRoutes.routes,
            AuditRoutes.routes, PeopleRoutes.routes,
        ].flatMap { $0 }
    }

    package var viewRules: [ViewRule] {
        let scope: ViewRule.Scope = { viewer, _, _ in viewer.access.isConfined ? viewer.ofOwnTenants : [] }
        return [ViewRule(.auditLog, scope: scope) { $0.granted(.readAudit, on: "category") }]
    }

    package var commands: Subcommands { identityCommands }
}
