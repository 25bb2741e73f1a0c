import Basics
package import EventStream
import JSON
package import ProcessEngine
import Records

// Regions (docs/reference/event-types.md).

extension RegionChanged: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        let before = try transaction.state.region(row.key)?.state
        // An attempt has ended with its compensation, whether or not another one follows.
        guard row.state != before, row.state == .open || row.state == .committed || before == .compensating
        else { return }
        try notes.add(instance: row.processInstanceKey, in: transaction.state)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        let word = row.state == .open ? "opened" : row.state == .committed ? "committed" : "aborted"
        sink.add("thalweg.region." + word, subject: row.key.description) { data in
            data.member("regionKey", key: row.key)
            data.member("elementId", row.elementID)
            data.member("isolation", row.isolation.rawValue)
            data.optionalMember("abortReason", word == "aborted" ? row.abortReason?.rawValue : nil)
        }
    }
}

extension VariableRemoved: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        guard let row = try transaction.state.rows(VariableRecord.self).get(key) else { return }
        try notes.add(instance: row.processInstanceKey, in: transaction.state, name: row.name, key: row.scopeKey)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.variable.removed", subject: key.description) { data in
            data.member("variableKey", key: key)
            data.member("scopeKey", key: note.key)
            data.member("name", note.name)
        }
    }
}
