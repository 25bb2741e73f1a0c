package import Basics

/// What identifies a group's history: the committed entries on both sides of each change of term. No two histories have
/// a term in common after they part (``Term/next(at:random:)``), so these few entries tell whether any other entry
/// belongs to this one, also after the log is compacted (`docs/internals/raft.md`).
package struct Timeline: Hashable, Sendable {
    package static let limit = 2_048

    /// In order. Some may be missing, but none may be wrong.
    package private(set) var entries: [EntryID] = []

    package init(_ entries: [EntryID] = []) { for entry in entries { self.note(entry) } }

    /// Ignores an entry that is not after all others.
    package mutating func note(_ entry: EntryID) {
        if let last = self.entries.last, entry.index <= last.index || entry.term < last.term { return }
        self.entries.append(entry)
        if self.entries.count > Self.limit { self.entries.removeFirst() }
    }

    /// Whether this history is known to have another entry in that place.
    package func contradicts(_ entry: EntryID) -> Bool {
        self.entries.contains { known in
            known.index <= entry.index && known.term > entry.term
                || known.index >= entry.index && known.term < entry.term
        }
    }
}

extension Term {
    /// 2025-01-01T00:00:00Z.
    private static let epoch: WallTime = 1_735_689_600_000
    /// Leaves an eighth of a group's keys. The clock gets there in 2085.
    private static let limit: UInt64 = 7 << 38
    /// Gives each millisecond 1,024 keys, more than a group uses on average.
    private static let keyBits = 10
    /// Terms that were counted one by one stay below it.
    private static let leastLeap: UInt64 = 1 << 20
    /// The clocks of members that may lead are closer than this.
    private static let skew: UInt64 = 60_000

    /// The term of an election: the milliseconds since 2025. A copy of a disk cannot know that it is one, but it begins
    /// its term at another time than the original has. Under a wrong clock, the term leaps by chance instead.
    package func next(at date: WallTime, random: UInt64) -> Term {
        let byClock = UInt64(clamping: date - Self.epoch)
        if byClock < Self.limit, byClock + Self.skew > self.rawValue, byClock >= Self.leastLeap {
            return Term(max(byClock, self.rawValue + 1))
        }
        return Term(self.rawValue + Self.leastLeap + random % (16 * Self.leastLeap))
    }

    /// The key counter from which a leader of this term continues at least, so that it repeats no key of another
    /// history.
    package var keyFloor: Int64 {
        (Self.leastLeap..<Self.limit).contains(self.rawValue) ? Int64(self.rawValue << Self.keyBits) : 0
    }

    /// No counter may jump this far, or too few keys would be left.
    package static var keyLimit: Int64 { Int64(limit << keyBits) }

    /// The ``keyFloor`` of a term that the clock gives at this time, but at most ``keyLimit``.
    package static func keyFloor(at date: WallTime) -> Int64 {
        Int64(min(UInt64(clamping: date - epoch), limit) << keyBits)
    }
}
