import ProcessKit

/// Why a drill could not be run, as opposed to: it ran and an expectation was not met. Says what to do next.
package struct DrillFailure: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }

    static func system(_ what: String, _ number: Int32) -> DrillFailure {
        DrillFailure("Cannot \(what): \(SystemText.message(number))")
    }
}
