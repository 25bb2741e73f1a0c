import Alarms
import Identifiers
import Identity
import Synchronization

/// What a group's thread and those who watch the node's health share.
final class GroupVitals: Sendable {
    /// Odd while a write to the log is under way.
    let writeMark = Atomic<UInt64>(0)
    /// How often another node than before became known as the leader.
    let leaderChanges = Atomic<UInt64>(0)
    /// Whether the disk has too little space for more of the leader's entries.
    let isReplicationPaused = Atomic<Bool>(false)
    /// The committed alarms, and the last term in which this node led with all of them; only of group 0.
    let alarms = Mutex<(book: AlarmBook, ledTerm: Term?)>((AlarmBook(), nil))
    /// The committed identities, the entry that they are up to date with, and the one that the last read barrier was
    /// passed at; only of group 0.
    let identities = Mutex<(book: IdentityBook, index: LogIndex, wanted: LogIndex)>((.empty, .zero, .zero))
}
