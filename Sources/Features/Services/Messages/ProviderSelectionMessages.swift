import HTTPAPI
import JSON

struct ProviderSelectionRequest: APIMessage {
    var variables: JSONValue?
    var tenantID: String?
    var service: String?
    var rule: String?
    var decisionID: String?
    var processID: String?
    var elementID: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("variables", &self.variables, .variables)
        visitor.optional("tenantId", &self.tenantID, .tenant)
        visitor.optional("service", &self.service, .text)
        visitor.optional("rule", &self.rule, .text)
        visitor.optional("decisionId", &self.decisionID, .text)
        visitor.optional("processDefinitionId", &self.processID, .text)
        visitor.optional("elementId", &self.elementID, .text)
    }
}

/// The engine writes it, for `SelectService`.
struct ProviderSelectionResult: APIMessage {
    var service = ""
    var reason = ""
    var provider: String?
    var warning: String?
    var candidates: [ProviderCandidate] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("service", &self.service, .text)
        visitor.field("reason", &self.reason, .text)
        visitor.nullable("provider", &self.provider, .text)
        visitor.nullable("warning", &self.warning, .text)
        visitor.field("candidates", &self.candidates, .list(.message))
    }
}

struct ProviderCandidate: APIMessage {
    var provider = ""
    var description = ""
    var priority: Int64 = 0
    var price = JSONValue.null
    var verdict = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("provider", &self.provider, .text)
        visitor.field("description", &self.description, .text)
        visitor.field("priority", &self.priority, .integer)
        visitor.field("price", &self.price, .json())
        visitor.field("verdict", &self.verdict, .words(["CHOSEN", "STANDBY", "EXCLUDED", "UNHEALTHY"]))
    }
}
