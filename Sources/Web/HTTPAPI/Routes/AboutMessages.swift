struct AboutNode: APIMessage {
    var version = ""
    var clusterID = ""
    var nodeID: UInt64 = 0
    var featureLevel: UInt32 = 0
    var name: String?
    var colour: String?
    var addresses: [String] = []
    var hasLogin = false
    var hasTenants = false
    var caller = AboutCaller()

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("version", &self.version, .text)
        visitor.field("clusterId", &self.clusterID, .text)
        visitor.field("nodeId", &self.nodeID, .integer)
        visitor.field("featureLevel", &self.featureLevel, .integer)
        visitor.nullable("name", &self.name, .text)
        visitor.nullable("colour", &self.colour, .text)
        visitor.field("addresses", &self.addresses, .list(.text))
        visitor.field("hasLogin", &self.hasLogin, .boolean)
        visitor.field("hasTenants", &self.hasTenants, .boolean)
        visitor.field("caller", &self.caller, .message)
    }
}

/// Lets a page offer only what will be allowed. It enforces nothing.
struct AboutCaller: APIMessage {
    var username: String?
    var isAdministrator = false
    var tenantIDs: [String] = []
    var permissions: [AboutPermission] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.nullable("username", &self.username, .text)
        visitor.field("isAdministrator", &self.isAdministrator, .boolean)
        visitor.field("tenantIds", &self.tenantIDs, .list(.text))
        visitor.field("permissions", &self.permissions, .list(.message))
    }
}

struct AboutPermission: APIMessage {
    var resourceType = ""
    var permissionType = ""
    var resourceIDs: [String] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("resourceType", &self.resourceType, .text)
        visitor.field("permissionType", &self.permissionType, .text)
        visitor.field("resourceIds", &self.resourceIDs, .list(.text))
    }
}
