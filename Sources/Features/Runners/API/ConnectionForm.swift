import HTTPAPI
import JSON

/// What a client says of a connection, checked. No message quotes a value.
struct ConnectionForm {
    static let types = ["http", "plain"]

    private static let memberLimit = 32
    private static let valueBytes = 8 << 10
    /// Shorter ones cannot be masked in logs without masking much else.
    private static let shortestSecret = 4
    /// What each way of logging in needs, and what it may have.
    private static let logins: KeyValuePairs<String, (settings: [String], secrets: [String], optional: [String])> = [
        "none": ([], [], []), "basic": (["user"], ["password"], []), "bearer": ([], ["token"], []),
        "header": (["header"], ["token"], []), "oauth2": (["tokenUrl", "clientId"], ["clientSecret"], ["scope"]),
    ]

    let type: String
    let settings: JSONObject
    let secrets: JSONObject

    init(_ body: RequestObject) throws(Problem) {
        guard let type = try body.word("type", of: Self.types) else {
            throw .invalid("Expected 'http' or 'plain' for 'type', but got none")
        }
        self.type = type
        self.settings = try Self.texts("settings", in: body, shortest: 0)
        self.secrets = try Self.texts("secrets", in: body, shortest: Self.shortestSecret)
        if type == "http" { try self.checkHTTP() }
    }

    private static func texts(_ name: String, in body: RequestObject, shortest: Int) throws(Problem) -> JSONObject {
        guard body.has(name) else { return JSONObject() }
        guard let object = body.json(name).flatMap({ try? JSONParser.parse($0) })?.objectValue,
            object.count <= Self.memberLimit
        else { throw .invalid("Expected an object with at most \(Self.memberLimit) texts for '\(name)'") }
        for member in object.members {
            let isName = member.key.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
            guard isName, (1...64).contains(member.key.utf8.count) else {
                throw .invalid("Expected names of 1 to 64 letters, digits and '_' in '\(name)', but got another")
            }
            guard let text = member.value.stringValue?.utf8, (shortest...Self.valueBytes).contains(text.count),
                !text.contains(0)
            else {
                throw .invalid("Expected a text of \(shortest) to \(Self.valueBytes) bytes for '\(name).\(member.key)'")
            }
        }
        return object
    }

    private func checkHTTP() throws(Problem) {
        let way = self.settings["auth"]?.stringValue ?? "none"
        guard let login = Self.logins.first(where: { $0.key == way })?.value else {
            throw .invalid("Expected one of \(Self.logins.map(\.key).joined(separator: ", ")) for the setting 'auth'")
        }
        let needed = ["url"] + login.settings
        if let missing = needed.first(where: { self.settings[$0] == nil }) {
            throw .invalid("Expected the setting '\(missing)', but got none")
        }
        let known = needed + login.optional + ["auth", "testPath"]
        if let other = self.settings.keys.first(where: { !known.contains($0) }) {
            throw .invalid("Expected only the settings \(known.joined(separator: ", ")), but got '\(other)'")
        }
        guard self.secrets.keys == login.secrets else {
            let expected = login.secrets.first.map { "the secret '\($0)' and no other" } ?? "no secret"
            throw .invalid("Expected \(expected) where the setting 'auth' is '\(way)'")
        }
        for name in ["url", "tokenUrl"] {
            guard let url = self.settings[name]?.stringValue else { continue }
            let authority = url.split(separator: "/").dropFirst().first
            guard url.hasPrefix("https://") || url.hasPrefix("http://"), authority?.contains("@") == false else {
                throw .invalid("Expected an address like https://api.example.com/v1, without a login, for '\(name)'")
            }
        }
    }
}
