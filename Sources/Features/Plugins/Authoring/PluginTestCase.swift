import CommandLineClient
import JSON
import JobKit
import PluginHost

/// One entry of `tests.json`: a call, and the result or the error code that it must end with.
struct PluginTestCase: Sendable {
    /// The methods that can be tested, and the member with their input.
    private static let inputs: [(method: String, input: String)] = [
        ("job", "with"), ("function", "arguments"), ("broker", "request"),
    ]

    let name: String
    private let method: String
    private let part: String
    private let entry: JSONObject

    static func all(in bytes: [UInt8]) throws -> [PluginTestCase] {
        let document: JSONValue
        do { document = try JSONParser.parse(bytes) } catch {
            throw ClientFailure.usage("The test cases are not valid JSON: \(error)")
        }
        guard let entries = document.arrayValue else { throw ClientFailure.usage("The test cases must be a list") }
        return try entries.enumerated().map { try PluginTestCase($1.objectValue ?? JSONObject(), number: $0 + 1) }
    }

    private init(_ entry: JSONObject, number: Int) throws {
        guard let kind = Self.inputs.first(where: { entry[$0.method] != nil }),
            let part = entry[kind.method]?.stringValue
        else { throw ClientFailure.usage("Test case \(number) must name a 'job', 'function' or 'broker'") }
        let known = [kind.method, kind.input, "name", "connection", "result", "error"]
        if let unknown = entry.keys.first(where: { !known.contains($0) }) {
            let choices = known.joined(separator: ", ")
            throw ClientFailure.usage("Test case \(number) has the unknown member '\(unknown)'. Use \(choices)")
        }
        (self.method, self.part, self.entry) = (kind.method, part, entry)
        self.name = entry["name"]?.stringValue ?? "case \(number): \(kind.method) \(part)"
    }

    func run(_ plugin: RunningPlugin, _ context: JobContext) async throws {
        let code = self.entry["error"]?.stringValue
        let result: JSONValue
        do {
            result = try await self.call(plugin, context)
        } catch let failure as JobFailure where failure.code == code {
            return
        }
        let shown = result.compactText.prefix(2_000)
        if let code { throw CheckFailure("The job must fail with \(code), but returned \(shown)") }
        if let expected = self.entry["result"], !Self.matches(result, expected) {
            throw CheckFailure("Expected \(expected.compactText)\nbut got  \(shown)")
        }
    }

    private func call(_ plugin: RunningPlugin, _ context: JobContext) async throws -> JSONValue {
        if let connection = self.entry["connection"] { context.attempt.use(Connection(connection)) }
        let empty = JSONValue.object(JSONObject())
        var params = JSONObject()
        params.set("name", .string(self.part))
        switch self.method {
        case "job": return try await plugin.runJob(self.part, with: self.entry["with"] ?? empty, context)
        case "function": params.set("arguments", self.entry["arguments"] ?? .array([]))
        default: params.set("request", self.entry["request"] ?? empty)
        }
        return try await plugin.call(self.method, params, context)
    }

    /// Objects may have more members than expected, and numbers are compared by value.
    private static func matches(_ actual: JSONValue, _ expected: JSONValue) -> Bool {
        switch (actual, expected) {
        case (.object(let object), .object(let wanted)):
            wanted.members.allSatisfy { Self.matches(object[$0.key] ?? .null, $0.value) }
        case (.array(let items), .array(let wanted)): items.elementsEqual(wanted, by: Self.matches)
        default: CanonicalJSON.text(actual.serialized()[...]) == CanonicalJSON.text(expected.serialized()[...])
        }
    }
}
