import Records
package import StateMachine

/// The events of one log entry, read as CloudEvents. These are numbered from 1 in the order of their notes, so a
/// number depends neither on the reader nor on its release.
package struct NotedBatch {
    private let events: [Event]
    private var kinds = StreamedKinds()

    package init(_ events: [Event]) { self.events = events }

    /// Gives `body` each selected event after the first `skipped`, with its number, until it returns false.
    ///
    /// - Returns: whether the end was reached.
    /// - Throws: `DecodingFailure`.
    @discardableResult
    package mutating func visit(
        _ selection: EventSelection,
        skipping skipped: Int = 0,
        _ body: (CloudEvent, Int) -> Bool
    ) throws -> Bool {
        var (number, goesOn) = (0, true)
        for end in events.indices {
            guard let noted = events[end].as(EventsNoted.self) else { continue }
            let start = try noted.start(before: end)
            try EventNotes.read(noted.notes, count: end - start) { place, note in
                number += 1
                guard number > skipped else { return true }
                let logged = events[start + place]
                var sink = EventSink(note.owner, selection: selection)
                kinds.kind(of: logged)?.publish(logged, note, to: &sink)
                guard var event = sink.event else { return true }
                event.actor = EventActor(name: noted.actor, isClient: noted.isClient)
                goesOn = body(event, number)
                return goesOn
            }
            guard goesOn else { return false }
        }
        return true
    }
}

extension EventsNoted {
    /// The position of its command's first event, given its own.
    func start(before end: Int) throws -> Int {
        guard events >= 0, events <= end else {
            throw DecodingFailure("Expected notes on at most \(end) events, but got notes on \(events)")
        }
        return end - Int(events)
    }
}

extension StreamedEvent {
    static func publish(_ event: Event, _ note: EventNote, to sink: inout EventSink) {
        (event.content as? Self)?.publish(note, to: &sink)
    }
}
