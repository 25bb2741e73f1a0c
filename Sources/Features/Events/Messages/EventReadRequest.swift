import HTTPAPI

struct EventReadRequest: APIMessage {
    var after = ""
    var types: [String] = []
    var limit = 1_000
    var wait: Int64 = 0
    var instanceKeys: [String]?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("after", &self.after, .name)
        visitor.defaulted("types", &self.types, .list(.name, limit: 50))
        visitor.defaulted("limit", &self.limit, .integer(in: 1...EventReader.eventLimit))
        visitor.defaulted("requestTimeout", &self.wait, .integer(in: 0...60_000))
        visitor.optional("processInstanceKeys", &self.instanceKeys, .list(.keyText, limit: 10_000))
    }
}
