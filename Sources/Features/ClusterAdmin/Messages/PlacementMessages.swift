import HTTPAPI

/// Which nodes have which groups, and what is moving.
struct PlacementMessage: APIMessage {
    var version: Int64 = 0
    var isSettled = false
    var isPaused = false
    var replicationFactor = 0
    var replaceAfterMilliseconds: Int64?
    var groups: [PlacedGroup] = []
    var nodes: [PlacedNode] = []
    var moves: [ListedReplicaMove] = []
    var leadersToMove = 0
    var slotsToMove = 0
    var slotMoves: [ListedSlotMove] = []
    var obstacles: [String] = []
    var missingData: [String] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("version", &self.version, .integer)
        visitor.field("isSettled", &self.isSettled, .boolean)
        visitor.field("isPaused", &self.isPaused, .boolean)
        visitor.field("replicationFactor", &self.replicationFactor, .integer)
        visitor.nullable("replaceAfterMilliseconds", &self.replaceAfterMilliseconds, .integer)
        visitor.field("groups", &self.groups, .list(.message))
        visitor.field("nodes", &self.nodes, .list(.message))
        visitor.field("moves", &self.moves, .list(.message))
        visitor.field("leadersToMove", &self.leadersToMove, .integer)
        visitor.field("slotsToMove", &self.slotsToMove, .integer)
        visitor.field("slotMoves", &self.slotMoves, .list(.message))
        visitor.field("obstacles", &self.obstacles, .list(.text))
        visitor.field("missingData", &self.missingData, .list(.text))
        visitor.describe("replicationFactor", "slotsToMove", "leadersToMove", after: "version")
        visitor.describe("obstacles", "missingData", after: "replaceAfterMilliseconds")
    }
}

struct PlacedGroup: APIMessage {
    var group = 0
    var state = ""
    var slots = 0
    var leader: UInt64?
    var voters: [UInt64] = []
    var learners: [UInt64] = []
    var isPinned = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("group", &self.group, .integer)
        visitor.field("state", &self.state, .text)
        visitor.field("slots", &self.slots, .integer)
        visitor.nullable("leader", &self.leader, .integer)
        visitor.field("voters", &self.voters, .list(.integer))
        visitor.field("learners", &self.learners, .list(.integer))
        visitor.field("isPinned", &self.isPinned, .boolean)
        visitor.describe("slots", after: "group")
    }
}

struct PlacedNode: APIMessage {
    var nodeID: UInt64 = 0
    var state = ""
    var replicas = 0
    var leads = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("nodeId", &self.nodeID, .integer)
        visitor.field("state", &self.state, .text)
        visitor.field("replicas", &self.replicas, .integer)
        visitor.field("leads", &self.leads, .integer)
        visitor.describe("state", after: "leads")
    }
}

struct ListedReplicaMove: APIMessage {
    var group = 0
    var from: [UInt64] = []
    var to: [UInt64] = []
    var state = ""
    var behind: Int?
    var copiedBytes: Int64?
    var totalBytes: Int64?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("group", &self.group, .integer)
        visitor.field("from", &self.from, .list(.integer))
        visitor.field("to", &self.to, .list(.integer))
        visitor.field("state", &self.state, .text)
        visitor.nullable("behind", &self.behind, .integer)
        visitor.nullable("copiedBytes", &self.copiedBytes, .integer)
        visitor.nullable("totalBytes", &self.totalBytes, .integer)
    }
}

struct ListedSlotMove: APIMessage {
    var firstSlot = 0
    var slots = 0
    var from: UInt32 = 0
    var to: UInt32 = 0
    var state = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("firstSlot", &self.firstSlot, .integer)
        visitor.field("slots", &self.slots, .integer)
        visitor.field("from", &self.from, .integer)
        visitor.field("to", &self.to, .integer)
        visitor.field("state", &self.state, .text)
    }
}
