import HTTPAPI

/// The members, as the failure detector of one node sees them.
struct WatchedNodes: APIMessage {
    var seenBy: UInt64 = 0
    var hasQuorum = false
    var items: [WatchedNode] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("seenBy", &self.seenBy, .integer)
        visitor.field("quorum", &self.hasQuorum, .boolean)
        visitor.field("items", &self.items, .list(.message))
    }
}

struct WatchedNode: APIMessage {
    var nodeID: UInt64 = 0
    var site: String?
    var role = ""
    var state = ""
    var version: String?
    var sees: [WatchedPeer] = []
    var groups: [WatchedReplica] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("nodeId", &self.nodeID, .integer)
        visitor.nullable("site", &self.site, .text)
        visitor.field("role", &self.role, .text)
        visitor.field("state", &self.state, .text)
        visitor.nullable("version", &self.version, .text)
        visitor.field("sees", &self.sees, .list(.message))
        visitor.field("groups", &self.groups, .list(.message))
        visitor.describe("version", after: "site")
    }
}

struct WatchedPeer: APIMessage {
    var nodeID: UInt64 = 0
    var state = ""
    var roundTripMicroseconds: Int64?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("nodeId", &self.nodeID, .integer)
        visitor.field("state", &self.state, .text)
        visitor.nullable("roundTripMicroseconds", &self.roundTripMicroseconds, .integer)
    }
}

struct WatchedReplica: APIMessage {
    var group: UInt32 = 0
    var isLeader = false
    var term: UInt64 = 0
    var commitIndex: UInt64 = 0
    var appliedIndex: UInt64 = 0
    var behind: UInt64 = 0
    var commands: UInt64 = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("group", &self.group, .integer)
        visitor.field("leader", &self.isLeader, .boolean)
        visitor.field("term", &self.term, .integer)
        visitor.field("commitIndex", &self.commitIndex, .integer)
        visitor.field("appliedIndex", &self.appliedIndex, .integer)
        visitor.field("behind", &self.behind, .integer)
        visitor.field("commands", &self.commands, .integer)
        visitor.describe("leader", after: "commands")
    }
}
