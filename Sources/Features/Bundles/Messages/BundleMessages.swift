import HTTPAPI
import JSON
import ProcessEngine
import ProcessesFeature

struct RunAgainRequest: APIMessage {
    var inputs: VariableDocument?
    var cancels: Bool?
    var reason: String?
    var definitionKey: Key?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("variables", &self.inputs, .document())
        visitor.optional("cancel", &self.cancels, .boolean)
        visitor.optional("reason", &self.reason, .text)
        visitor.optional("processDefinitionKey", &self.definitionKey, .key)
    }
}

struct RestartedRun: APIMessage {
    var key = ""
    var definitionKey = Key(0)
    var version: Int64 = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("processInstanceKey", &self.key, .keyText)
        visitor.field("processDefinitionKey", &self.definitionKey, .key)
        visitor.field("processDefinitionVersion", &self.version, .integer)
    }
}

struct ListedSync: APIMessage {
    var definitionKey = Key(0)
    var processID = ""
    var tenantID = ""
    var elementID: String?
    /// Runs the step by itself.
    var bundle = JSONValue.null

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("processDefinitionKey", &self.definitionKey, .key)
        visitor.field("processDefinitionId", &self.processID, .text)
        visitor.field("tenantId", &self.tenantID, .text)
        visitor.nullable("elementId", &self.elementID, .text)
        visitor.field("bundle", &self.bundle, .variables)
    }
}

struct FileValidationRequest: APIMessage {
    var name = ""
    /// It may be empty.
    var content = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .name)
        visitor.field("content", &self.content, .text.checked { try $0.string($1) ?? $0.requiredString($1) })
    }
}

struct FileValidationResult: APIMessage {
    var findings: [FileValidationFinding] = []
    var warnings: [String] = []
    /// The BPMN that a valid bundle compiles to.
    var model: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("findings", &self.findings, .list(.message))
        visitor.field("warnings", &self.warnings, .list(.text))
        visitor.nullable("model", &self.model, .text)
    }
}

struct FileValidationFinding: APIMessage {
    var line: Int64 = 0
    var column: Int64 = 0
    var elementID: String?
    var rule = ""
    var message = ""
    var advice = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("line", &self.line, .integer)
        visitor.field("column", &self.column, .integer)
        visitor.nullable("elementId", &self.elementID, .text)
        visitor.field("rule", &self.rule, .text)
        visitor.field("message", &self.message, .text)
        visitor.field("advice", &self.advice, .text)
    }
}
