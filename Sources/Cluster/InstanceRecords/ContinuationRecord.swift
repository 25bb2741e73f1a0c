package import Records

/// The rest of a chain of steps that was too long for one command.
package struct ContinuationRecord: Hashable, Sendable {
    package var key: Key
    /// All its steps belong to this instance and those it called; 0 if what they are about is gone.
    package var rootInstanceKey: Key
    package var steps: [Step]
    /// The root whose budget pays; 0 for nobody's.
    package var payerKey: Key

    package init(key: Key = Key(0), rootInstanceKey: Key = Key(0), steps: [Step] = [], payerKey: Key = Key(0)) {
        self.key = key
        self.rootInstanceKey = rootInstanceKey
        self.steps = steps
        self.payerKey = payerKey
    }
}

extension ContinuationRecord: Record {
    package static let table = Table(number: 14, name: "continuation", key: ["continuationKey"])
    package static let blank = ContinuationRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("continuationKey", &key)
        try visitor.field("rootInstanceKey", &rootInstanceKey)
        try visitor.packed("steps", &steps)
        try visitor.field("payerKey", &payerKey)
    }
}

extension RecordStore {
    package func continuation(_ key: Key) throws -> ContinuationRecord? {
        try rows(ContinuationRecord.self).get(key)
    }
}
