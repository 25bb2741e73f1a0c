import HTTPAPI

struct FleetListing: APIMessage {
    var allowed: [String] = []
    var items: [ListedCluster] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("allowed", &self.allowed, .list(.text))
        visitor.field("items", &self.items, .list(.message))
    }
}

struct ListedCluster: APIMessage {
    var name = ""
    var colour: String?
    var addresses: [String] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.nullable("colour", &self.colour, .text)
        visitor.field("addresses", &self.addresses, .list(.text))
    }
}

struct FleetMemberSettings: APIMessage {
    var addresses: [String] = []
    var token: String?
    var colour: String?
    var authority: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("addresses", &self.addresses, .list(.text).lenient)
        visitor.optional("token", &self.token, .text)
        visitor.optional("colour", &self.colour, .text)
        visitor.optional("authority", &self.authority, .text)
    }
}
