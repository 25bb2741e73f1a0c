import Changes
import HTTPAPI

struct InstanceChangeRequest: APIMessage {
    var reason: String?
    var model: String?
    var definitionKey: String?
    var edits: [RequestedEdit]?
    var mappings: [RequestedMapping] = []
    var dropped: [String] = []
    var accepted: [String]?
    var allowsPast = false
    var includesCalled = false
    var revision: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("reason", &self.reason, .text)
        visitor.optional("model", &self.model, .text)
        visitor.optional("targetProcessDefinitionKey", &self.definitionKey, .keyText)
        visitor.optional("edits", &self.edits, .list(.message, limit: 100))
        visitor.defaulted("mappingInstructions", &self.mappings, .list(.message))
        visitor.defaulted("drop", &self.dropped, .list(.name))
        visitor.optional("accept", &self.accepted, .list(.name, limit: 100))
        visitor.defaulted("allowPast", &self.allowsPast, .boolean)
        visitor.defaulted("includeCalled", &self.includesCalled, .boolean)
        visitor.optional("ifRevision", &self.revision, .name)
    }
}

struct RequestedEdit: APIMessage {
    var operation = ModelEdit.Operation.insert
    var elementID = ""
    var after: String?
    var name: String?
    var jobType: String?
    var isUserTask: Bool?
    var calledProcess: String?
    var service: String?
    var rule: String?

    private static func operation(in edit: RequestObject, _ name: String) throws -> ModelEdit.Operation? {
        let words = ModelEdit.Operation.allCases.map(\.rawValue)
        guard let word = try edit.word(name, of: words) else {
            throw Problem.invalid("Each edit needs an 'operation': \(words.joined(separator: ", "))")
        }
        return ModelEdit.Operation(rawValue: word)
    }

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("operation", &self.operation, .word.checked(by: Self.operation))
        visitor.field("elementId", &self.elementID, .name)
        visitor.optional("after", &self.after, .name)
        visitor.optional("name", &self.name, .text)
        visitor.optional("jobType", &self.jobType, .name)
        visitor.optional("userTask", &self.isUserTask, .boolean)
        visitor.optional("calledProcess", &self.calledProcess, .name)
        visitor.optional("service", &self.service, .name)
        visitor.optional("rule", &self.rule, .text)
    }
}

struct RequestedMapping: APIMessage {
    var source = ""
    var target = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("sourceElementId", &self.source, .name)
        visitor.field("targetElementId", &self.target, .name)
    }
}

/// The engine writes it, as `ChangeReport`.
struct InstanceChangeResult: APIMessage {
    var isDryRun = false
    var isConsistent = true
    var instanceKey = ""
    var sourceKey = ""
    var changeKey: String?
    var targetKey: String?
    var revision: String?
    var model: String?
    var added: [String] = []
    var removed: [String] = []
    var changed: [String] = []
    var activated: [String] = []
    var terminated: [String] = []
    var calledKeys: [String] = []
    var violations: [InstanceChangeFinding] = []
    var warnings: [InstanceChangeFinding] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("dryRun", &self.isDryRun, .boolean)
        visitor.field("consistent", &self.isConsistent, .boolean)
        visitor.field("processInstanceKey", &self.instanceKey, .keyText)
        visitor.field("sourceProcessDefinitionKey", &self.sourceKey, .keyText)
        visitor.nullable("changeKey", &self.changeKey, .keyText)
        visitor.nullable("targetProcessDefinitionKey", &self.targetKey, .keyText)
        visitor.nullable("revision", &self.revision, .text)
        visitor.nullable("model", &self.model, .text)
        visitor.field("added", &self.added, .list(.text))
        visitor.field("removed", &self.removed, .list(.text))
        visitor.field("changed", &self.changed, .list(.text))
        visitor.field("activated", &self.activated, .list(.text))
        visitor.field("terminated", &self.terminated, .list(.text))
        visitor.field("calledProcessInstanceKeys", &self.calledKeys, .list(.keyText))
        visitor.field("violations", &self.violations, .list(.message))
        visitor.field("warnings", &self.warnings, .list(.message))
    }
}

struct InstanceChangeFinding: APIMessage {
    var rule = ""
    var elementID = ""
    var message = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("rule", &self.rule, .text)
        visitor.field("elementId", &self.elementID, .text)
        visitor.field("message", &self.message, .text)
    }
}
