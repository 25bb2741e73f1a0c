public import Records

public struct VariableRecord: Hashable, Sendable {
    public var key = Key(0)
    public var scopeKey = Key(0)
    public var processInstanceKey = Key(0)
    public var name = ""
    /// One JSON value.
    public var value: [UInt8] = []
}

extension VariableRecord: Record {
    /// The variables of an instance stand side by side.
    public static let name = Index(
        "variable_name",
        ["processInstanceKey", "scopeKey", "name"],
        isUnique: true,
        servesSearches: true,
        olderParts: 2
    )

    public static let table = Table(
        number: 7,
        name: "variable",
        key: ["variableKey"],
        owner: .processInstance(column: "processInstanceKey"),
        indexes: [name]
    )
    public static let blank = VariableRecord()
    public var id: Key { key }

    @inlinable public mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("variableKey", &key)
        try visitor.field("scopeKey", &scopeKey)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("name", &name)
        try visitor.text("value", &value)
    }
}

extension View {
    package static let variable = View(
        "variable",
        "variable",
        of: VariableRecord.table,
        [
            ViewField("variableKey", .key),
            ViewField("name", .string),
            ViewField("value", .serializedJSON),
            ViewField("scopeKey", .key),
            ViewField("processInstanceKey", .key),
            ViewField("rootProcessInstanceKey", .key, from: .instance(), in: .item),
            ViewField("tenantId", .string, from: .instance()),
        ],
        filters: [("isTruncated", .unsupported)]
    )
}

extension RecordStore {
    package func variable(_ name: String, scope: Key, processInstance: Key) throws -> VariableRecord? {
        try rows(VariableRecord.self).scan(
            VariableRecord.name,
            [.key(processInstance), .key(scope), .text(name)],
            limit: 1
        ).first
    }

    /// Variables directly in a scope, by name: in the order of the names' UTF-8 bytes.
    package func variables(scope: Key, processInstance: Key) throws -> [VariableRecord] {
        try rows(VariableRecord.self).scan(VariableRecord.name, [.key(processInstance), .key(scope)])
    }
}
