import Glibc

/// Why a measurement failed. It is only ever reported, so it carries just a message.
struct BenchError: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }

    /// The failure of a system call, with the reason the system gave.
    static func system(_ what: String, _ code: Int32 = errno) -> BenchError {
        BenchError("Cannot \(what): \(String(cString: strerror(code)))")
    }
}
