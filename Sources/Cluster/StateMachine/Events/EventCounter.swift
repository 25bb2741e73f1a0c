/// Identifies a count of events since the start. The module of those events declares its metric.
public struct EventCounter: Hashable, Sendable {
    /// Unique; those of one module are consecutive.
    public let number: Int

    public init(_ number: Int) { self.number = number }
}

/// How metrics show a counter.
package struct EventMetric: Hashable, Sendable {
    package let counter: EventCounter
    package let name: String
    package let help: String

    package init(_ counter: EventCounter, _ name: String, _ help: String) {
        self.counter = counter
        self.name = name
        self.help = help
    }
}

/// How many events each counter has seen.
package struct EventCounts: Hashable, Sendable {
    private var values: [UInt64] = []

    package init() {}

    package subscript(counter: EventCounter) -> UInt64 {
        values.indices.contains(counter.number) ? values[counter.number] : 0
    }

    package mutating func count(_ counter: EventCounter) {
        let number = counter.number
        if number >= values.count { values += Array(repeating: 0, count: number + 1 - values.count) }
        values[number] += 1
    }
}
