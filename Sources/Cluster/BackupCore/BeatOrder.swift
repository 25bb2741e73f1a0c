/// Tells a node's own heartbeats from those of another server with its identity, as after a machine was cloned
/// (`docs/internals/backups.md`). Of two such servers, the one that began later gives way.
package struct BeatOrder: Sendable {
    package struct Beat: Comparable, Sendable {
        /// When its run of beats began, in milliseconds since 1970, but later than any run that its author had seen.
        package let since: Int64
        package let count: Int64

        package init(since: Int64, count: Int64) { (self.since, self.count) = (since, count) }

        /// The first two numbers of a text. Release 0.5.0 wrote none, which comes before all others.
        package init(_ text: String) {
            let numbers = text.split(separator: " ").prefix(2).compactMap { Int64($0) }
            let isValid = numbers.count == 2 && numbers.allSatisfy { $0 >= 0 && $0 < 1 << 56 }
            self.init(since: isValid ? numbers[0] : 0, count: isValid ? numbers[1] : 0)
        }

        package var text: String { "\(since) \(count)" }

        package static func < (left: Beat, right: Beat) -> Bool {
            (left.since, left.count) < (right.since, right.count)
        }
    }

    /// The last beat before the current run; nil if the data folder knows of none.
    private let past: Beat?
    /// The last beat of the current run; nil if there is none.
    private var last: Beat?
    private var highestSince: Int64 = 0

    package init(after past: Beat?) {
        self.past = past
        highestSince = past?.since ?? 0
    }

    package var hasBegun: Bool { last != nil }

    /// Whether the beat is of a server that this one must give way to, if that still runs. That ends the current run.
    package mutating func givesWay(to found: Beat) -> Bool {
        highestSince = max(highestSince, found.since)
        if let past, found <= past { return false }
        if let last {
            guard found.since < last.since || found.since == last.since && found > last else { return false }
        }
        last = nil
        return true
    }

    package mutating func next(now: Int64) -> Beat {
        let next = Beat(since: last?.since ?? max(now, highestSince + 1), count: (last?.count ?? 0) + 1)
        (last, highestSince) = (next, max(highestSince, next.since))
        return next
    }
}
