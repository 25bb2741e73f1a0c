import Basics
import EventStream
import EventsFeature
import Gateway
import Node
import OutboundHTTP
import Records
import StateMachine
import Subscriptions

extension DeliveryContext {
    /// The command that makes an event a dead letter.
    func letter(
        for event: CloudEvent,
        of row: EventSubscriptionRecord,
        failure: String,
        attempts: Int64 = 0
    ) -> any SubscriptionCommand {
        var position = EventCursor()
        position[event.group] = event.position.previous
        var letter = DeadLetterRecord.blank
        (letter.subscriptionKey, letter.position) = (row.key, position.text)
        (letter.group, letter.eventTime) = (event.group, event.time)
        (letter.eventID, letter.source) = (event.id, event.source)
        (letter.type, letter.subject) = (event.type, event.subject)
        (letter.failure, letter.attempts) = (failure, attempts)
        let note = NoteDeadLetter(row.address, letter, isDelivered: false)
        guard hasLevel6, event.byteCount <= TriggeringEvent.byteLimit else { return note }
        return KeepDeadLetter(note, of: event)
    }

    /// The event of a dead letter.
    ///
    /// - Throws: if it is unavailable, or the reader may not have it.
    func event(of letter: DeadLetterRecord, in address: SubscriptionAddress, as access: Access?) async throws
        -> CloudEvent
    {
        let found = try await letter.hasCopy == true ? copy(of: letter, in: address) : search(letter, in: address)
        guard let found else { throw DeliveryFailure("the event is unavailable now") }
        guard found.isReadable(by: access) else { throw DeliveryFailure("the owner may no longer read the event") }
        return found
    }

    private func copy(of letter: DeadLetterRecord, in address: SubscriptionAddress) async throws -> CloudEvent? {
        let command = Command(ReadDeadLetterCopy(address, letter: letter.key))
        let outcome = await node.commands.submit(command, options: RequestOptions())
        guard case .answered(let answer) = outcome else { return nil }
        return try answer.as(DeadLetterCopy.self)?.event()
    }

    private func search(_ letter: DeadLetterRecord, in address: SubscriptionAddress) async throws -> CloudEvent? {
        guard let reader = services[EventReader.self] else { return nil }
        var cursor = try await reader.latest()
        cursor[letter.group] = EventCursor(letter.position)?[letter.group] ?? EventPosition()
        while !Task.isCancelled {
            let batch = try await reader.read(after: cursor, EventSelection(types: [letter.type]), limit: 100)
            if let found = batch.events.first(where: { event in
                event.id == letter.eventID && event.source == letter.source && event.concerns(address.tenantID)
            }) {
                return found
            }
            guard batch.cursor != cursor, !batch.isAtEnd, batch.cursor[letter.group].time <= letter.eventTime else {
                break
            }
            cursor = batch.cursor
        }
        return nil
    }
}
