import Basics
import EventStream
import HTTPAPI
import OutboundHTTP
import StateMachine
import Subscriptions

/// The dead letters of a subscription that clients pull: the events on which its filter has failed.
extension Call {
    /// The page without these events, once their dead letters are committed.
    func settingAsideFailures(of page: SubscriptionFeed.Page, _ row: EventSubscriptionRecord) async throws
        -> SubscriptionFeed.Page
    {
        guard !page.filterFailures.isEmpty else { return page }
        var rest = page
        rest.events = []
        for event in page.events {
            if let failure = page.filterFailures[event] {
                try await note(try deliveryContext().letter(for: event, of: row, failure: failure))
            } else {
                rest.events.append(event)
            }
        }
        return rest
    }

    /// The first dead letter that waits for its replay. One that cannot be handed out goes back to the list.
    func replayedLetter(of row: EventSubscriptionRecord) async throws -> (key: Key, event: CloudEvent)? {
        for var letter in try await queuedLetters(of: row) {
            do {
                return (letter.key, try await deliveryContext().event(of: letter, in: row.address, as: access))
            } catch {
                letter.failure = (error as? DeliveryFailure)?.reason ?? "\(error)"
                try await note(NoteDeadLetter(row.address, letter, isDelivered: false))
            }
        }
        return nil
    }

    func acknowledge(letter key: Key, of row: EventSubscriptionRecord) async throws {
        guard let letter = try await queuedLetters(of: row).first(where: { $0.key == key }) else { return }
        try await note(NoteDeadLetter(row.address, letter, isDelivered: true))
    }

    private func queuedLetters(of row: EventSubscriptionRecord) async throws -> [DeadLetterRecord] {
        guard row.deadLetters > 0 else { return [] }
        return try await subscriptions(ReadSubscription(row.address, .deadLetters)).letters.filter(\.isQueued)
    }

    private func note(_ command: any SubscriptionCommand) async throws {
        guard try await submitAsNode(command).as(SubscriptionAnswer.self) != nil else {
            throw Self.unexpectedAnswer(type(of: command).name)
        }
    }
}
