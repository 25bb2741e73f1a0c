package import Records

/// Engine options for all processes. There is no row until an operator sets one.
package struct EngineOptionsRecord: Hashable, Sendable {
    /// Of the only row.
    package static let key = Key(1)

    private var key = Self.key
    /// Whether two running root instances of one process are refused the same business id.
    package var hasUniqueBusinessIDs = false

    package init(hasUniqueBusinessIDs: Bool = false) { self.hasUniqueBusinessIDs = hasUniqueBusinessIDs }
}

extension EngineOptionsRecord: Record {
    package static let table = Table(number: 72, name: "engine_options", key: ["optionsKey"])
    package static let blank = EngineOptionsRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("optionsKey", &key)
        try visitor.field("uniqueBusinessIds", &hasUniqueBusinessIDs)
    }
}

extension View {
    package static let engineOptions = View(
        "engineOptions",
        "set of options",
        of: EngineOptionsRecord.table,
        [ViewField("optionsKey", .key, in: []), ViewField("uniqueBusinessIds", .boolean, in: .item)],
        isAllInFirstGroup: true
    )
}

extension RecordStore {
    func engineOptions() throws -> EngineOptionsRecord {
        try rows(EngineOptionsRecord.self).get(EngineOptionsRecord.key) ?? EngineOptionsRecord()
    }
}
