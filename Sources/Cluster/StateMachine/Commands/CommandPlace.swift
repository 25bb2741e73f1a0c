package import Basics

/// Which group executes a command when there are several groups of instances (`docs/internals/groups.md`).
package enum CommandPlace: Hashable, Sendable {
    /// This one, however many there are.
    case group(GroupID)
    /// The group that issued this key.
    case keeper(of: Key)
    /// The one that serves this slot.
    case slot(Slot)
    /// The least busy group, for a command that creates something.
    case anywhere
    /// One after the other, until one has something to hand out.
    case inTurn
}

extension CommandKind {
    /// A command about a key goes to that key's group; any other goes to its fixed `group`.
    package var place: CommandPlace {
        if case .key(_, let key) = culprit { .keeper(of: key) } else { .group(group) }
    }
}
