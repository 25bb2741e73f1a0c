import HTTPAPI
import JSON
import StateMachine

struct ShownTaskDraft: APIMessage {
    var values: JSONValue?
    var version = Key(0)

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.nullable("values", &self.values, .variables)
        visitor.field("version", &self.version, .key)
    }
}

struct SavedTaskDraft: APIMessage {
    var version = Key(0)

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("version", &self.version, .key)
    }
}

struct TaskDelegationRequest: APIMessage {
    var assignee = ""
    var allowsUnknown = false
    var basedOn: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("assignee", &self.assignee, .name)
        visitor.defaulted("allowUnknown", &self.allowsUnknown, .boolean)
        visitor.optional("basedOn", &self.basedOn, .text)
    }
}

struct ShownTaskMail: APIMessage {
    var wantsNew = false
    var wantsOverdue = false
    var address: String?
    var isAddressFixed = false
    var isAvailable = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("newTasks", &self.wantsNew, .boolean)
        visitor.field("overdueTasks", &self.wantsOverdue, .boolean)
        visitor.nullable("address", &self.address, .text)
        visitor.field("isAddressFixed", &self.isAddressFixed, .boolean)
        visitor.field("isAvailable", &self.isAvailable, .boolean)
        visitor.describe("address", after: "isAvailable")
    }
}

struct TaskMailRequest: APIMessage {
    var wantsNew = false
    var wantsOverdue = false
    var address: String?
    var language = "en"

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.defaulted("newTasks", &self.wantsNew, .boolean)
        visitor.defaulted("overdueTasks", &self.wantsOverdue, .boolean)
        // The rest is ignored where no mail is wanted.
        let text: MemberForm<String> = self.wantsNew || self.wantsOverdue ? .text : .text.checked { _, _ in nil }
        visitor.optional("address", &self.address, text)
        visitor.defaulted("language", &self.language, text)
    }
}

/// What the list of tasks can be filtered by.
struct TaskFilterChoices: APIMessage {
    var processes = CountedList<TaskFilterProcess>()
    var groups: [String] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        self.processes.fields(&visitor)
        visitor.field("groups", &self.groups, .list(.text))
    }
}

struct TaskFilterProcess: APIMessage {
    var id = ""
    var name = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("processDefinitionId", &self.id, .text)
        visitor.field("name", &self.name, .text)
    }
}
