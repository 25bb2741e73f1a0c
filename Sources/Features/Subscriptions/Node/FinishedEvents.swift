import Basics
import EventStream
import StateMachine
import Synchronization

/// The events beyond a subscription's cursor that are delivered or given up. They outlast a change of the subscription,
/// so that its next worker does not send them again.
final class FinishedEvents: Sendable {
    private struct Place: Hashable {
        /// A seek begins another epoch, and asks for the events again.
        let epoch: Key
        let group: GroupID
        let position: EventPosition

        init(_ event: CloudEvent, _ epoch: Key) { (self.epoch, group, position) = (epoch, event.group, event.position) }
    }

    private let places = Mutex<Set<Place>>([])

    func contains(_ event: CloudEvent, epoch: Key) -> Bool { places.withLock { $0.contains(Place(event, epoch)) } }

    /// Adds those of a worker that ends, and forgets what its cursor has passed.
    func add(from window: DeliveryWindow, epoch: Key) {
        let added = window.finishedEarly.map { Place($0, epoch) }
        let cursor = window.cursor
        places.withLock { places in
            places = places.filter { $0.epoch == epoch && $0.position > cursor[$0.group] }.union(added)
        }
    }
}
