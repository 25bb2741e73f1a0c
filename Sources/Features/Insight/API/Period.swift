import Basics
import HTTPAPI

/// The query parameters `from` and `to`, in milliseconds since 1970. It includes the first, and excludes the second.
struct Period: Sendable {
    var from: Int64?
    var to: Int64?

    init(_ call: Call) throws {
        func time(_ name: String) throws -> Int64? {
            guard let text = call.queryText(name) else { return nil }
            guard let time = DateTime.milliseconds(text) else {
                throw Problem.invalid("'\(name)' must be a time like 2026-03-01T12:00:00Z, not \(Problem.quoted(text))")
            }
            return time
        }
        from = try time("from")
        to = try time("to")
        if let from, let to, from >= to { throw Problem.invalid("'from' must be earlier than 'to'") }
    }

    func contains(_ time: Int64) -> Bool { time >= from ?? .min && time < to ?? .max }
}
