package import Basics

/// Why a replica's state is wrong. It serves nothing, but still appends and votes.
package struct StateDamage: Hashable, Sendable {
    package var reason: String
    /// Members whose state is known to be right; empty if any undamaged member will do.
    package var sources: [NodeID]
    /// The lowest acceptable index of a replacement, since earlier entries will not be applied again.
    package var floor: LogIndex
    /// The term in which it was noticed.
    package var term: Term

    package init(reason: String, sources: [NodeID], floor: LogIndex, term: Term = .zero) {
        self.reason = reason
        self.sources = sources
        self.floor = floor
        self.term = term
    }

    /// The next repair after the state from `node` could not be used.
    ///
    /// If it is the only known source, it is asked again: an empty list would allow any member, whose state may be
    /// wrong.
    package func repair(except node: NodeID?) -> StateRepair {
        let others = sources.filter { $0 != node }
        return StateRepair(atLeast: floor, sources: others.isEmpty ? sources : others, refused: node)
    }
}

/// What a damaged replica needs.
package struct StateRepair: Hashable, Sendable {
    /// The state must have the effects of this entry.
    package var atLeast: LogIndex
    /// The members to ask; empty for all others.
    package var sources: [NodeID]
    /// Whose state was fetched and could not be used.
    package var refused: NodeID?

    package init(atLeast: LogIndex, sources: [NodeID], refused: NodeID? = nil) {
        self.atLeast = atLeast
        self.sources = sources
        self.refused = refused
    }
}

/// A committed entry that cannot be applied. Nothing after it is applied.
package struct EntryBlock: Hashable, Sendable {
    package var index: LogIndex
    package var reason: String
    /// Whether its events come from a newer version. Such an entry is never voided.
    package var isUnknown: Bool
}
