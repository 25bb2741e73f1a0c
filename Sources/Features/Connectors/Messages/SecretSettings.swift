import HTTPAPI

struct SecretSettings: APIMessage {
    private static let listLimit = 100

    var value = ""
    var hosts: [String]?
    var processes: [String]?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("value", &self.value, .text.lenient)
        visitor.optional("hosts", &self.hosts, .list(.text, limit: Self.listLimit))
        visitor.optional("processes", &self.processes, .list(.text, limit: Self.listLimit))
    }
}
