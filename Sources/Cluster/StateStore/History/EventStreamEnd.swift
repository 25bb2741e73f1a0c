package import Basics

/// The end of a group's event stream. Ensures that the stream has no gaps.
package struct EventStreamEnd: Hashable, Sendable {
    package let group: GroupID
    /// The index of the stream's last entry, or of the entry before its first.
    package private(set) var index: LogIndex

    package init(group: GroupID, index: LogIndex) {
        self.group = group
        self.index = index
    }

    /// Returns the entries that the stream does not have yet, which must follow its end without a gap.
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

    /// Moves the end past entries that were appended.
    package mutating func advance(over fresh: ArraySlice<HistoryEntry>) { self.index = fresh.last?.index ?? self.index }
}
