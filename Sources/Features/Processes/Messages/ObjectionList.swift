package import HTTPAPI

/// What a deployment or a deletion would break.
package struct ObjectionList: APIMessage {
    package var objections: [ListedObjection] = []

    package init() {}
    package init(_ objections: [ListedObjection]) { self.objections = objections }

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("objections", &self.objections, .list(.message))
    }
}

package struct ListedObjection: APIMessage {
    package var name = ""
    package var message = ""
    package var connection: String?
    package var processID: String?

    package init() {}

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .words(Breakage.allCases.map(\.rawValue)))
        visitor.field("message", &self.message, .text)
        visitor.optional("connection", &self.connection, .text)
        visitor.optional("processDefinitionId", &self.processID, .text)
    }
}
