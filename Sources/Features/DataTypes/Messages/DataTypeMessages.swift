import HTTPAPI
import JSON

struct ListedDataType: APIMessage {
    var name = ""
    var version: Int64 = 0
    var resourceKey = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.field("version", &self.version, .integer)
        visitor.field("resourceKey", &self.resourceKey, .keyText)
    }
}

struct DataTypeListing: APIMessage {
    var items: [ListedDataType] = []
    var next: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("items", &self.items, .list(.message))
        visitor.nullable("next", &self.next, .text)
    }
}

struct DataTypeVersion: APIMessage {
    var listed = ListedDataType()
    var imports: [String] = []
    var schema = JSONValue.null

    mutating func fields(_ visitor: inout MessageVisitor) {
        self.listed.fields(&visitor)
        visitor.field("imports", &self.imports, .list(.keyText))
        visitor.field("schema", &self.schema, .json())
    }
}

/// A version, with the types that it refers to.
struct ResolvedDataType: APIMessage {
    var version = DataTypeVersion()
    var references: [DataTypeVersion] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        self.version.fields(&visitor)
        visitor.field("references", &self.references, .list(.message))
    }
}

struct DataTypeValidation: APIMessage {
    var isValid = false
    var version: Int64 = 0
    var errors: [DataTypeViolation] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("valid", &self.isValid, .boolean)
        visitor.field("version", &self.version, .integer)
        visitor.field("errors", &self.errors, .list(.message))
    }
}

struct DataTypeViolation: APIMessage {
    static let schemaName = "TypeViolation"

    var pointer = ""
    var rule = ""
    var message = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("pointer", &self.pointer, .text)
        visitor.field("rule", &self.rule, .text)
        visitor.field("message", &self.message, .text)
    }
}
