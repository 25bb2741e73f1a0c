import BPMNModel
import Records

/// A kind of event that is waited for: each wait is a row of its own.
protocol AwaitedEvent: EventBehavior {
    associatedtype Subscription: EventSubscription

    /// Ends what starts instances of a definition.
    ///
    /// - Returns: by name, the keys of what a later version may go on with.
    static func closeStarts(of definition: Key, in execution: Execution) throws -> [TextID: Key]
}

/// The row of an event that is waited for on behalf of an element instance.
protocol EventSubscription: Record where ID == Key {
    associatedtype Opened: InsertsRow where Opened.Row == Self

    /// The rows of one element instance.
    static var element: Index { get }

    /// The event to trigger.
    var elementID: String { get }
    /// Says that it ends.
    var closed: any EventKind { get }

    /// Has it wait for another event, of another definition. What it waits for stays.
    mutating func move(to event: Element, of host: ActiveElement)

    /// Says that it has ended, or waits at another event now, where somebody else has to know.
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

    /// Ends what waits on behalf of an element instance, for the events that are meant.
    static func close(_ host: Key, _ isMeant: (_ elementID: String) -> Bool, in execution: Execution) throws {
        for subscription in try subscriptions(of: host, in: execution) where isMeant(subscription.elementID) {
            try execution.emit(subscription.closed)
            try subscription.hasEnded(in: execution)
        }
    }

    /// Has what waits on behalf of an element instance wait at the events of its new model. What has none there ends.
    ///
    /// - Parameter event: what the event with this id has become.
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
