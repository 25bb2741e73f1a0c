public import Records

public struct VariableRecord: Hashable, Sendable {
    public var key: Key
    public var scopeKey: Key
    public var processInstanceKey: Key
    public var name: String
    /// One JSON value.
    public var value: [UInt8]

    @inlinable public init(
        key: Key = Key(0),
        scopeKey: Key = Key(0),
        processInstanceKey: Key = Key(0),
        name: String = "",
        value: [UInt8] = []
    ) {
        self.key = key
        self.scopeKey = scopeKey
        self.processInstanceKey = processInstanceKey
        self.name = name
        self.value = value
    }
}

extension VariableRecord: Record {
    /// Keeps the variables of an instance adjacent.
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
