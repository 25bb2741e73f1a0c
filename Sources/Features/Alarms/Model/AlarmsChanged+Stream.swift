package import EventStream
import JSON
package import StateMachine

/// Each new line of the alarms' history is an event of the stream (docs/reference/event-types.md).
extension AlarmsChanged: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) {
        // Nodes report what they see by requests of their own.
        if transaction.subject == nil, history.allSatisfy({ ["raised", "escalated", "cleared"].contains($0.event) }) {
            notes.actor = .system
        }
        for line in history { notes.add(owner: EventOwner(tenantID: defaultTenantID), key: line.key) }
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        guard let line = history.first(where: { $0.key == note.key }) else { return }
        let finding = alarms.first { $0.name == line.subject }?.finding
        sink.add("thalweg.alarm." + line.event, subject: line.subject, source: "/alarms", needs: .readSystem) { data in
            data.member("id", line.subject)
            data.optionalMember("severity", finding.map { "\($0.severity)" })
            data.member("text", line.text)
        }
    }
}
