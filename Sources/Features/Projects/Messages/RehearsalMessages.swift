import HTTPAPI

struct RehearsalSummary: APIMessage {
    var processIDs: [String] = []
    var instances = 0
    var same = 0
    var different = 0
    var unknown = 0
    var groups: [RehearsedGroup] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("processDefinitionIds", &self.processIDs, .list(.text))
        visitor.field("instances", &self.instances, .integer)
        visitor.field("same", &self.same, .integer)
        visitor.field("different", &self.different, .integer)
        visitor.field("unknown", &self.unknown, .integer)
        visitor.field("groups", &self.groups, .list(.message))
    }
}

/// The instances that have the same first difference.
struct RehearsedGroup: APIMessage {
    var result = ""
    var count = 0
    var processID = ""
    var reason = ""
    var elementID: String?
    var other: String?
    var text = ""
    var example = RehearsedExample()

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("result", &self.result, .words(RehearsalReport.Result.allCases.map(\.rawValue)))
        visitor.field("count", &self.count, .integer)
        visitor.field("processDefinitionId", &self.processID, .text)
        visitor.field("reason", &self.reason, .words(Finding.Reason.allCases.map(\.rawValue)))
        visitor.nullable("elementId", &self.elementID, .text)
        visitor.nullable("other", &self.other, .text)
        visitor.field("text", &self.text, .text)
        visitor.field("example", &self.example, .message)
        visitor.describe("text", after: "processDefinitionId")
    }
}

struct RehearsedExample: APIMessage {
    var instanceKey = ""
    var businessID: String?
    var detail = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("processInstanceKey", &self.instanceKey, .keyText)
        visitor.nullable("businessId", &self.businessID, .text)
        visitor.field("detail", &self.detail, .text)
    }
}
