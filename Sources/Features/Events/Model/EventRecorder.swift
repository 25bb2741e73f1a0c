import Basics
import Records
import StateMachine

/// Writes the notes of each command that a leader executes.
final class EventRecorder: EventObserver {
    private var kinds = StreamedKinds()
    private var notes = EventNotes()

    func begin() { notes = EventNotes() }

    func willApply(_ event: Event, in transaction: Transaction) throws {
        guard let kind = kinds.kind(of: event) else { return }
        notes.place = transaction.events.count
        try kind.note(event.content, in: &notes, transaction)
    }

    func finish(_ transaction: Transaction) throws {
        guard !notes.bytes.isEmpty else { return }
        let actor = notes.actor ?? EventActor(name: transaction.subject, isClient: transaction.request != nil)
        let events = transaction.events
        let noted = EventsNoted(
            events: Int64(events.count),
            actor: actor.name,
            isClient: actor.isClient,
            notes: notes.bytes
        )
        guard transaction.group == .cluster else { return try transaction.emit(noted) }
        var published: [CloudEvent] = []
        var batch = NotedBatch(events + [Event(noted)])
        try batch.visit(EventSelection()) { event, _ in
            published.append(event)
            return true
        }
        let rows = transaction.state.rows(ClusterEventRecord.self)
        let last = try rows.scan(isReversed: true, limit: 1).first?.id.rawValue ?? 0
        let added = zip((last + 1)..., published).map { sequence, event in
            var writer = ByteWriter()
            event.write(to: &writer)
            return ClusterEventRecord(id: Key(sequence), time: transaction.now, content: writer.bytes)
        }
        if transaction.featureLevel >= ClusterEventsKept.since, let together = ClusterEventsKept(added) {
            return try transaction.emit(together)
        }
        for row in added { try transaction.emit(ClusterEventKept(row)) }
    }
}

/// Remembers which kinds of events are streamed, because a cast to a protocol is slow.
struct StreamedKinds {
    /// By number; the outer nil is for a kind that has not been met.
    private var known: [(any StreamedEvent.Type)??] = []

    mutating func kind(of event: Event) -> (any StreamedEvent.Type)? {
        let number = Int(event.number)
        if number >= known.count { known += repeatElement(.none, count: number + 1 - known.count) }
        if let kind = known[number] { return kind }
        let kind = type(of: event.content) as? any StreamedEvent.Type
        known[number] = .some(kind)
        return kind
    }
}

extension StreamedEvent {
    /// - Parameter event: of this very type. A checked cast would cost half as much as writing the note.
    fileprivate static func note(_ event: some EventKind, in notes: inout EventNotes, _ transaction: Transaction) throws
    {
        precondition(type(of: event) == Self.self)
        try unsafeBitCast(event, to: Self.self).note(in: &notes, transaction)
    }
}
