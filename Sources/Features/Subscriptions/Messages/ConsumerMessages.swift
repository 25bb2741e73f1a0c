import HTTPAPI

struct EventPullRequest: APIMessage {
    var acknowledge: String?
    var limit = 1_000
    /// Milliseconds.
    var wait: Int64 = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("acknowledge", &self.acknowledge, .name)
        visitor.defaulted("limit", &self.limit, .integer(in: 1...10_000))
        visitor.defaulted("wait", &self.wait, .integer(in: 0...60_000))
        visitor.describe("acknowledge", after: "wait")
    }
}

/// What follows the `events` of a pull. Those write themselves, without a copy.
struct EventPullProgress: APIMessage {
    var cursor = ""
    var hasMore = false
    var unavailableGroups: [Int64] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("cursor", &self.cursor, .text)
        visitor.field("hasMore", &self.hasMore, .boolean)
        visitor.field("unavailableGroups", &self.unavailableGroups, .list(.integer))
    }
}

struct EventAcknowledgement: APIMessage {
    var cursor = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("cursor", &self.cursor, .name)
    }
}

struct PublicationReceipt: APIMessage {
    var id = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("id", &self.id, .text)
    }
}
