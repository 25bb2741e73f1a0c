import HTTPAPI

struct QuarantineListing: APIMessage {
    var items: [ListedQuarantine] = []
    var unknownGroups: [UInt32]?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("items", &self.items, .list(.message))
        visitor.optional("unknownGroups", &self.unknownGroups, .list(.integer))
    }
}

struct ListedQuarantine: APIMessage {
    var group: UInt32 = 0
    var subject = ""
    var title = ""
    var reason = ""
    var liftedBy: String?
    var incidentKey: String?
    var quarantinedAt = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("group", &self.group, .integer)
        visitor.field("subject", &self.subject, .text)
        visitor.field("title", &self.title, .text)
        visitor.field("reason", &self.reason, .text)
        visitor.nullable("liftedBy", &self.liftedBy, .text)
        visitor.nullable("incidentKey", &self.incidentKey, .keyText)
        visitor.field("quarantinedAt", &self.quarantinedAt, .dateText)
    }
}

struct QuarantineLiftRequest: APIMessage {
    var group: Int?
    var subject = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("group", &self.group, .integer(in: 0...4_095))
        visitor.field("subject", &self.subject, .name)
    }
}
