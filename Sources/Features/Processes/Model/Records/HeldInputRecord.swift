package import Records

/// What came for a suspended instance: it goes on with it when it is resumed.
package struct HeldInputRecord: Hashable, Sendable {
    package var key = Key(0)
    package var processInstanceKey = Key(0)
    package var steps: [Step] = []
    /// Timers whose time has come.
    package var timers: [TimerRecord] = []
}

extension HeldInputRecord: Record {
    package static let instance = Index("held_input_instance", ["processInstanceKey"])
    package static let table = Table(number: 40, name: "held_input", key: ["heldInputKey"], indexes: [instance])
    package static let blank = HeldInputRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("heldInputKey", &key)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.packed("steps", &steps)
        try visitor.packed("timers", &timers)
    }
}

extension RecordStore {
    /// What is held for an instance, in the order in which it came.
    package func heldInput(of instance: Key) throws -> [HeldInputRecord] {
        try rows(HeldInputRecord.self).scan(HeldInputRecord.instance, [.key(instance)])
    }
}
