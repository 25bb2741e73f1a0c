import HTTPAPI

struct ListedClusterMember: APIMessage {
    var nodeID: UInt64 = 0
    var address = ""
    var role = ""
    var votesIn: [UInt32]?
    var isStandby: Bool?
    var site: String?
    var electionPriority: Int?
    var groups: [MemberGroupRole] = []
    var isConnected = false
    var health: String?
    var healthReason: String?
    var leads: [UInt32] = []
    var lag: [MemberGroupLag] = []
    var clockOffsetMilliseconds: Int64?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("nodeId", &self.nodeID, .integer)
        visitor.field("address", &self.address, .text)
        visitor.field("role", &self.role, .text)
        visitor.optional("votesIn", &self.votesIn, .list(.integer))
        visitor.optional("isStandby", &self.isStandby, .boolean)
        visitor.optional("site", &self.site, .text)
        visitor.optional("electionPriority", &self.electionPriority, .integer)
        visitor.field("groups", &self.groups, .list(.message))
        visitor.field("isConnected", &self.isConnected, .boolean)
        visitor.optional("health", &self.health, .words(["healthy", "unknown", "behind", "down"]))
        visitor.optional("healthReason", &self.healthReason, .text)
        visitor.field("leads", &self.leads, .list(.integer))
        visitor.field("lag", &self.lag, .list(.message))
        visitor.nullable("clockOffsetMilliseconds", &self.clockOffsetMilliseconds, .integer)
        visitor.describe("electionPriority", after: "nodeId")
        visitor.describe("site", "votesIn", "leads", after: "role")
        visitor.describe("health", "healthReason", "isStandby", after: "clockOffsetMilliseconds")
    }
}

struct MemberGroupRole: APIMessage {
    var group: UInt32 = 0
    var role = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("group", &self.group, .integer)
        visitor.field("role", &self.role, .text)
    }
}

struct MemberGroupLag: APIMessage {
    var group: UInt32 = 0
    var entries: UInt64 = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("group", &self.group, .integer)
        visitor.field("entries", &self.entries, .integer)
    }
}

struct NewLearner: APIMessage {
    var nodeID = 0
    var address = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("nodeId", &self.nodeID, .node)
        visitor.field("address", &self.address, .name)
    }
}

struct NodeChoice: APIMessage {
    var nodeID = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("nodeId", &self.nodeID, .node)
    }
}

struct LeadershipTransferRequest: APIMessage {
    /// Nil selects the most up-to-date node.
    var nodeID: Int?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.defaulted("nodeId", &self.nodeID, .orNull(.node).described(as: .node))
    }
}

/// Where the members serve clients.
struct ClientAddressList: APIMessage {
    var clusterID = ""
    var nodeID: UInt64 = 0
    var isAuthenticated = false
    var items: [MemberAddressItem] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("clusterId", &self.clusterID, .text)
        visitor.field("nodeId", &self.nodeID, .integer)
        visitor.field("isAuthenticated", &self.isAuthenticated, .boolean)
        visitor.field("items", &self.items, .list(.message))
    }
}

struct MemberAddressItem: APIMessage {
    var nodeID: UInt64 = 0
    var url: String?
    var isVoter = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("nodeId", &self.nodeID, .integer)
        visitor.nullable("url", &self.url, .text)
        visitor.field("isVoter", &self.isVoter, .boolean)
    }
}

struct MemberIdentity: APIMessage {
    var nodeID: UInt64?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.nullable("nodeId", &self.nodeID, .integer)
    }
}
