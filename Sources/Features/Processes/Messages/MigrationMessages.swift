import HTTPAPI
import StateMachine

struct RuleMigrationRequest: APIMessage {
    static let ruleLimit = 32
    private static let numberLimit = 1_000_000

    var processID = ""
    var tenantID: String?
    var rules: [String] = []
    var reason: String?
    var version: Int?
    var canary: Int?
    var rate: Int?
    var maxFailures: Int?
    var allowsPast = false
    var rejectsOverlap = false
    var mappings: [ElementMapping] = []
    var accepted: [String]?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("processDefinitionId", &self.processID, .name)
        visitor.optional("tenantId", &self.tenantID, .tenant)
        visitor.field("rules", &self.rules, MemberForm<[String]>.list(.name, limit: Self.ruleLimit).lenient)
        visitor.optional("reason", &self.reason, .text)
        visitor.optional("processDefinitionVersion", &self.version, .integer(in: 1...Self.numberLimit))
        visitor.optional("canary", &self.canary, .integer(in: 1...Self.numberLimit))
        visitor.optional("rate", &self.rate, .integer(in: 1...Self.numberLimit))
        visitor.optional("maxFailures", &self.maxFailures, .integer(in: 0...Self.numberLimit))
        visitor.defaulted("allowPast", &self.allowsPast, .boolean)
        visitor.defaulted("rejectOverlap", &self.rejectsOverlap, .boolean)
        visitor.defaulted("mappingInstructions", &self.mappings, .list(.message, limit: 1_000))
        visitor.optional("accept", &self.accepted, .list(.name, limit: 100))
    }
}

/// An id in the old model and one in the new model.
struct ElementMapping: APIMessage, Equatable {
    var source = ""
    var target = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("sourceElementId", &self.source, .name)
        visitor.field("targetElementId", &self.target, .name)
    }
}

/// The result of a dry run.
struct MigrationPreview: APIMessage {
    static let schemaName = "MigrationPreview"

    var isDryRun = true
    var total: Int64 = 0
    var matching: Int64 = 0
    var consistent: Int64 = 0
    var inconsistent: Int64 = 0
    var denied: Int64 = 0
    var overlapping: Int64 = 0
    var unmatched: Int64 = 0
    var rules: [PreviewedMigrationRule] = []
    var failures: [PreviewedMigrationFailure] = []
    var warnings: [String] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("dryRun", &self.isDryRun, .boolean)
        visitor.field("total", &self.total, .integer)
        visitor.field("matching", &self.matching, .integer)
        visitor.field("consistent", &self.consistent, .integer)
        visitor.field("inconsistent", &self.inconsistent, .integer)
        visitor.field("denied", &self.denied, .integer)
        visitor.field("overlapping", &self.overlapping, .integer)
        visitor.field("unmatched", &self.unmatched, .integer)
        visitor.field("rules", &self.rules, .list(.message))
        visitor.field("failures", &self.failures, .list(.message))
        visitor.field("warnings", &self.warnings, .list(.text))
    }
}

struct PreviewedMigrationRule: APIMessage {
    var text = ""
    var target = Key(0)
    var matching: Int64 = 0
    var consistent: Int64 = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("rule", &self.text, .text)
        visitor.field("targetProcessDefinitionKey", &self.target, .key)
        visitor.field("matching", &self.matching, .integer)
        visitor.field("consistent", &self.consistent, .integer)
    }
}

struct PreviewedMigrationFailure: APIMessage {
    var instanceKey = ""
    var outcome = ""
    var message = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("processInstanceKey", &self.instanceKey, .keyText)
        visitor.field("outcome", &self.outcome, .text)
        visitor.field("errorMessage", &self.message, .text)
    }
}
