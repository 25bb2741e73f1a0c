import Basics
package import EventStream
import JSON
package import ProcessEngine
import Records

// Versions of processes and other resources (docs/reference/event-types.md).

extension Transaction {
    /// Every group gets a copy of each version, but only the cluster's group takes the request.
    fileprivate var publishesDeployments: Bool { group == EngineGroups.cluster && featureLevel >= 6 }
}

extension EventSink {
    fileprivate mutating func add(
        _ type: String,
        process key: Key,
        _ note: EventNote,
        members: (inout JSONWriter) -> Void = { _ in }
    ) {
        add(type, subject: key.description, needs: .readDefinition) { data in
            data.member("processDefinitionKey", key: key)
            data.member("processDefinitionId", note.owner.resourceID)
            data.member("processDefinitionVersion", Int64(note.detail) ?? 0)
            members(&data)
        }
    }

    fileprivate mutating func add(
        _ type: String,
        resource key: Key,
        _ note: EventNote,
        members: (inout JSONWriter) -> Void = { _ in }
    ) {
        add(type, subject: key.description, source: "/resources", needs: .readResource) { data in
            data.member("resourceKey", key: key)
            data.member("resourceId", note.owner.resourceID)
            data.optionalMember("kind", note.name.isEmpty ? nil : note.name)
            data.member("version", Int64(note.detail) ?? 0)
            members(&data)
        }
    }
}

extension EventNotes {
    fileprivate mutating func add(process row: DefinitionRecord) {
        add(owner: EventOwner(tenantID: row.tenantID, resourceID: row.processID), detail: String(row.version))
    }

    /// An embedded form is a part of its process.
    fileprivate mutating func add(resource row: FileVersionRecord) {
        guard row.kind != .embeddedForm else { return }
        let owner = EventOwner(tenantID: row.tenantID, resourceID: row.resourceID)
        add(owner: owner, variant: 1, name: row.kind?.rawValue ?? "", detail: String(row.version))
    }
}

extension DefinitionAdded: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) {
        if transaction.publishesDeployments { notes.add(process: row) }
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.process.deployed", process: row.key, note) { data in
            data.member("deploymentKey", key: row.deploymentKey)
            data.member("resourceName", row.resourceName)
            data.optionalMember("versionTag", row.versionTag)
        }
    }
}

extension FileVersionAdded: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) {
        if transaction.publishesDeployments { notes.add(resource: row) }
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.resource.deployed", resource: row.key, note) { data in
            data.member("deploymentKey", key: row.deploymentKey)
            data.member("resourceName", row.name)
            data.optionalMember("versionTag", row.versionTag)
        }
    }
}

extension DefinitionRetired: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        guard transaction.publishesDeployments, let definition = try transaction.state.definition(row.id) else {
            return
        }
        notes.add(process: definition)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.process.retired", process: row.id, note)
    }
}

extension DefinitionDeleted: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        guard transaction.publishesDeployments else { return }
        if let row = try transaction.state.definition(key) { notes.add(process: row) }
        if let row = try transaction.state.rows(FileVersionRecord.self).get(key) { notes.add(resource: row) }
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        if note.variant == 0 {
            sink.add("thalweg.process.deleted", process: key, note)
        } else {
            sink.add("thalweg.resource.deleted", resource: key, note)
        }
    }
}
