import Gateway
import HTTPMessages
import JSON
import StateMachine

/// Information about the node, and about the caller's permissions.
enum AboutRoutes {
    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/about",
            "Get what this node says of itself, and what the caller may do",
            needs: .login,
            gives: [
                "version clusterId": .text, "nodeId featureLevel": .integer, "name colour": .text.orNull,
                "addresses": [.text], "hasLogin hasTenants": .boolean,
                "caller": [
                    "username": .text.orNull, "isAdministrator": .boolean, "tenantIds": [.text],
                    "permissions": [["resourceType permissionType": .text, "resourceIds": [.text]]],
                ],
            ],
            handler: about
        )
    ]

    @Sendable
    private static func about(_ call: Call) async throws -> Response {
        let (status, console) = (await call.backend.status.clusterStatus(), call.backend.configuration.console)
        return .object { writer in
            writer.member("version", status.version)
            writer.member("clusterId", status.clusterID)
            writer.member("nodeId", status.nodeID)
            writer.member("featureLevel", status.featureLevel)
            writer.optionalMember("name", console.name)
            writer.optionalMember("colour", console.colour)
            writer.stringsMember("addresses", console.addresses)
            writer.member("hasLogin", call.backend.gate != nil)
            writer.member("hasTenants", call.backend.gate?.hasTenants ?? false)
            writer.key("caller")
            Self.write(call.access, to: &writer)
        }
    }

    /// Lets a page offer only what will be allowed. It enforces nothing.
    private static func write(_ access: Access?, to writer: inout JSONWriter) {
        writer.beginObject()
        writer.optionalMember("username", access?.userName)
        writer.member("isAdministrator", access?.isAdministrator ?? true)
        writer.stringsMember("tenantIds", access?.tenants ?? [defaultTenantID])
        writer.key("permissions")
        writer.beginArray()
        // The caller's roles and account travel as grants, but are no permissions.
        let grants = (access?.grants ?? [:]).filter { $0.key.name != Permission.roleMembership.name }
        for (permission, ids) in grants.sorted(by: { $0.key.description < $1.key.description }) {
            writer.beginObject()
            writer.member("resourceType", permission.resourceType)
            writer.member("permissionType", permission.name)
            writer.stringsMember("resourceIds", ids)
            writer.endObject()
        }
        writer.endArray()
        writer.endObject()
    }
}
