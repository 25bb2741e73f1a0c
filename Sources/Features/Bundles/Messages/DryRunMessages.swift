import HTTPAPI
import JSON
import ProcessEngine
import ProcessesFeature

struct DryRunRequest: APIMessage {
    var name = ""
    var content = ""
    var variables: VariableDocument?
    var tenantID: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .name)
        visitor.field("content", &self.content, .text)
        visitor.optional("variables", &self.variables, .document())
        visitor.optional("tenantId", &self.tenantID, .tenant)
    }
}

struct ShownDryRun: APIMessage {
    var key = ""
    var state = ""
    var latestJob: ShownDryRunJob?
    /// Each is a `ShownDryRunStep`, as `DryRunReport` has written it.
    var steps: [JSONValue] = []
    var isTruncated = false
    var outputs = JSONValue.null

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("processInstanceKey", &self.key, .keyText)
        visitor.field("state", &self.state, .words(["RUNNING", "COMPLETED", "STOPPED", "FAILED", "CANCELED"]))
        visitor.nullable("latestJob", &self.latestJob, .message)
        visitor.field("steps", &self.steps, .list(.json(ShownDryRunStep.shape)))
        visitor.field("isTruncated", &self.isTruncated, .boolean)
        visitor.field("outputs", &self.outputs, .json())
    }
}

struct ShownDryRunJob: APIMessage {
    var elementID = ""
    var hasRunner = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("elementId", &self.elementID, .text)
        visitor.field("hasRunner", &self.hasRunner, .boolean)
    }
}

struct ShownDryRunStep: APIMessage {
    var elementID = ""
    var action = ""
    var outcome = ""
    var reason: String?
    var previewed = 0
    var skipped = 0
    var counts = JSONValue.null
    var targets: [ShownDryRunTarget] = []
    var hasMoreTargets = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("elementId", &self.elementID, .text)
        visitor.field("action", &self.action, .text)
        visitor.field("outcome", &self.outcome, .words(["PREVIEWED", "SKIPPED", "STOPPED", "FAILED"]))
        visitor.nullable("reason", &self.reason, .text)
        visitor.field("previewed", &self.previewed, .integer)
        visitor.field("skipped", &self.skipped, .integer)
        visitor.field("counts", &self.counts, .variables)
        visitor.field("targets", &self.targets, .list(.message))
        visitor.field("hasMoreTargets", &self.hasMoreTargets, .boolean)
    }
}

/// A file or table that a step would write.
struct ShownDryRunTarget: APIMessage {
    var name = ""
    var note: String?
    var bytes: Int?
    var rowCount = 0
    var rows: [JSONValue] = []
    var columns: [ShownDryRunColumn] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.nullable("note", &self.note, .text)
        visitor.nullable("bytes", &self.bytes, .integer)
        visitor.field("rowCount", &self.rowCount, .integer)
        visitor.field("rows", &self.rows, .list(.variables))
        visitor.field("columns", &self.columns, .list(.message))
    }
}

struct ShownDryRunColumn: APIMessage {
    var name = ""
    /// How many values have each type.
    var types = JSONValue.null
    var empty = 0
    var nulls = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.field("types", &self.types, .variables)
        visitor.field("empty", &self.empty, .integer)
        visitor.field("nulls", &self.nulls, .integer)
    }
}
