import Basics
import Gateway
import StateMachine

/// Information about the node, and about the caller's permissions.
enum AboutRoutes {
    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/about",
            "Get what this node says of itself, and what the caller may do",
            needs: .login,
            gives: AboutNode.shape,
            handler: about
        )
    ]

    @Sendable
    private static func about(_ call: Call) async throws -> Response {
        let (status, console) = (await call.backend.status.clusterStatus(), call.backend.configuration.console)
        return .message(
            AboutNode(
                version: status.version,
                clusterID: status.clusterID,
                nodeID: status.nodeID,
                featureLevel: status.featureLevel,
                name: console.name,
                colour: console.colour,
                addresses: console.addresses,
                hasLogin: call.backend.gate != nil,
                hasTenants: call.backend.gate?.hasTenants ?? false,
                caller: Self.caller(call.access)
            )
        )
    }

    private static func caller(_ access: Access?) -> AboutCaller {
        // The caller's roles and account travel as grants, but are no permissions.
        let grants = (access?.grants ?? [:]).filter { $0.key.name != Permission.roleMembership.name }
        return AboutCaller(
            username: access?.userName,
            isAdministrator: access?.isAdministrator ?? true,
            tenantIDs: Array(access?.tenants ?? [defaultTenantID]),
            permissions: grants.sorted { $0.key.description < $1.key.description }.map {
                AboutPermission(
                    resourceType: $0.key.resourceType,
                    permissionType: $0.key.name,
                    resourceIDs: Array($0.value)
                )
            }
        )
    }
}
