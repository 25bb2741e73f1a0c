import HTTPAPI
import JSON

struct FileInspectionRequest: APIMessage {
    var from = JSONValue.null
    var tenantID: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("from", &self.from, .variables)
        visitor.optional("tenantId", &self.tenantID, .tenant)
    }
}

struct TableInspectionRequest: APIMessage {
    var connection = ""
    var table: String?
    var columns: [ProposedColumn] = []
    var tenantID: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("connection", &self.connection, .name)
        visitor.optional("table", &self.table, .name)
        visitor.defaulted("columns", &self.columns, .list(.message, limit: 1_600))
        visitor.optional("tenantId", &self.tenantID, .tenant)
    }
}

struct ProposedColumn: APIMessage {
    var name = ""
    var type = "string"
    var isKey = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        let types = ["string", "number", "integer", "boolean", "date", "datetime", "time", "any", "list"]
        visitor.field("name", &self.name, .name)
        visitor.defaulted("type", &self.type, .words(types))
        visitor.defaulted("isKey", &self.isKey, .boolean)
    }
}

/// It has one of the two.
struct InspectionResult: APIMessage {
    var found = JSONValue.null
    var problem: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("found", &self.found, .json())
        visitor.nullable("problem", &self.problem, .text)
    }
}
