import Foundation
import JSON
import ProcessKit

/// Somebody who sends requests to a server with login.
struct Account: Sendable {
    static let password = "correct horse battery"

    var server: TestServer
    /// Header fields that say who it is.
    var fields: [String] = []
    var token = ""

    init(_ server: TestServer, fields: [String] = []) {
        self.server = server
        self.fields = fields
    }

    init(_ server: TestServer, token: String) {
        self.init(server, fields: ["Authorization: Bearer \(token)"])
        self.token = token
    }

    init(_ server: TestServer, user: String, password: String = Account.password) {
        self.init(server, fields: ["Authorization: Basic \(Data("\(user):\(password)".utf8).base64EncodedString())"])
    }

    /// Creates the administrator `root` on a running server.
    static func setUp(_ server: TestServer) async throws -> Account {
        try await server.call(.post("/v2/setup/user", #"{"username":"root","password":"\#(password)"}"#))
        let answer = try await Account(server, user: "root").call("POST", "/thalweg/v1/tokens")
        return Account(server, token: answer.text("token"))
    }

    /// The same credentials at another node.
    func at(_ server: TestServer) -> Account { Account(server, token: self.token) }

    private func signed(_ request: HTTPRequest) -> HTTPRequest {
        var request = request
        request.fields = self.fields
        return request
    }

    func send(_ method: String, _ path: String, _ body: String = "", key: String? = nil) async throws -> HTTPReply {
        let request = HTTPRequest(method: method, path: path, body: Array(body.utf8), idempotencyKey: key)
        return try await self.server.send(self.signed(request))
    }

    func status(_ method: String, _ path: String, _ body: String = "") async throws -> Int {
        try await self.send(method, path, body).status
    }

    /// A request that has to succeed.
    @discardableResult
    func call(_ method: String, _ path: String, _ body: String = "") async throws -> JSONValue {
        try await self.server.call(self.signed(HTTPRequest(method: method, path: path, body: Array(body.utf8))))
    }

    func search(_ collection: String, _ filter: String = "{}") async throws -> [JSONValue] {
        try await self.call("POST", "/v2/\(collection)/search", #"{"filter":\#(filter)}"#).items
    }

    /// Waits until the audit log has these successes of a tenant, each as `actor|operation|key|related key`.
    func expectAudit(of tenant: String, toHave expected: String...) async throws {
        let names = ["actorId", "operationType", "entityKey", "relatedEntityKey"]
        _ = try await eventually("the entries \(expected)") {
            let entries = try await self.search("audit-logs", #"{"tenantId":"\#(tenant)","result":"SUCCESS"}"#)
            let lines = entries.map { entry in names.map { entry.text($0) }.joined(separator: "|") }
            return Set(expected).isSubset(of: lines) ? true : nil
        }
    }

    /// Creates a user with a token.
    ///
    /// - Parameter containers: what it is a member of, like `roles/reader`.
    func user(_ name: String, in containers: String...) async throws -> Account {
        try await self.call("POST", "/v2/users", #"{"username":"\#(name)"}"#)
        for container in containers { try await self.call("PUT", "/v2/\(container)/users/\(name)") }
        let answer = try await self.call("POST", "/thalweg/v1/tokens", #"{"username":"\#(name)"}"#)
        return Account(self.server, token: answer.text("token"))
    }

    @discardableResult
    func grant(_ user: String, _ type: String, _ resource: String, _ permissions: String...) async throws -> String {
        let body = JSONValue(members: [
            "ownerType": .string("USER"), "ownerId": .string(user), "resourceType": .string(type),
            "resourceId": .string(resource), "permissionTypes": .array(permissions.map { .string($0) }),
        ])
        let text = String(decoding: body.serialized(), as: UTF8.self)
        return try await self.call("POST", "/v2/authorizations", text).text("authorizationKey")
    }

    /// Runs the command line client, which has to succeed.
    @discardableResult
    func client(_ arguments: String..., input: String? = nil) async throws -> String {
        let environment = ["THALWEG_URL": self.server.url, "THALWEG_TOKEN": self.token]
        let result = try await run([Locations.binary] + arguments, input: input, environment: environment)
        guard result.ending == .exited(0) else { throw Failure("Expected success of \(arguments), but got \(result)") }
        return result.output
    }

    /// Starts an instance and returns its key.
    func start(_ process: String, tenant: String = "<default>") async throws -> String {
        let body = #"{"processDefinitionId":"\#(process)","tenantId":"\#(tenant)","variables":{"pin":"s3cr3t-value"}}"#
        return try await self.call("POST", "/v2/process-instances", body).text("processInstanceKey")
    }

    static func activation(_ type: String, wait: Int = -1, more: String = "") -> String {
        #"{"type":"\#(type)","timeout":60000,"maxJobsToActivate":5,"requestTimeout":\#(wait)\#(more)}"#
    }
}

extension TestServer {
    /// Runs `body` with the administrator of a new server with login.
    static func withLogin(_ options: [String] = [], _ body: (Account) async throws -> Void) async throws {
        try await TestServer.with { server in
            try await server.start(["--auth"] + options)
            try await body(Account.setUp(server))
        }
    }
}
