package import EventStream
import JSON
import Records
package import StateMachine

/// Runs in the event stream (docs/reference/event-types.md).
extension RunSaved: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) {
        // It is saved again in the same command, with its instance or as failed.
        if row.state == .running, row.instanceKey == nil { return }
        notes.add(owner: EventOwner(tenantID: row.tenantID, resourceID: row.processID))
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        let type = "thalweg.run." + (row.state == .running ? "started" : "\(row.state)")
        sink.instanceKey = row.instanceKey
        sink.add(type, subject: row.key.description) { data in
            data.member("runKey", key: row.key)
            data.member("runId", row.runID)
            data.member("scheduleName", row.scheduleName)
            data.member("processDefinitionId", row.processID)
            data.member("processInstanceKey", key: row.instanceKey)
            data.member("cause", row.cause.word)
            data.optionalMember("reason", row.reason)
            data.member("count", row.count)
        }
    }
}
