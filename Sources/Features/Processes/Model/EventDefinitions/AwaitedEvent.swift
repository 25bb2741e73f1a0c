import BPMNModel
import Records

/// A kind of event that can be waited for. Each subscription is a row.
protocol AwaitedEvent: EventBehavior {
    associatedtype Subscription: EventSubscription

    /// Closes a definition's start subscriptions.
    ///
    /// - Returns: by name, the keys that a later version may reuse.
    static func closeStarts(of definition: Key, in execution: Execution) throws -> [TextID: Key]
}

/// The row of an element instance's subscription to an event.
protocol EventSubscription: Record where ID == Key {
    associatedtype Opened: InsertsRow where Opened.Row == Self

    /// The rows of one element instance.
    static var element: Index { get }

    /// The event to trigger.
    var elementID: String { get }
    /// The event that closes it.
    var closed: any EventKind { get }

    /// Moves the subscription to an event of another definition, keeping its trigger.
    mutating func move(to event: Element, of host: ActiveElement)

    /// Notifies other groups, if needed, that it has ended or moved.
    func hasEnded(in execution: Execution) throws
    func hasMoved(in execution: Execution) throws
}

extension EventSubscription {
    func hasEnded(in execution: Execution) throws {}
    func hasMoved(in execution: Execution) throws {}
}

extension AwaitedEvent {
    private static func subscriptions(of host: Key, in execution: Execution) throws -> [Subscription] {
        try execution.state.rows(Subscription.self).scan(Subscription.element, [.key(host)])
    }

    /// Closes an element instance's subscriptions to the selected events.
    static func close(_ host: Key, _ isMeant: (_ elementID: String) -> Bool, in execution: Execution) throws {
        for subscription in try subscriptions(of: host, in: execution) where isMeant(subscription.elementID) {
            try execution.emit(subscription.closed)
            try subscription.hasEnded(in: execution)
        }
    }

    /// Moves an element instance's subscriptions to the events of its new model, and closes those without a
    /// counterpart.
    ///
    /// - Parameter event: maps an event's id to its counterpart.
    static func migrate(_ host: ActiveElement, in execution: Execution, to event: (String) -> Element?) throws {
        for var subscription in try subscriptions(of: host.key, in: execution) {
            try execution.emit(subscription.closed)
            guard let element = event(subscription.elementID) else {
                try subscription.hasEnded(in: execution)
                continue
            }
            subscription.move(to: element, of: host)
            try execution.emit(Subscription.Opened(subscription))
            try subscription.hasMoved(in: execution)
        }
    }
}
