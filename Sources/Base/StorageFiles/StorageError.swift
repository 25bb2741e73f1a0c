/// Why a file or a folder could not be used.
package struct StorageError: Error, Sendable, Hashable, CustomStringConvertible {
    package enum Kind: Sendable, Hashable {
        /// No space is left, or the user may not have more.
        case full
        /// Somebody else has it.
        case held
        /// Anything else: what reached the disk is unknown.
        case failed
    }

    package var kind: Kind
    /// What was asked for, like "write 'log/segment-1.log'".
    package var operation: String
    /// What the system said.
    package var reason: String

    package init(_ kind: Kind, _ operation: String, _ reason: String) {
        self.kind = kind
        self.operation = operation
        self.reason = reason
    }

    package var description: String { "Expected to \(self.operation), but got: \(self.reason)" }
}
