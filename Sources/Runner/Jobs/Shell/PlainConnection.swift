import JSON
import JobKit

/// Any settings and secrets, which a shell job gets as environment variables.
enum PlainConnection: ConnectionType {
    static let name = "plain"
    static let summary = "any settings and secrets, for shell jobs."

    static func problem(settings: JSONObject, secrets: JSONObject) -> String? { nil }

    static func test(_ context: JobContext) -> (works: Bool, detail: String) {
        (true, "its secrets can be decrypted; there is nothing to call")
    }
}
