import HTTPAPI
import ProcessesFeature

struct ObjectionList: APIMessage {
    var objections: [ListedObjection] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("objections", &self.objections, .list(.message))
    }
}

struct ListedObjection: APIMessage {
    var name = ""
    var message = ""
    var connection: String?
    var processID: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .words(Breakage.allCases.map(\.rawValue)))
        visitor.field("message", &self.message, .text)
        visitor.optional("connection", &self.connection, .text)
        visitor.optional("processDefinitionId", &self.processID, .text)
    }
}
