import Fleet
import Gateway
import JSON
import NIOHTTP1
import ProcessEngine

/// What a node says of itself, and of what the caller may do.
enum AboutRoutes {
    static let routes = [
        Route(.GET, "/thalweg/v1/about", about).needing(.login),
        // Lines name things of all tenants.
        Route(.GET, "/thalweg/v1/log", log).needing(.administrator),
    ]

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

    @Sendable
    private static func log(_ call: Call) async throws -> Response {
        guard let log = call.backend.console.log else { throw Problem.unsupported("Reading the log") }
        try call.checkQuery(["after"])
        let given = call.queryValues("after").first ?? "0"
        guard let after = Int(given), after >= 0 else {
            throw Problem.invalid("Expected the number of a line for 'after', but got \(Problem.quoted(given))")
        }
        let items = log.lines(after: after).map {
            JSONValue(members: ["number": .int(Int64($0.number)), "text": .string($0.text)])
        }
        return .bytes(JSONValue(members: ["items": .array(items)]).serialized(), contentType: "application/json")
    }
}
