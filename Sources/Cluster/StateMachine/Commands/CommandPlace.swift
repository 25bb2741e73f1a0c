package import Identifiers

/// Which group carries a command out, where several keep instances (`docs/internals/groups.md`).
package enum CommandPlace: Hashable, Sendable {
    /// This one, however many there are.
    case group(GroupID)
    /// The one that keeps what has this key.
    case keeper(of: Key)
    /// The one that serves this slot.
    case slot(Slot)
    /// Whichever has the least to do: it makes something new.
    case anywhere
    /// One after the other, until one has something to hand out.
    case inTurn
}

extension CommandKind {
    /// What is about something with a key belongs to the group of that key; all else has a group of its own.
    package var place: CommandPlace {
        if case .key(_, let key) = culprit { .keeper(of: key) } else { .group(group) }
    }
}
