package import HTTPAPI

package struct InstanceStartResult: APIMessage {
    package var key = ""

    package init() {}
    package init(key: String) { self.key = key }

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("processInstanceKey", &self.key, .keyText)
    }
}

struct ShownEngineOptions: APIMessage {
    var hasUniqueBusinessIDs = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("uniqueBusinessIds", &self.hasUniqueBusinessIDs, .boolean)
    }
}

struct EngineOptionsRequest: APIMessage {
    var hasUniqueBusinessIDs = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.defaulted("uniqueBusinessIds", &self.hasUniqueBusinessIDs, .boolean)
    }
}

struct JobBeginningRequest: APIMessage {
    var lease = ""
    var beginning: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("jobLeaseToken", &self.lease, .name)
        visitor.optional("beginning", &self.beginning, .words(["ONCE", "REPEATABLE"]))
    }
}
