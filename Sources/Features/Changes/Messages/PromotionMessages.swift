import HTTPAPI

struct PromotionRequest: APIMessage {
    var reason: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("reason", &self.reason, .text)
    }
}

struct PromotedVersion: APIMessage {
    var definitionKey = ""
    var processID = ""
    var version: Int64 = 0
    var warnings: [String]?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("processDefinitionKey", &self.definitionKey, .keyText)
        visitor.field("processDefinitionId", &self.processID, .text)
        visitor.field("version", &self.version, .integer)
        visitor.optional("warnings", &self.warnings, .list(.text))
    }
}
