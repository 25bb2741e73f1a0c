package import HTTPAPI

package struct HoldMessage: APIMessage {
    package var isHeld = false
    package var cause: String?
    package var reason: String?
    package var originalClusterID: String?

    package init() {}

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("isHeld", &self.isHeld, .boolean)
        visitor.nullable("cause", &self.cause, .text)
        visitor.nullable("reason", &self.reason, .text)
        visitor.nullable("originalClusterId", &self.originalClusterID, .text)
    }
}

struct HoldLiftRequest: APIMessage {
    var retireOriginal: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("retireOriginal", &self.retireOriginal, .text)
    }
}

struct LiftedHold: APIMessage {
    var wasHeld = false
    var unreachedNodes: [UInt64] = []
    var retiredIn: [String]?
    var isSigned: Bool?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("wasHeld", &self.wasHeld, .boolean)
        visitor.field("unreachedNodes", &self.unreachedNodes, .list(.integer))
        visitor.optional("retiredIn", &self.retiredIn, .list(.text))
        visitor.optional("isSigned", &self.isSigned, .boolean)
    }
}
