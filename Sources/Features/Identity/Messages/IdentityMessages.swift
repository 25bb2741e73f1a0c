import HTTPAPI

struct ExplainedPerson: APIMessage {
    var username = ""
    var actorID = ""
    var source = ""
    var stableID: String?
    var entry: String?
    var displayName: String?
    var email: String?
    var note: String?
    var formerNames: [String] = []
    var memberships: [ExplainedMembership] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("username", &self.username, .text)
        visitor.field("actorId", &self.actorID, .text)
        visitor.field("source", &self.source, .words(["LOCAL", "DIRECTORY", "PROVIDER"]))
        visitor.nullable("stableId", &self.stableID, .text)
        visitor.nullable("entry", &self.entry, .text)
        visitor.nullable("displayName", &self.displayName, .text)
        visitor.nullable("email", &self.email, .text)
        visitor.nullable("note", &self.note, .text)
        visitor.field("formerNames", &self.formerNames, .list(.text))
        visitor.field("memberships", &self.memberships, .list(.message))
    }
}

struct ExplainedMembership: APIMessage {
    var kind = ""
    var id = ""
    var causes: [String] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("kind", &self.kind, .text)
        visitor.field("id", &self.id, .text)
        visitor.field("from", &self.causes, .list(.text))
    }
}

struct QuotaRequest: APIMessage {
    var requestsPerSecond: Int64?
    var runningInstances: Int64?
    var storedBytes: Int64?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("requestsPerSecond", &self.requestsPerSecond, .integer(in: 1...10_000_000))
        visitor.optional("runningInstances", &self.runningInstances, .integer(from: 1))
        visitor.optional("storedBytes", &self.storedBytes, .integer(from: 1))
    }
}

struct QuotaReport: APIMessage {
    var tenantID = ""
    var requestsPerSecond: Int64?
    var runningInstances: Int64?
    var storedBytes: Int64?
    var usage: UsedQuota?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("tenantId", &self.tenantID, .text)
        visitor.nullable("requestsPerSecond", &self.requestsPerSecond, .integer)
        visitor.nullable("runningInstances", &self.runningInstances, .integer)
        visitor.nullable("storedBytes", &self.storedBytes, .integer)
        visitor.nullable("usage", &self.usage, .message)
    }
}

struct UsedQuota: APIMessage {
    var runningInstances: Int64 = 0
    var storedBytes: Int64 = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("runningInstances", &self.runningInstances, .integer)
        visitor.field("storedBytes", &self.storedBytes, .integer)
    }
}

struct VerifiedAuditTrail: APIMessage {
    var trail = ""
    var firstSequence: Int64 = 0
    var lastSequence: Int64 = 0
    var hash = ""
    var fault: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("trail", &self.trail, .text)
        visitor.field("firstSequence", &self.firstSequence, .integer)
        visitor.field("lastSequence", &self.lastSequence, .integer)
        visitor.field("hash", &self.hash, .text)
        visitor.nullable("fault", &self.fault, .text)
        visitor.describe("hash", after: "trail")
    }
}
