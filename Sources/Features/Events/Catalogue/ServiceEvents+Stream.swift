import Basics
package import EventStream
import JSON
package import ProcessEngine
import Records

// Bindings of service nodes (docs/reference/event-types.md).

extension ServiceBindingAdded: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        try notes.add(instance: row.processInstanceKey, in: transaction.state)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.service." + row.state.rawValue.lowercased(), subject: row.key.description) { data in
            data.member("bindingKey", key: row.key)
            data.member("elementInstanceKey", key: row.elementInstanceKey)
            data.member("elementId", row.elementID)
            data.member("service", row.service)
            data.optionalMember("provider", row.provider)
            data.member("reason", row.reason)
        }
    }
}

extension ServiceBindingChanged: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        guard let row = try transaction.state.rows(ServiceBindingRecord.self).get(key) else { return }
        try notes.add(
            instance: row.processInstanceKey,
            in: transaction.state,
            variant: row.state == state ? 1 : 0,
            name: row.provider ?? "",
            detail: row.elementID,
            key: row.elementInstanceKey
        )
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        let word = note.variant == 1 ? "noted" : state.rawValue.lowercased()
        sink.add("thalweg.service." + word, subject: key.description) { data in
            data.member("bindingKey", key: key)
            data.member("elementInstanceKey", key: note.key)
            data.member("elementId", note.detail)
            data.optionalMember("provider", note.name.isEmpty ? nil : note.name)
            data.optionalMember("note", self.note)
        }
    }
}
