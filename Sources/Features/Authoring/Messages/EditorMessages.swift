import Authoring
import HTTPAPI
import JSON
import StateMachine

struct EditorDraftRequest: APIMessage {
    var text = ""
    /// As it was sent.
    var details = Array("{}".utf8)

    mutating func fields(_ visitor: inout MessageVisitor) {
        let text = MemberForm<String>.text.checked { body, name in
            if let text = try body.string(name), text.utf8.count <= SaveEditorDraft.textBytes { return text }
            throw Problem.invalid("A draft needs a 'text' of at most \(SaveEditorDraft.textBytes >> 20) MiB")
        }
        visitor.field("text", &self.text, text)
        visitor.defaulted("details", &self.details, MemberForm<[UInt8]>.raw(.variables).checked { $0.json($1) })
    }
}

struct SavedEditorDraft: APIMessage {
    var version = Key(0)

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("version", &self.version, .key)
    }
}

struct ListedForm: APIMessage {
    var key = ""
    var id = ""
    var resourceName = ""
    var tenantID = ""
    var version: Int64 = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("formKey", &self.key, .keyText)
        visitor.field("formId", &self.id, .text)
        visitor.field("resourceName", &self.resourceName, .text)
        visitor.field("tenantId", &self.tenantID, .text)
        visitor.field("version", &self.version, .integer)
    }
}

struct ShownDeployedFile: APIMessage {
    var key = Key(0)
    var resourceName = ""
    var version: Int64 = 0
    var deployedBy: String?
    var deployedAt: Int64?
    /// In Base64.
    var content = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("key", &self.key, .key)
        visitor.field("resourceName", &self.resourceName, .text)
        visitor.field("version", &self.version, .integer)
        visitor.nullable("deployedBy", &self.deployedBy, .text)
        visitor.nullable("deploymentDate", &self.deployedAt, .date)
        visitor.field("content", &self.content, .text)
        visitor.describe("content", after: "resourceName")
    }
}

struct ListedJobKind: APIMessage {
    var type = ""
    var summary = ""
    var needs: String?
    var arguments: [ListedJobArgument] = []
    var shortText: String?
    var shortList: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("type", &self.type, .text)
        visitor.field("description", &self.summary, .text)
        visitor.nullable("needs", &self.needs, .words(["command", "host", "folder"]))
        visitor.field("arguments", &self.arguments, .list(.message))
        visitor.nullable("shortText", &self.shortText, .text)
        visitor.nullable("shortList", &self.shortList, .text)
    }
}

struct ListedJobArgument: APIMessage {
    var name = ""
    var type = ""
    var summary = ""
    var isRequired = false
    var values: [String] = []
    var actions: [String] = []
    var defaultValue = JSONValue.null
    var form = JSONValue.null

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.field("type", &self.type, .text)
        visitor.field("description", &self.summary, .text)
        visitor.field("isRequired", &self.isRequired, .boolean)
        visitor.field("values", &self.values, .list(.text))
        visitor.field("actions", &self.actions, .list(.text))
        visitor.field("default", &self.defaultValue, .json())
        visitor.field("form", &self.form, .json())
    }
}

struct ListedFEELFunction: APIMessage {
    var name = ""
    /// The names of the parameters of each.
    var signatures: [[String]] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.field("signatures", &self.signatures, .list(.list(.text)))
    }
}
