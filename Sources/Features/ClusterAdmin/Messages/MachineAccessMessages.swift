package import HTTPAPI

/// The tokens and keys on a node's machine. Set-up has the route.
package struct MachineAccessList: APIMessage {
    package var revokedByRemoval: [String] = []
    package var items: [LastingAccess] = []

    package init() {}

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("revokedByRemoval", &self.revokedByRemoval, .list(.text))
        visitor.field("items", &self.items, .list(.message))
    }
}

/// What outlasts the removal of a node.
package struct LastingAccess: APIMessage {
    package var kind = ""
    package var description = ""
    package var remedy = ""

    package init() {}

    package init(_ kind: String, _ description: String, remedy: String) {
        (self.kind, self.description, self.remedy) = (kind, description, remedy)
    }

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("kind", &self.kind, .text)
        visitor.field("description", &self.description, .text)
        visitor.field("remedy", &self.remedy, .text)
    }
}
