import HTTPAPI
import JSON

struct EvaluatedStartForm: APIMessage {
    var processID = ""
    var name = ""
    var tenantID = ""
    var components: [JSONValue]?
    var isValid = false
    /// Of a bundle without a form.
    var inputs: JSONValue?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("processDefinitionId", &self.processID, .text)
        visitor.field("name", &self.name, .text)
        visitor.field("tenantId", &self.tenantID, .text)
        visitor.nullable("components", &self.components, .list(.variables))
        visitor.field("isValid", &self.isValid, .boolean)
        visitor.nullable("inputs", &self.inputs, .variables)
    }
}

struct EvaluatedTaskForm: APIMessage {
    var components: [JSONValue]?
    var isValid = false
    var variables: [EditedTaskVariable] = []
    var shown = JSONValue.null
    var allowed = AllowedTaskActions()
    var approval: [String] = []
    var readOnly: [String] = []
    var expected: [String]?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.nullable("components", &self.components, .list(.variables))
        visitor.field("isValid", &self.isValid, .boolean)
        visitor.field("variables", &self.variables, .list(.message))
        visitor.field("shown", &self.shown, .variables)
        visitor.field("allowed", &self.allowed, .message)
        visitor.field("approval", &self.approval, .list(.text))
        visitor.field("readOnly", &self.readOnly, .list(.text))
        visitor.nullable("expected", &self.expected, .list(.text))
        visitor.describe("shown", "allowed", after: "expected")
    }
}

struct EditedTaskVariable: APIMessage {
    var name = ""
    /// The value as JSON; nil if it is too large to edit.
    var text: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.nullable("json", &self.text, .text)
    }
}

struct AllowedTaskActions: APIMessage {
    var claim = false
    var update = false
    var complete = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("claim", &self.claim, .boolean)
        visitor.field("update", &self.update, .boolean)
        visitor.field("complete", &self.complete, .boolean)
    }
}

struct ShownTaskSummary: APIMessage {
    var instructions: String?
    var completedBy: String?
    var components: [JSONValue]?
    var variables: [SubmittedTaskVariable]?
    var isTooLarge = false
    var excludesCaller = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.nullable("instructions", &self.instructions, .text)
        visitor.nullable("completedBy", &self.completedBy, .text)
        visitor.nullable("components", &self.components, .list(.variables))
        visitor.nullable("variables", &self.variables, .list(.message))
        visitor.field("isTooLarge", &self.isTooLarge, .boolean)
        visitor.field("excludesCaller", &self.excludesCaller, .boolean)
    }
}

struct SubmittedTaskVariable: APIMessage {
    var name = ""
    /// The value as JSON.
    var text = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.field("json", &self.text, .text)
    }
}
