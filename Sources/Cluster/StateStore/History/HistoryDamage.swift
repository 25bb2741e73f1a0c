package import Identifiers
import StateMachine

/// A part of the history that is not what it was: ended instances or entries of the event stream are missing, or would
/// be if it were read.
package struct HistoryDamage: Error, Hashable, Sendable, CustomStringConvertible {
    /// The partition it is about.
    package let partition: GroupTime
    package let reason: String

    package var description: String { "the history is damaged: \(self.reason)" }
}

extension HistoryDamage: StorageFailure {
    package var isOutOfSpace: Bool { false }
    package var isDamage: Bool { true }
    package var isMisfit: Bool { false }
}
