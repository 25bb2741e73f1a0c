package import Records

/// How an instance was suspended, if with any option. The row goes when the instance is resumed.
package struct SuspensionRecord: Hashable, Sendable {
    package var processInstanceKey = Key(0)
    /// The instance that the operator suspended: this one, or one of its callers. They are resumed together.
    package var requestedKey = Key(0)
    /// How many more signals are kept for it.
    package var signalsLeft: Int32 = 0
}

extension SuspensionRecord: Record {
    package static let requested = Index("suspension_requested", ["requestedKey"])
    package static let table = Table(number: 69, name: "suspension", key: ["processInstanceKey"], indexes: [requested])
    package static let blank = SuspensionRecord()
    package var id: Key { processInstanceKey }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("requestedKey", &requestedKey)
        try visitor.field("signalsLeft", &signalsLeft)
    }
}
