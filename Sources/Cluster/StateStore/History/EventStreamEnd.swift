package import Identifiers

/// Where the event stream of a group ends, and what may follow: it has no holes.
package struct EventStreamEnd: Hashable, Sendable {
    package let group: GroupID
    /// Of the last entry that is in the stream, or of the last one that is not part of it.
    package private(set) var index: LogIndex

    package init(group: GroupID, index: LogIndex) {
        self.group = group
        self.index = index
    }

    /// Those of the entries that the stream does not have; they follow upon its end, one after the other.
    /// - Throws: `StateStoreError` (`gap`).
    package func fresh(_ entries: [HistoryEntry]) throws -> ArraySlice<HistoryEntry> {
        let fresh = entries.drop { $0.index <= self.index }
        var expected = self.index
        for entry in fresh {
            expected = expected.next
            guard entry.index == expected else {
                throw StateStoreError(
                    .gap,
                    "Expected entry \(expected) of group \(self.group)'s event stream, but got entry \(entry.index)"
                )
            }
        }
        return fresh
    }

    /// The entries are in the stream.
    package mutating func advance(over fresh: ArraySlice<HistoryEntry>) { self.index = fresh.last?.index ?? self.index }
}
