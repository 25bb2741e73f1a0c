/// Why a command did not do what it was asked: the text for the user and the exit code for the script.
package struct ClientFailure: Error, Equatable, Sendable {
    /// The kind of failure; its raw value is the process's exit code.
    package enum Code: Int32, Equatable, Sendable {
        /// The server rejected the request, or the resource does not exist.
        case refused = 1
        /// The arguments, a given file or the given JSON are wrong; nothing was sent.
        case usage = 2
        /// The server could not be reached or had no leader; the request was certainly not executed.
        case unavailable = 3
        /// The request was sent, but its response was lost: it may or may not have been executed.
        case unknown = 4
        /// Standard output was closed by its reader.
        case outputClosed = 141
        /// Ended by an interrupt.
        case interrupted = 130
    }

    package let code: Code
    /// One clear sentence and what to do next.
    package let message: String
    /// The HTTP status, if the server responded.
    package var status: Int? = nil
    /// The instance that was started despite the failure.
    package var processInstanceKey: String? = nil
    /// Whether only one node was asked, and no connection to it came about.
    package internal(set) var isUnreachable = false

    package init(code: Code, message: String, status: Int? = nil, processInstanceKey: String? = nil) {
        self.code = code
        self.message = message
        self.status = status
        self.processInstanceKey = processInstanceKey
    }

    package static func usage(_ message: String) -> ClientFailure { ClientFailure(code: .usage, message: message) }
    package static func refused(_ message: String) -> ClientFailure { ClientFailure(code: .refused, message: message) }
}

/// An error of the code that reads or writes a transfer's content. It is rethrown, not treated as a lost connection.
package protocol LocalFailure: Error {}
