import Glibc

/// What the system did not do for a tool or a test, in words for who started it. Nobody handles one kind differently.
package struct SystemFailure: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }

    /// The failure of a system call, with the reason the system gave.
    package static func system(_ what: String, _ number: Int32 = errno) -> SystemFailure {
        SystemFailure("Expected to \(what), but got: \(SystemText.message(number))")
    }
}
