import Glibc

/// Why a loop, a socket or a certificate cannot be used, in words for the operator.
package struct NetworkError: Error, Hashable, CustomStringConvertible {
    package let description: String
    /// The system's error number; zero if there is none.
    package let code: Int32

    init(_ description: String, code: Int32 = 0) {
        self.description = description
        self.code = code
    }

    /// Appends the system's words for the error number.
    init(_ action: String, failedWith code: Int32) { self.init("\(action): \(Self.text(of: code))", code: code) }

    package static func text(of code: Int32) -> String { String(cString: strerror(code)) }
}
