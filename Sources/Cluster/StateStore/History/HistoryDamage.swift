package import Basics
import StateMachine

/// A damaged or missing part of the history, which loses ended instances or entries of the event stream.
package struct HistoryDamage: Error, Hashable, Sendable, CustomStringConvertible {
    /// The start of the affected partition.
    package let partition: GroupTime
    package let reason: String

    package var description: String { "the history is damaged: \(self.reason)" }
}

extension HistoryDamage: StorageFailure {
    package var isOutOfSpace: Bool { false }
    package var isDamage: Bool { true }
    package var isMisfit: Bool { false }
}
