import Glibc

/// An operating system failure in a tool or test. It is only ever reported, so it carries just a message.
package struct SystemFailure: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }

    /// The failure of a system call, with the reason the system gave.
    package static func system(_ what: String, _ number: Int32 = errno) -> SystemFailure {
        SystemFailure("Cannot \(what): \(SystemText.message(number))")
    }
}
