import BPMNModel
package import EventStream
import JSON
package import ProcessEngine
import Records

// Instances, their elements, variables and incidents (docs/reference/event-types.md).

extension InstanceCreated: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        try notes.add(row, in: transaction.state)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.instance.created", subject: row.key.description) { data in
            data.member("parentProcessInstanceKey", key: row.parentInstanceKey)
            data.member("parentElementInstanceKey", key: row.parentElementInstanceKey)
            data.member("rootProcessInstanceKey", key: row.rootInstanceKey)
            data.stringsMember("tags", row.tags)
            if let name = row.startedBy.name { data.member("startedBy", name) }
        }
    }
}

extension InstanceEnded: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        let row = try transaction.state.processInstance(key)
        let ending = row.map { EventEnding(startedAt: $0.startedAt) }
        try notes.add(
            instance: key,
            in: transaction.state,
            name: row?.startedBy.name ?? "",
            key: row?.parentInstanceKey,
            ending: ending
        )
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        let type = state == .completed ? "thalweg.instance.completed" : "thalweg.instance.terminated"
        sink.add(type, subject: key.description) { data in
            data.member("parentProcessInstanceKey", key: note.key)
            if !note.name.isEmpty { data.member("startedBy", note.name) }
            data.member("startedAt", time: note.ending?.startedAt)
        }
    }
}

extension InstanceSuspended: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        try notes.add(instance: key, in: transaction.state)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.instance.suspended", subject: key.description)
    }
}

extension InstanceResumed: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        try notes.add(instance: key, in: transaction.state)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.instance.resumed", subject: key.description)
    }
}

extension BusinessIDAssigned: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        guard var row = try transaction.state.processInstance(key) else { return }
        row.businessID = businessID
        try notes.add(row, in: transaction.state)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.instance.updated", subject: key.description)
    }
}

extension InstanceMigrated: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        guard var row = try transaction.state.processInstance(key) else { return }
        let previous = row.definitionKey
        row.definitionKey = definitionKey
        try notes.add(row, in: transaction.state, key: previous)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.instance.migrated", subject: key.description) {
            $0.member("previousProcessDefinitionKey", key: note.key)
        }
    }
}

extension InstanceDeleted: StreamedEvent {
    /// The instance has usually left the state. As in the audit log, the tenant is known if the caller has just one.
    package func note(in notes: inout EventNotes, _ transaction: Transaction) {
        let tenants = transaction.access.flatMap { $0.isAdministrator ? nil : $0.tenants } ?? []
        notes.add(owner: EventOwner(tenantID: tenants.count == 1 ? tenants.first : nil))
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.instanceKey = row.processInstanceKey
        sink.add("thalweg.instance.deleted", subject: row.processInstanceKey.description) {
            $0.member("processInstanceKey", key: row.processInstanceKey)
        }
    }
}

extension ChangeRecorded: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        if let author = row.author { notes.actor = EventActor(name: author, isClient: true) }
        try notes.add(instance: row.processInstanceKey, in: transaction.state)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.instance.changed", subject: row.processInstanceKey.description) { data in
            data.member("changeKey", key: row.key)
            data.member("kind", row.kind)
            data.member("reason", row.reason)
            data.member("summary", row.summary)
            data.member("batchOperationKey", key: row.batchOperationKey)
        }
    }
}

/// Publishes nothing itself, but names the actor of the other events of its command.
extension BatchItemEnded: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        guard notes.actor == nil else { return }
        // Only group 1 knows who started the operation.
        let user = try transaction.state.batchOperation(operationKey)?.actorID
        notes.actor = EventActor(name: user ?? "batch:\(operationKey)", isClient: user != nil)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {}
}

// MARK: Elements

extension EventNotes {
    /// Notes an element's id and type. The process itself has the events of its instance instead.
    fileprivate mutating func add(element key: Key, in state: any GroupState, isEnding: Bool = true) throws {
        guard let row = try state.elementInstance(key), row.kind != .process else { return }
        try add(
            instance: row.processInstanceKey,
            in: state,
            name: row.elementID,
            detail: row.kind.rawValue,
            key: isEnding ? row.scopeKey : nil,
            ending: isEnding ? EventEnding(startedAt: row.startedAt, label: row.name ?? "") : nil
        )
    }
}

extension EventSink {
    fileprivate mutating func add(
        _ type: String,
        element key: Key,
        id: String,
        kind: String,
        members: (inout JSONWriter) -> Void = { _ in }
    ) {
        add(type, subject: key.description) { data in
            data.member("elementInstanceKey", key: key)
            data.member("elementId", id)
            data.member("elementType", kind)
            members(&data)
        }
    }

    fileprivate mutating func add(_ type: String, endedElement key: Key, _ note: EventNote) {
        add(type, element: key, id: note.name, kind: note.detail) { data in
            data.optionalMember("elementName", note.ending?.label.isEmpty == false ? note.ending?.label : nil)
            data.member("scopeKey", key: note.key)
            data.member("startedAt", time: note.ending?.startedAt)
        }
    }
}

extension ElementEntered: StreamedEvent {
    /// An element that does not wait begins and ends with one log event.
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        guard record.kind != .process else { return }
        try notes.add(instance: record.processInstanceKey, in: transaction.state)
        if record.state.isFinal {
            try notes.add(instance: record.processInstanceKey, in: transaction.state, variant: 1)
        }
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        let end = record.state == .completed ? "thalweg.element.completed" : "thalweg.element.terminated"
        let type = note.variant == 0 ? "thalweg.element.activated" : end
        sink.add(type, element: record.key, id: record.elementID, kind: record.kind.rawValue) { data in
            data.optionalMember("elementName", record.name)
            data.member("scopeKey", key: record.scopeKey)
            if note.variant != 0 { data.member("startedAt", time: record.startedAt) }
        }
    }
}

extension ElementCompleted: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        try notes.add(element: key, in: transaction.state)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.element.completed", endedElement: key, note)
    }
}

extension ElementTerminated: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        try notes.add(element: key, in: transaction.state)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.element.terminated", endedElement: key, note)
    }
}

extension ElementMigrated: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        try notes.add(element: key, in: transaction.state, isEnding: false)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.element.migrated", element: key, id: elementID, kind: note.detail) {
            $0.member("previousElementId", note.name)
        }
    }
}

// MARK: Variables

extension EventNotes {
    /// Variant 1 is a variable that a mapping has made. Its detail has the names of the origins, one on each line.
    fileprivate mutating func add(variable row: VariableRecord, isNamed: Bool, _ transaction: Transaction) throws {
        let origins = try transaction.origins(
            ofVariable: row.name,
            scope: row.scopeKey,
            instance: row.processInstanceKey
        )
        try add(
            instance: row.processInstanceKey,
            in: transaction.state,
            variant: origins == nil ? 0 : 1,
            name: isNamed ? row.name : "",
            detail: origins?.joined(separator: "\n") ?? "",
            key: isNamed ? row.scopeKey : nil
        )
    }
}

extension EventSink {
    fileprivate mutating func add(
        _ type: String,
        variable key: Key,
        name: String,
        scope: Key?,
        value: [UInt8],
        _ note: EventNote
    ) {
        add(type, subject: key.description) { data in
            data.member("variableKey", key: key)
            data.member("scopeKey", key: scope)
            data.member("name", name)
            data.member("value", json: value)
            if note.variant == 1 {
                data.stringsMember("mappedFrom", note.detail.split(separator: "\n").map(String.init))
            }
        }
    }
}

extension VariableCreated: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        try notes.add(variable: row, isNamed: false, transaction)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add(
            "thalweg.variable.created",
            variable: row.key,
            name: row.name,
            scope: row.scopeKey,
            value: row.shownValue,
            note
        )
    }
}

extension VariableUpdated: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        guard let row = try transaction.state.rows(VariableRecord.self).get(key) else { return }
        try notes.add(variable: row, isNamed: true, transaction)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.variable.updated", variable: key, name: note.name, scope: note.key, value: value, note)
    }
}

// MARK: Incidents

extension IncidentCreated: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        try notes.add(instance: row.processInstanceKey, in: transaction.state)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.incident.created", subject: row.key.description) { data in
            data.member("incidentKey", key: row.key)
            data.member("elementInstanceKey", key: row.elementInstanceKey)
            data.member("elementId", row.elementID)
            data.member("jobKey", key: row.jobKey)
            data.member("errorType", row.type.rawValue)
            data.member("errorMessage", row.message)
        }
    }
}

extension IncidentResolved: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        let state = transaction.state
        guard let row = try state.incident(key) else { return }
        let (instance, type) = (row.processInstanceKey, row.type.rawValue)
        try notes.add(instance: instance, in: state, name: row.elementID, detail: type, key: row.jobKey)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.incident.resolved", subject: key.description) { data in
            data.member("incidentKey", key: key)
            data.member("elementInstanceKey", key: elementInstance)
            data.member("elementId", note.name)
            data.member("jobKey", key: note.key)
            data.member("errorType", note.detail)
        }
    }
}
