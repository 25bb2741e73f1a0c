import HTTPAPI
import JSON

struct ShownRequest: APIMessage {
    var components: [JSONValue]?
    var variables: [SubmittedTaskVariable]?
    var steps: [RequestStep] = []
    var reason: String?
    var mayWithdraw = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.nullable("components", &self.components, .list(.variables))
        visitor.nullable("variables", &self.variables, .list(.message))
        visitor.field("steps", &self.steps, .list(.message))
        visitor.nullable("reason", &self.reason, .text)
        visitor.field("mayWithdraw", &self.mayWithdraw, .boolean)
    }
}

struct RequestStep: APIMessage {
    var name = ""
    /// That of its element, or `APPROVED` or `REJECTED`.
    var state = ""
    /// Of its end, or else of its start.
    var date: Int64 = 0
    var completedBy: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.field("state", &self.state, .text)
        visitor.field("date", &self.date, .date)
        visitor.nullable("completedBy", &self.completedBy, .text)
    }
}
