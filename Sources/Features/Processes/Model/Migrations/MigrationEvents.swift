import BPMNModel
package import Basics
package import Records

extension EngineEvents {
    static let migrations: [any EventKind.Type] = [
        InstanceMigrated.self, ElementMigrated.self, FlowsMigrated.self, CompensationMigrated.self,
        CompletedTaskMigrated.self,
    ]
}

/// An instance was migrated to another definition.
package struct InstanceMigrated: EventKind, FieldCoded {
    package static let number: UInt64 = 360
    package static let blank = Self()

    package var key = Key(0)
    package var definitionKey = Key(0)
    package var time: GroupTime = 0
    /// Set if the instance counts for several processes from now on.
    package var recipient: String?
    /// Set if it gets the latest data types.
    package var typesKey: Key?

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processInstanceKey", &key)
        try visitor.field("processDefinitionKey", &definitionKey)
        try visitor.field("time", &time)
        try visitor.field("recipient", &recipient, since: 5)
        try visitor.field("typesKey", &typesKey, since: 6)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(ProcessInstanceRecord.self).update(key) { instance in
            instance.definitionKey = definitionKey
            instance.migratedAt = time
            if let recipient { instance.jointRecipient = recipient }
            if let typesKey { instance.typesKey = typesKey }
        }
    }
}

/// An element instance belongs to another element now, with its job or user task and its incident.
package struct ElementMigrated: EventKind, FieldCoded {
    package static let number: UInt64 = 361
    package static let blank = Self()

    package var key = Key(0)
    package var elementID = ""
    package var name: String?
    /// Set if its user task gets the form for newer data types.
    package var formKey: Key?

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("elementInstanceKey", &key)
        try visitor.field("elementId", &elementID)
        try visitor.field("elementName", &name)
        try visitor.field("formKey", &formKey, since: 6)
    }

    package func apply(to state: any GroupState) throws {
        let elements = state.rows(ElementInstanceRecord.self)
        guard let element = try elements.get(key) else { return }
        try elements.update(key) { element in
            element.elementID = elementID
            element.name = name
        }
        if let incident = element.incidentKey {
            try state.rows(IncidentRecord.self).update(incident) { $0.elementID = elementID }
        }
        guard let work = element.waitsFor else { return }
        // A job-based user task has both rows.
        try state.rows(JobRecord.self).update(work) { $0.elementID = elementID }
        guard element.kind == .userTask else { return }
        try state.rows(UserTaskRecord.self).update(work) { task in
            task.elementID = elementID
            task.name = name
            if let formKey { task.formKey = formKey }
        }
        guard let listener = try state.userTaskChange(of: key)?.jobKey else { return }
        try state.rows(JobRecord.self).update(listener) { $0.elementID = elementID }
    }
}

/// A completed user task counts under another id now.
struct CompletedTaskMigrated: EventKind, FieldCoded {
    static let number: UInt64 = 879
    static let since: FeatureLevel = 6
    static let blank = Self()

    var key = Key(0)
    var elementID = ""

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("userTaskKey", &key)
        try visitor.field("elementId", &elementID)
    }

    func apply(to state: any GroupState) throws {
        try state.rows(UserTaskRecord.self).update(key) { $0.elementID = elementID }
    }
}

/// A compensable activity was mapped to another element.
package struct CompensationMigrated: ReplacesRow {
    package static let number: UInt64 = 368
    package var row: CompensationRecord
    package init(_ row: CompensationRecord) { self.row = row }
}

/// A token at a join, before and after a migration. All values are positions in a definition's layout.
package struct MigratedFlow: Hashable, Sendable {
    package var gateway: Int32 = 0
    package var flow: Int32 = 0
    package var newGateway: Int32 = 0
    package var newFlow: Int32 = 0
}

extension MigratedFlow: FieldCoded {
    package static let blank = Self()

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("gateway", &gateway)
        try visitor.field("flow", &flow)
        try visitor.field("newGateway", &newGateway)
        try visitor.field("newFlow", &newFlow)
    }
}

/// The tokens at the joins of a scope were mapped to other joins.
package struct FlowsMigrated: EventKind, FieldCoded {
    package static let number: UInt64 = 362
    package static let blank = Self()

    package var scope = Key(0)
    package var flows: [MigratedFlow] = []

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("scopeKey", &scope)
        try visitor.packed("flows", &flows)
    }

    /// Removes all rows before reinserting any, because two may swap places.
    package func apply(to state: any GroupState) throws {
        let rows = state.rows(TakenFlowRecord.self)
        var moved: [TakenFlowRecord] = []
        for flow in flows {
            let id = TakenFlowRecord.ID(scopeKey: scope, gateway: flow.gateway, flow: flow.flow)
            guard var row = try rows.get(id) else { continue }
            try rows.remove(id)
            row.gateway = flow.newGateway
            row.flow = flow.newFlow
            moved.append(row)
        }
        for row in moved { try rows.insert(row) }
    }
}
