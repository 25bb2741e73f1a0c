import Basics
import EventStream
import StateMachine

/// The events that are read for a webhook and not yet accepted. Those of one instance are sent sequentially, others
/// concurrently, and the cursor passes an event only when all before it are done.
struct DeliveryWindow {
    struct Item: Sendable {
        let number: Int
        let event: CloudEvent
        let filterFailure: String?
    }

    /// Events with the same key keep their order.
    private enum OrderingKey: Hashable {
        case instance(Key)
        case other(source: String, subject: String?)

        init(_ event: CloudEvent) {
            self =
                event.instanceKey.map { .instance($0) }
                ?? .other(source: event.source, subject: event.isPublished ? event.subject : nil)
        }
    }

    private static let eventLimit = 2_000
    private static let byteLimit = 4 << 20

    /// Everything before it is done.
    private(set) var cursor: EventCursor
    /// Where reading continues.
    private(set) var end: EventCursor
    /// By number, from `first` to `next`. `then` is the end of the page whose last event it is.
    private var open: [Int: (item: Item, isDone: Bool, then: EventCursor?)] = [:]
    private var first = 0
    private var next = 0
    private var bytes = 0
    private var doneCount = 0
    /// For each key with an event that is ready or being sent, those that wait for it.
    private var waiting: [OrderingKey: ArraySlice<Int>] = [:]
    private var ready: ArraySlice<Int> = []

    init(at cursor: EventCursor) { (self.cursor, end) = (cursor, cursor) }

    var hasRoom: Bool { open.count < Self.eventLimit && bytes < Self.byteLimit }

    /// The number of the oldest event, if the window is full and later events are done.
    var blocker: Int? { !hasRoom && doneCount > 0 ? first : nil }

    /// The events that are done, but wait for an earlier one before the cursor passes them.
    var finishedEarly: [CloudEvent] { open.values.filter(\.isDone).map(\.item.event) }

    mutating func add(_ page: SubscriptionFeed.Page) {
        for event in page.events {
            open[next] = (Item(number: next, event: event, filterFailure: page.filterFailures[event]), false, nil)
            end.advance(past: event)
            let key = OrderingKey(event)
            if waiting[key]?.append(next) == nil {
                waiting[key] = []
                ready.append(next)
            }
            (next, bytes) = (next + 1, bytes + event.byteCount)
        }
        end = page.cursor
        if open.isEmpty { cursor = end } else { open[next - 1]?.then = page.cursor }
    }

    /// The next event that may be sent.
    mutating func take() -> Item? { ready.popFirst().flatMap { open[$0]?.item } }

    mutating func finish(_ item: Item) {
        let key = OrderingKey(item.event)
        if let successor = waiting[key]?.popFirst() { ready.append(successor) } else { waiting[key] = nil }
        open[item.number]?.isDone = true
        doneCount += 1
        while let entry = open[first], entry.isDone {
            cursor.advance(past: entry.item.event)
            cursor = entry.then ?? cursor
            open[first] = nil
            doneCount -= 1
            (first, bytes) = (first + 1, bytes - entry.item.event.byteCount)
        }
    }
}
