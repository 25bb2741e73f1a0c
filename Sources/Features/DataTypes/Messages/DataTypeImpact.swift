import HTTPAPI

/// What a new version of a type would change.
struct DataTypeImpact: APIMessage {
    var name = ""
    var currentVersion: Int64?
    var isCompatible = false
    var isBreaking = false
    var changes: [DataTypeViolation] = []
    var users: [DataTypeUser] = []
    var keptBy: [DataTypeKeeper] = []
    var checkedValues: Int64 = 0
    var misfitCount: Int64 = 0
    var misfits: [DataTypeMisfit] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.nullable("currentVersion", &self.currentVersion, .integer)
        visitor.field("compatible", &self.isCompatible, .boolean)
        visitor.field("breaking", &self.isBreaking, .boolean)
        visitor.field("changes", &self.changes, .list(.message))
        visitor.field("users", &self.users, .list(.message))
        visitor.field("keptBy", &self.keptBy, .list(.message))
        visitor.field("checkedValues", &self.checkedValues, .integer)
        visitor.field("misfitCount", &self.misfitCount, .integer)
        visitor.field("misfits", &self.misfits, .list(.message))
    }
}

struct DataTypeUser: APIMessage {
    var kind = ""
    var id = ""
    var version: Int64?
    var type = ""
    var elementID: String?
    var variable: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("kind", &self.kind, .text)
        visitor.field("id", &self.id, .text)
        visitor.optional("version", &self.version, .integer)
        visitor.field("type", &self.type, .text)
        visitor.optional("elementId", &self.elementID, .text)
        visitor.optional("variable", &self.variable, .text)
        visitor.describe("type", after: "id")
    }
}

/// A version of a process whose instances keep the earlier type.
struct DataTypeKeeper: APIMessage {
    var processID = ""
    var version: Int64 = 0
    var instances: Int64 = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("processDefinitionId", &self.processID, .text)
        visitor.field("version", &self.version, .integer)
        visitor.field("instances", &self.instances, .integer)
    }
}

/// A stored value that would not fit.
struct DataTypeMisfit: APIMessage {
    var kind = ""
    var collection: String?
    var processID: String?
    var instanceKey: String?
    var name = ""
    var errors: [DataTypeViolation] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("kind", &self.kind, .text)
        visitor.optional("collection", &self.collection, .text)
        visitor.optional("processDefinitionId", &self.processID, .text)
        visitor.optional("processInstanceKey", &self.instanceKey, .keyText)
        visitor.field("name", &self.name, .text)
        visitor.field("errors", &self.errors, .list(.message))
        visitor.describe("name", after: "kind")
    }
}
