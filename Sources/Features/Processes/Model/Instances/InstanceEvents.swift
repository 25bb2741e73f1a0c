package import Basics
package import Records

extension EngineEvents {
    static let instances: [any EventKind.Type] = [InstanceCreated.self, InstanceEnded.self, BusinessIDAssigned.self]

    static let runtimeInstructions: [any EventKind.Type] = [InstructionsGiven.self, InstructionsRemoved.self]

    static let variables: [any EventKind.Type] = [
        VariableCreated.self, VariableUpdated.self, SensitivePlacesLearned.self, DataSubjectNoted.self,
    ]

    static let incidents: [any EventKind.Type] = [IncidentCreated.self, IncidentResolved.self]
}

package struct InstanceCreated: InsertsRow {
    package static let number: UInt64 = 10
    package var row: ProcessInstanceRecord
    package init(_ row: ProcessInstanceRecord) { self.row = row }

    package var counter: EventCounter? { .instancesCreated }
}

package struct InstanceEnded: EventKind, FieldCoded {
    package static let number: UInt64 = 11
    package static let blank = Self()

    package var key = Key(0)
    package var state = InstanceState.completed
    package var time: GroupTime = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processInstanceKey", &key)
        try visitor.field("state", &state)
        try visitor.field("time", &time)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(ProcessInstanceRecord.self).update(key) { instance in
            instance.state = self.state
            instance.endedAt = time
        }
    }

    package var counter: EventCounter? { state == .completed ? .instancesCompleted : .instancesTerminated }
}

package struct BusinessIDAssigned: EventKind, FieldCoded {
    package static let number: UInt64 = 549
    package static let blank = Self()

    package var key = Key(0)
    package var businessID = ""

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processInstanceKey", &key)
        try visitor.field("businessId", &businessID)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(ProcessInstanceRecord.self).update(key) { $0.businessID = businessID }
    }
}

package struct InstructionsGiven: InsertsRow {
    package static let number: UInt64 = 543
    package var row: RuntimeInstructionRecord
    package init(_ row: RuntimeInstructionRecord) { self.row = row }
}

package struct InstructionsRemoved: RemovesRow {
    package typealias Row = RuntimeInstructionRecord
    package static let number: UInt64 = 544
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

package struct VariableCreated: InsertsRow {
    package static let number: UInt64 = 30
    package var row: VariableRecord
    package init(_ row: VariableRecord) { self.row = row }

    package var contentBytes: Int { row.name.utf8.count + row.shownValue.count + (row.hiddenValue?.utf8.count ?? 0) }
}

package struct VariableUpdated: EventKind, FieldCoded {
    package static let number: UInt64 = 31
    package static let blank = Self()

    package var key = Key(0)
    /// As it is shown, with its sensitive parts masked.
    package var value: [UInt8] = []
    package var hiddenValue: String?

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("variableKey", &key)
        try visitor.text("value", &value)
        try visitor.field("hiddenValue", &hiddenValue, since: 6)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(VariableRecord.self).update(key) { ($0.shownValue, $0.hiddenValue) = (value, hiddenValue) }
    }

    package var contentBytes: Int { value.count + (hiddenValue?.utf8.count ?? 0) }
}

package struct IncidentCreated: InsertsRow {
    package static let number: UInt64 = 40
    package var row: IncidentRecord
    package init(_ row: IncidentRecord) { self.row = row }

    package func apply(to state: any GroupState) throws {
        try state.insert(row)
        try state.rows(ElementInstanceRecord.self).update(row.elementInstanceKey) { $0.incidentKey = row.key }
    }

    package var counter: EventCounter? { .incidentsCreated }
}

package struct IncidentResolved: EventKind, FieldCoded {
    package static let number: UInt64 = 41
    package static let blank = Self()

    package var key = Key(0)
    package var elementInstance = Key(0)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("incidentKey", &key)
        try visitor.field("elementInstanceKey", &elementInstance)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(IncidentRecord.self).update(key) { $0.isResolved = true }
        try state.rows(ElementInstanceRecord.self).update(elementInstance) { $0.incidentKey = nil }
    }

    package var counter: EventCounter? { .incidentsResolved }
}
