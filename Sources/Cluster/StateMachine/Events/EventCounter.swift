/// A figure that counts events since the start. The module whose events it counts says how metrics show it.
public struct EventCounter: Hashable, Sendable {
    /// Given once; those of one module follow upon each other.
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
