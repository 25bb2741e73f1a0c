public import Records

public struct VariableRecord: Hashable, Sendable {
    public var key: Key
    public var scopeKey: Key
    public var processInstanceKey: Key
    public var name: String
    /// One JSON value, with its sensitive parts masked. Searches, indexes and events know only this one.
    public var shownValue: [UInt8]
    /// The whole value; nil unless parts of it are masked.
    public var hiddenValue: String?

    /// One JSON value, as the engine and workers get it.
    @inlinable public var value: [UInt8] {
        get {
            guard let hiddenValue else { return shownValue }
            return Array(hiddenValue.utf8)
        }
        set { (shownValue, hiddenValue) = (newValue, nil) }
    }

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
        self.shownValue = value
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
        try visitor.text("value", &shownValue)
        try visitor.field("hiddenValue", &hiddenValue, since: 6)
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
            ViewField("hiddenValue", .string, in: [], isAdded: true),
        ],
        filters: [("isTruncated", .unsupported)]
    )
}

extension ViewRow {
    /// The unmasked value of a variable. Only the route that reveals it may give it to a client.
    package var wholeValue: String {
        let hidden = text("hiddenValue", of: .variable)
        return hidden.isEmpty ? text("value", of: .variable) : hidden
    }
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
