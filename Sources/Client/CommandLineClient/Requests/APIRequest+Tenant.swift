import BuiltInJobs
import JSON

/// The requests for users, rights and tenants.
extension APIRequest {
    /// Asks who is logged in.
    static let ownAccount = APIRequest(.get, "authentication", "me", about: "your account")

    /// A request to the path with these segments, each percent-encoded.
    init(_ method: Method, _ segments: String..., root: String = standardRoot, body: JSONFields? = nil, about: String) {
        let path = segments.map { "/" + $0.percentEncoded }.joined()
        self.init(method: method, root: root, path: path, body: body.map { .json($0.value) } ?? .none, subject: about)
    }

    private static let tenantCommands = ["/process-instances", "/messages/publication", "/signals/broadcast"]
    private static let tenantCollections = [
        "/process-definitions/", "/process-instances/", "/element-instances/", "/incidents/", "/jobs/", "/user-tasks/",
        "/variables/", "/signal-subscriptions/", "/audit-logs/", "/schedules/", "/schedule-runs/", "/calendars/",
        "/job-logs/", "/connections/", "/locks/",
    ]

    /// The same request within one tenant: what it makes, activates, finds or changes by a filter. A key names its
    /// tenant by itself.
    func within(tenant: String) -> APIRequest {
        guard case .json(.object(var body)) = self.body else { return self }
        if Self.tenantCommands.contains(self.path) {
            body.set("tenantId", .string(tenant))
        } else if self.path == "/jobs/activation" {
            body.set("tenantIds", .array([.string(tenant)]))
        } else if Self.tenantCollections.contains(where: self.path.hasPrefix),
            body["filter"] != nil || self.path.dropFirst().drop(while: { $0 != "/" }) == "/search"
        {
            var filter = body["filter"]?.objectValue ?? JSONObject()
            filter.set("tenantId", .string(tenant))
            body.set("filter", .object(filter))
        }
        var request = self
        request.body = .json(.object(body))
        return request
    }
}

extension JSONFields {
    /// Members that are texts; absent ones are left out.
    init(texts: KeyValuePairs<String, String?>) {
        self.init()
        for (name, text) in texts { self[name] = text.map { .string($0) } }
    }
}

extension Session {
    /// Sends a change, and says that it was made.
    func change(_ request: APIRequest, saying text: String) async throws {
        let answer = try await self.connection.send(request)
        try self.show(answer.isNull ? JSONFields(texts: ["result": text]).value : answer) {
            [TerminalText.sanitized(text)]
        }
    }
}

extension ListFormat {
    /// A column for each of these members; the first is never shortened.
    init(none: String, _ members: KeyValuePairs<String, String>) {
        let names = members.map(\.value)
        self.init(
            emptyText: none,
            columns: members.enumerated().map { index, member in
                if index == 0 { return .key(member.key) }
                if member.value.hasSuffix("At") { return .time(member.key) }
                return member.value == "description" ? .message(member.key) : .text(member.key)
            },
            cells: { item in names.map { $0.hasSuffix("At") ? TerminalText.timestamp(item.text($0)) : item.text($0) } }
        )
    }
}
