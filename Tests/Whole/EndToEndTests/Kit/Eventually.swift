import JSON
import ProcessKit

/// Runs a command to its end.
func run(
    _ arguments: [String],
    input: String? = nil,
    directory: String? = nil,
    environment: [String: String] = [:],
    seconds: Double = 120
) async throws -> CommandResult {
    try await onOwnThread {
        try CommandResult.of(
            arguments,
            input: input,
            directory: directory,
            environment: environment,
            seconds: seconds
        )
    }
}

/// A test's own complaint.
struct Failure: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}

/// Asks again and again until there is an answer; throws when there is none in time. For what happens in another
/// process by itself, which nothing announces.
func eventually<Value>(
    _ what: String,
    within limit: Duration = .seconds(120),
    _ probe: () async throws -> Value?
) async throws -> Value {
    let start = ContinuousClock.now
    while true {
        if let value = try await probe() { return value }
        let waited = ContinuousClock.now - start
        guard waited < limit else { throw Failure("Expected within \(limit): \(what)") }
        // Probes take processor time from the servers, so they become rarer as the wait goes on.
        try await Task.sleep(for: min(.milliseconds(25) + waited / 10, .milliseconds(250)))
    }
}

extension JSONValue {
    /// The items of a search result.
    var items: [JSONValue] { self["items"].arrayValue ?? [] }

    /// This text as a JSON string.
    static func quoted(_ text: String) -> String {
        String(decoding: JSONValue.string(text).serialized(), as: UTF8.self)
    }
}
