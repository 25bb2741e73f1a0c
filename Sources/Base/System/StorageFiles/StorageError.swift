/// Why a file or a folder could not be used.
package struct StorageError: Error, Sendable, Hashable, CustomStringConvertible {
    package enum Kind: Sendable, Hashable {
        /// No space is left, or a quota is exceeded.
        case full
        /// The lock is held elsewhere.
        case held
        /// Anything else: what reached the disk is unknown.
        case failed
    }

    package var kind: Kind
    /// The operation that failed, like "write 'log/segment-1.log'".
    package var operation: String
    /// The system's error message.
    package var reason: String

    package init(_ kind: Kind, _ operation: String, _ reason: String) {
        self.kind = kind
        self.operation = operation
        self.reason = reason
    }

    package var description: String { "Cannot \(self.operation): \(self.reason)" }
}
