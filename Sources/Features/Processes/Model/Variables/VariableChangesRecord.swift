package import Records

/// Variable changes that affect more conditions than one step evaluates.
package struct VariableChangesRecord: Hashable, Sendable {
    package var key = Key(0)
    package var processInstanceKey = Key(0)
    package var changes: [VariableChange] = []
    /// The last subscription that was evaluated.
    package var reached = Key(0)
}

/// A variable that was written.
package struct VariableChange: Hashable, Sendable {
    package var name = ""
    package var scopeKey = Key(0)
    /// Whether it already existed.
    package var isUpdate = false
}

extension VariableChange: FieldCoded {
    package static let blank = Self()

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("name", &name)
        try visitor.field("scopeKey", &scopeKey)
        try visitor.field("isUpdate", &isUpdate)
    }
}

extension VariableChangesRecord: Record {
    package static let instance = Index("variable_changes_instance", ["processInstanceKey"])
    package static let table = Table(
        number: 42,
        name: "variable_changes",
        key: ["variableChangesKey"],
        owner: .elementInstance(column: "processInstanceKey"),
        indexes: [instance]
    )
    package static let blank = VariableChangesRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("variableChangesKey", &key)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.packed("changes", &changes)
        try visitor.field("reachedKey", &reached)
    }
}
