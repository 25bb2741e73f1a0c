import HTTPAPI

struct ComparisonOptions: APIMessage {
    var nodes: [String]?
    var rows: Int?
    var timeoutSeconds: Int?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("nodes", &self.nodes, .list(.text.described(as: .matching("^[0-9]+$")), limit: 64))
        visitor.optional("rows", &self.rows, .integer(in: 1...1_000))
        visitor.optional("timeoutSeconds", &self.timeoutSeconds, .integer(in: 1...600))
    }
}

struct ComparisonMessage: APIMessage {
    static let schemaName = "Comparison"

    var comparisonID = ""
    var isRunning = false
    var group: UInt32 = 0
    var step = ""
    var rowsRead: UInt64 = 0
    var groups: [ComparedGroup] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("comparisonId", &self.comparisonID, .text)
        visitor.field("isRunning", &self.isRunning, .boolean)
        visitor.field("group", &self.group, .integer)
        visitor.field("step", &self.step, .text)
        visitor.field("rowsRead", &self.rowsRead, .integer)
        visitor.field("groups", &self.groups, .list(.message))
        visitor.describe("step", after: "comparisonId")
    }
}

struct ComparedGroup: APIMessage {
    var group: UInt32 = 0
    var verdict = ""
    var reason: String?
    var index: UInt64?
    var majority: [UInt64] = []
    var members: [ComparedMember] = []
    var endedInstancesDiffer = false
    var tables: [ComparedTable] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("group", &self.group, .integer)
        visitor.field("verdict", &self.verdict, .words(["same", "different", "incomparable"]))
        visitor.optional("reason", &self.reason, .text)
        visitor.nullable("index", &self.index, .integer)
        visitor.field("majority", &self.majority, .list(.integer))
        visitor.field("members", &self.members, .list(.message))
        visitor.field("endedInstancesDiffer", &self.endedInstancesDiffer, .boolean)
        visitor.field("tables", &self.tables, .list(.message))
        visitor.describe("endedInstancesDiffer", after: "majority")
    }
}

struct ComparedMember: APIMessage {
    var nodeID: UInt64 = 0
    var matchesOwnDigest: Bool?
    var absence: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("nodeId", &self.nodeID, .integer)
        visitor.nullable("matchesOwnDigest", &self.matchesOwnDigest, .boolean)
        visitor.nullable("absence", &self.absence, .text)
    }
}

struct ComparedTable: APIMessage {
    var table = ""
    var moreRows = 0
    var unreadRanges = 0
    var rows: [ComparedRow] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("table", &self.table, .text)
        visitor.field("moreRows", &self.moreRows, .integer)
        visitor.field("unreadRanges", &self.unreadRanges, .integer)
        visitor.field("rows", &self.rows, .list(.message))
    }
}

struct ComparedRow: APIMessage {
    var key = ""
    var missingOn: [UInt64] = []
    var differences: [ComparedField] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("key", &self.key, .text)
        visitor.field("missingOn", &self.missingOn, .list(.integer))
        visitor.field("fields", &self.differences, .list(.message))
    }
}

struct ComparedField: APIMessage {
    var field = ""
    var values: [ComparedValue] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("field", &self.field, .text)
        visitor.field("values", &self.values, .list(.message))
    }
}

struct ComparedValue: APIMessage {
    var nodeID: UInt64 = 0
    var value = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("nodeId", &self.nodeID, .integer)
        visitor.field("value", &self.value, .text)
    }
}
