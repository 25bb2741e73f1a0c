import Fleet
import Gateway
import JSON
import NIOHTTP1
import ProcessEngine

/// What a node says of itself, and of what the caller may do.
enum AboutRoutes {
    static let routes = [Route(.GET, "/thalweg/v1/about", about).needing(.login)]

    @Sendable
    private static func about(_ call: Call) async throws -> Response {
        let (status, console) = (await call.backend.status.clusterStatus(), call.backend.console)
        var writer = JSONWriter()
        writer.beginObject()
        writer.member("version", status.version)
        writer.member("clusterId", status.clusterID)
        writer.member("nodeId", status.nodeID)
        writer.optionalMember("name", console.name)
        writer.optionalMember("colour", console.colour?.rawValue)
        writer.stringsMember("addresses", console.addresses.map(\.description))
        writer.member("hasLogin", call.backend.gate != nil)
        writer.member("hasTenants", call.backend.gate?.settings.hasTenants ?? false)
        writer.key("caller")
        Self.write(call.access, to: &writer)
        writer.endObject()
        return .json(writer)
    }

    /// So that a page offers only what will be allowed. Nothing is checked by it.
    private static func write(_ access: Access?, to writer: inout JSONWriter) {
        writer.beginObject()
        writer.optionalMember("username", access?.userName)
        writer.member("isAdministrator", access?.isAdministrator ?? true)
        writer.stringsMember("tenantIds", access?.tenants ?? [defaultTenantID])
        writer.key("permissions")
        writer.beginArray()
        for (permission, ids) in (access?.grants ?? [:]).sorted(by: { $0.key.description < $1.key.description }) {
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
