import HTTPAPI
import JSON

struct LakeStatus: APIMessage {
    var location = ""
    var writer: Int64 = 0
    var lagMilliseconds: Int64 = 0
    var failure: String?
    var committedAt: String?
    var tables: [LakeTableSize] = []
    var gaps: [JSONValue] = []
    var verifying: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("location", &self.location, .text)
        visitor.field("writer", &self.writer, .integer)
        visitor.field("lagMilliseconds", &self.lagMilliseconds, .integer)
        visitor.nullable("failure", &self.failure, .text)
        visitor.nullable("committedAt", &self.committedAt, .dateText)
        visitor.field("tables", &self.tables, .list(.message))
        visitor.field("gaps", &self.gaps, .list(.variables))
        visitor.nullable("verifying", &self.verifying, .text)
    }
}

struct LakeTableSize: APIMessage {
    var name = ""
    var version: Int64 = 0
    var files = 0
    var rows: Int64 = 0
    var bytes: Int64 = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.field("version", &self.version, .integer)
        visitor.field("files", &self.files, .integer)
        visitor.field("rows", &self.rows, .integer)
        visitor.field("bytes", &self.bytes, .integer)
    }
}

struct LakeCompactionRequest: APIMessage {
    var vacuum = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.defaulted("vacuum", &self.vacuum, .boolean)
    }
}

struct LakeCompactionResult: APIMessage {
    var mergedFiles = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("mergedFiles", &self.mergedFiles, .integer)
    }
}

struct LakeVerificationRequest: APIMessage {
    var repair = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.defaulted("repair", &self.repair, .boolean)
    }
}

struct LakeVerificationReport: APIMessage {
    var isSound = false
    var isRepaired = false
    /// Nil if the history is complete.
    var comparedFrom: String?
    var tables: [VerifiedLakeTable] = []
    var problems: [String] = []
    var gaps: [JSONValue] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("isSound", &self.isSound, .boolean)
        visitor.field("isRepaired", &self.isRepaired, .boolean)
        visitor.nullable("comparedFrom", &self.comparedFrom, .dateText)
        visitor.field("tables", &self.tables, .list(.message))
        visitor.field("problems", &self.problems, .list(.text))
        visitor.field("gaps", &self.gaps, .list(.variables))
        visitor.describe("tables", after: "gaps")
    }
}

struct VerifiedLakeTable: APIMessage {
    var name = ""
    var rows: Int64 = 0
    var missingRows: Int64 = 0
    var extraRows: Int64 = 0
    var damagedFiles = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.field("rows", &self.rows, .integer)
        visitor.field("missingRows", &self.missingRows, .integer)
        visitor.field("extraRows", &self.extraRows, .integer)
        visitor.field("damagedFiles", &self.damagedFiles, .integer)
    }
}

struct LakeErasureRequest: APIMessage {
    var keys: [String] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("processInstanceKeys", &self.keys, .list(.keyText, limit: LakeOrder.keyLimit).lenient)
    }
}

struct LakeErasureResult: APIMessage {
    var erasedRows: Int64 = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("erasedRows", &self.erasedRows, .integer)
    }
}
