import BuiltInJobs
import HTTPAPI
import JSON
import JobKit
import JobSchema
import PluginsFeature

/// A validated connection from a client's request. No message quotes a value.
struct ConnectionForm {
    static let types = BuiltInJobs.connectionTypes.map { $0.name }

    private static let memberLimit = 32
    private static let valueBytes = 8 << 10
    /// An RSA key with three subkeys has 13 KiB.
    private static let keyBytes = 64 << 10
    /// Shorter ones cannot be masked in logs without masking much else.
    private static let shortestSecret = 4

    let type: String
    let settings: JSONObject
    let secrets: JSONObject

    init(_ body: RequestObject, keeping kept: JSONObject = JSONObject()) throws(Problem) {
        let ofPlugin = try body.string("type").flatMap { PluginManifest.id(in: $0) == nil ? nil : $0 }
        guard let type = try ofPlugin == nil ? body.word("type", of: Self.types) : ofPlugin else {
            throw .invalid("'type' is required. Use one of \(Self.types.joined(separator: ", "))")
        }
        self.type = type
        let longest = type == PGPConnection.name ? Self.keyBytes : Self.valueBytes
        self.settings = try Self.texts("settings", in: body, bytes: 0...longest)
        var secrets = kept
        for given in try Self.texts("secrets", in: body, bytes: Self.shortestSecret...longest).members {
            secrets.set(given.key, given.value)
        }
        self.secrets = secrets
        let declared = BuiltInJobs.connectionTypes.first { $0.name == type }
        if let problem = declared?.problem(settings: self.settings, secrets: self.secrets) { throw .invalid(problem) }
    }

    /// Checks the connection of a plug-in against its schemas.
    func check(asTypeOfPlugin call: Call) async throws {
        guard PluginManifest.id(in: self.type) != nil else { return }
        let (_, part) = try await call.plugin(withConnectionType: self.type)
        for (key, values) in [("settings", self.settings), ("secrets", self.secrets)] {
            if let problem = part.problem(with: values, as: key) { throw Problem.invalid(problem) }
        }
    }

    private static func texts(_ name: String, in body: RequestObject, bytes: ClosedRange<Int>) throws(Problem)
        -> JSONObject
    {
        guard body.has(name) else { return JSONObject() }
        guard let object = body.json(name).flatMap({ try? JSONParser.parse($0) })?.objectValue,
            object.count <= Self.memberLimit
        else { throw .invalid("'\(name)' must be an object with at most \(Self.memberLimit) texts") }
        for member in object.members {
            let isName = member.key.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
            guard isName, (1...64).contains(member.key.utf8.count) else {
                throw .invalid("The names in '\(name)' must have 1 to 64 letters, digits and '_'")
            }
            guard let text = member.value.stringValue?.utf8, bytes.contains(text.count),
                !text.contains(0)
            else {
                throw .invalid(
                    "'\(name).\(member.key)' must be a text of \(bytes.lowerBound) to \(bytes.upperBound) bytes"
                )
            }
        }
        return object
    }
}
