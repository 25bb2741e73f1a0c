package import Records

/// A value that expressions read as `camunda.vars.…`: of the whole cluster, or of one tenant (identity.md, section 7).
package struct ClusterVariableRecord: Hashable, Sendable {
    package var key = Key(0)
    package var name = ""
    /// Nil for a variable that all tenants see.
    package var tenantID: String?
    /// One JSON value.
    package var value: [UInt8] = []
    /// A JSON object that means nothing to the engine.
    package var metadata: [UInt8] = []

    package init(name: String = "", tenantID: String? = nil, value: [UInt8] = [], metadata: [UInt8] = []) {
        self.name = name
        self.tenantID = tenantID
        self.value = value
        self.metadata = metadata
    }

    var byteCount: Int { name.utf8.count + value.count + metadata.count }

    /// Whether both have the same name in the same scope.
    func isSameVariable(as other: Self) -> Bool { name.hasSameBytes(as: other.name) && tenantID == other.tenantID }
}

extension ClusterVariableRecord: Record {
    package static let table = Table(number: 70, name: "cluster_variable", key: ["variableKey"])
    package static let blank = ClusterVariableRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("variableKey", &key)
        try visitor.field("name", &name)
        try visitor.field("tenantId", &tenantID)
        try visitor.text("value", &value)
        try visitor.text("metadata", &metadata)
    }
}

extension View {
    package static let clusterVariable = View(
        "clusterVariable",
        "cluster variable",
        of: ClusterVariableRecord.table,
        [
            ViewField("variableKey", .key, in: []),
            ViewField("name", .string),
            ViewField("value", .serializedJSON),
            ViewField("scope", .enumeration(["GLOBAL", "TENANT"]), from: .computed),
            ViewField("tenantId", .string, isNullable: true),
            ViewField("metadata", .json, in: .item),
        ],
        filters: [
            ("kind", .constant("JSON", words: ["JSON", "SECRET_REFERENCE"])), ("metadata", .unsupported),
            ("isTruncated", .unsupported),
        ],
        items: [("kind", .text("JSON"))],
        isAllInFirstGroup: true
    )
}

extension RecordStore {
    /// All of them, oldest first. `EngineLimits` bounds their number and size.
    package func clusterVariables() throws -> [ClusterVariableRecord] {
        try rows(ClusterVariableRecord.self).scan(limit: .max)
    }
}
