import HTTPAPI

struct StoryPage: APIMessage {
    var items: [StoryLine] = []
    var cursor = ""
    var hasMore = false
    var gaps: [String] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("items", &self.items, .list(.message))
        visitor.field("cursor", &self.cursor, .text)
        visitor.field("hasMore", &self.hasMore, .boolean)
        visitor.field("gaps", &self.gaps, .list(.text))
    }
}

/// One thing that somebody did to an instance, or that happened to it.
struct StoryLine: APIMessage {
    var time: Int64 = 0
    /// Nil for the engine itself, and without login.
    var actor: String?
    var action = ""
    var instance = ""
    var elementID: String?
    var detail = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("time", &self.time, .date)
        visitor.nullable("actor", &self.actor, .text)
        visitor.field("action", &self.action, .text)
        visitor.field("processInstanceKey", &self.instance, .keyText)
        visitor.nullable("elementId", &self.elementID, .text)
        visitor.field("detail", &self.detail, .text)
        visitor.describe("elementId", "action", "detail", after: "actor")
    }
}
