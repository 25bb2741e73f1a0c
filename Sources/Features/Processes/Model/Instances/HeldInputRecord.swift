package import Records

/// Input for a suspended instance, which is processed when it is resumed.
package struct HeldInputRecord: Hashable, Sendable {
    package var key = Key(0)
    package var processInstanceKey = Key(0)
    package var steps: [Step] = []
    /// Timers that have become due.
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
    /// An instance's held input, in order of arrival.
    package func heldInput(of instance: Key) throws -> [HeldInputRecord] {
        try rows(HeldInputRecord.self).scan(HeldInputRecord.instance, [.key(instance)])
    }
}
