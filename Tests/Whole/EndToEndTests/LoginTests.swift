import Foundation
import JSON
import ProcessKit
import Testing

/// Passwords, tokens and sessions, on one node and on three.
@Suite(.timeLimit(.minutes(10))) struct LoginTests {
    private static let me = "/v2/authentication/me"

    @Test func `a server that others can reach needs TLS, and belongs to whoever can read its folder`() async throws {
        try await TestServer.with { server in
            let (ca, own) = ("\(server.folder)/ca", "\(server.folder)/own")
            _ = try await run([Locations.binary, "certs", "create-ca", "--out", ca])
            _ = try await run(
                [
                    Locations.binary, "certs", "create-node", "--ca", ca, "--node", "1", "--host", "127.0.0.1", "--out",
                    own,
                ])
            let tls = ["--tls-cert", "\(own)/node.pem", "--tls-key", "\(own)/node.key"]
            for options in [["--auth"], tls] {
                #expect(try await run(server.command(["--host", "0.0.0.0"] + options)).ending == .exited(2))
            }
            // A server with a further name is behind a proxy, and counts as reachable.
            try await onOwnThread { try server.launch(tls + ["--auth", "--allow-host", "thalweg.example"]) }
            func client(_ arguments: String..., user: String = "") async throws -> CommandResult {
                let environment = [
                    "THALWEG_URL": "https://127.0.0.1:\(server.port)", "THALWEG_CA_FILE": "\(own)/ca.pem",
                    "THALWEG_USER": user, "THALWEG_PASSWORD": Account.password,
                ]
                return try await run(
                    [Locations.binary] + arguments,
                    input: Account.password + "\n",
                    environment: environment
                )
            }
            let file = "\(server.data)/setup-token"

            let stranger = try await client("admin", "init", "mallory")
            let guesser = try await client("admin", "init", "mallory", "--setup-token-file", "\(server.data)/format")
            let owner = try await client("admin", "init", "ada", "--setup-token-file", file)
            let second = try await client("admin", "init", "eve", "--setup-token-file", file)

            #expect([stranger, guesser, owner, second].map(\.ending) == [1, 1, 0, 1].map { .exited($0) }, "\(owner)")
            #expect(try await client("whoami", user: "ada").output.hasPrefix("ada\nroles: admin\n"))
            #expect(try await client("whoami", user: "mallory").ending == .exited(1))
            #expect(try FileManager.default.attributesOfItem(atPath: file)[.posixPermissions] as? Int == 0o600)
            #expect(!server.log.contains(try #require(Files.text(file)).prefix(32)))
        }
    }

    @Test func `wrong, expired, revoked and malformed credentials get 401`() async throws {
        try await TestServer.withLogin { root in
            let server = root.server
            let (revoked, deleted) = (try await root.user("revoked"), try await root.user("deleted"))
            #expect(try await revoked.status("GET", Self.me) == 200)
            let brief = try await root.call("POST", "/thalweg/v1/tokens", #"{"expiresInSeconds":1}"#).text("token")

            try await root.client("tokens", "revoke", revoked.token)
            try await root.client("users", "delete", "deleted")
            _ = try await root.user("deleted")

            let odd = ["", "Basic", "Basic !", "Basic cm9vdA==", "Digest a", "Bearer", "Bearer thw__", "Bearer a.b.c"]
            let refused =
                [
                    revoked, deleted, Account(server, token: root.token + "0"),
                    Account(server, token: String(repeating: "a", count: 20_000)),
                    Account(server, user: "root", password: "wrong"), Account(server, user: "unknown"),
                    Account(server, user: "revoked", password: ""),
                    Account(server, fields: ["Cookie: thalweg_session=\(root.token)"]),
                ] + odd.map { Account(server, fields: ["Authorization: \($0)"]) }
            for account in refused {
                let reply = try await account.send("GET", Self.me)
                #expect(reply.status == 401 && reply.header("WWW-Authenticate") != nil, "\(account.fields): \(reply)")
            }
            _ = try await eventually("an expired token") {
                try await Account(server, token: brief).status("GET", Self.me) == 401 ? true : nil
            }
        }
    }

    @Test func `guessing is throttled, and tokens and other users go on`() async throws {
        try await TestServer.withLogin { root in
            let server = root.server
            try await root.client("users", "create", "grace", input: Account.password + "\n")
            #expect(try await Account(server, user: "grace").status("GET", Self.me) == 200)

            let statuses = try await withThrowingTaskGroup(of: Int.self) { tasks in
                for guess in 0..<30 {
                    tasks.addTask {
                        try await Account(server, user: "root", password: "g\(guess)").status("GET", Self.me)
                    }
                }
                #expect(try await root.status("GET", Self.me) == 200)
                #expect(try await Account(server, user: "grace").status("GET", Self.me) == 200)
                return try await tasks.reduce(into: Set<Int>()) { $0.insert($1) }
            }

            #expect(statuses == [401, 429])
            _ = try await eventually("the attacked user's next login") {
                try await Account(server, user: "root").status("GET", Self.me) == 200 ? true : nil
            }
        }
    }

    @Test func `a session works only from the console's own pages, and ends with a logout or a new password`()
        async throws
    {
        try await TestServer.withLogin { root in
            let server = root.server
            func logIn() async throws -> String {
                let body = #"{"username":"root","password":"\#(Account.password)"}"#
                let cookie = try #require(
                    try await server.send(.post("/thalweg/v1/session", body)).header("Set-Cookie")
                )
                #expect(["HttpOnly", "SameSite=Strict", "Max-Age=43200;"].allSatisfy(cookie.contains))
                return "Cookie: a=b; \(cookie.prefix { $0 != ";" })"
            }
            let (first, second) = (try await logIn(), try await logIn())
            let (page, search) = ("X-Requested-With: a", "/v2/users/search")
            let sessions = try await root.call("POST", "/thalweg/v1/tokens/search", "{}").items
            let lifetimes = try sessions.filter { $0.text("kind") == "SESSION" }.map { session in
                let format = Date.ISO8601FormatStyle(includingFractionalSeconds: true)
                let began = try format.parse(session.text("createdAt"))
                return try format.parse(session.text("expiresAt")).timeIntervalSince(began).rounded()
            }
            #expect(lifetimes == [12 * 3_600, 12 * 3_600])

            #expect(try await Account(server, fields: [first]).call("GET", Self.me)["canLogout"] == .bool(true))
            #expect(try await Account(server, fields: [first, page]).status("POST", search) == 200)
            #expect(try await Account(server, fields: [first]).status("POST", search) == 403)
            #expect(
                try await Account(server, fields: [first, page, "Origin: http://evil"]).status("POST", search) == 403
            )

            try await Account(server, fields: [first, page]).call("DELETE", "/thalweg/v1/session")
            #expect(try await Account(server, fields: [first]).status("GET", Self.me) == 401)
            #expect(try await Account(server, fields: [second]).status("GET", Self.me) == 200)
            try await root.client("users", "password", "root", input: "another password\n")
            #expect(try await Account(server, fields: [second]).status("GET", Self.me) == 401)
            #expect(try await Account(server, user: "root").status("GET", Self.me) == 401)
            #expect(try await Account(server, user: "root", password: "another password").status("GET", Self.me) == 200)
        }
    }

    @Test func `accounts outlast a crash, and no file or listing has a secret`() async throws {
        try await TestServer.withLogin(["--log-level", "trace"]) { root in
            let server = root.server
            #expect(try await Account(server, user: "typed-in-the-wrong-field").status("GET", Self.me) == 401)
            try await server.kill()
            try await server.start(["--auth"])
            #expect(try await root.status("GET", Self.me) == 200)
            try await server.stop()

            let listing = try await run([Locations.binary, "log", "show", "--data", server.data, "--json"])

            #expect(listing.output.contains(#""passwordHash":"51 bytes""#), "\(listing)")
            for secret in [Account.password, String(root.token.suffix(64)), "typed-in-the-wrong-field"] {
                #expect(!listing.output.contains(secret))
                #expect(
                    try await run(["/usr/bin/grep", "-r", secret, server.folder]).ending == .exited(1),
                    "\(secret)"
                )
            }
        }
    }

    @Test func `a revocation is in force on every node when it is answered`() async throws {
        try await TestCluster.with { cluster in
            let options = [["--auth"], ["--auth"], ["--auth", "--auth-strict"]]
            for node in 1...3 { try await onOwnThread { try cluster[node].launch(options[node - 1]) } }
            for node in 1...3 { try await Self.until(cluster[node], is: 200, "/thalweg/v1/ready") }
            let root = try await Account.setUp(cluster[1])
            let reader = try await root.user("reader", in: "roles/reader")

            for round in 1...6 {
                let user = try await root.at(cluster[round % 3 + 1]).user("user\(round)", in: "roles/reader")
                for node in 1...3 { #expect(try await user.at(cluster[node]).status("GET", "/metrics") == 200) }
                try await root.at(cluster[round % 3 + 1]).call("DELETE", "/v2/roles/reader/users/user\(round)")
                for node in 1...3 { #expect(try await user.at(cluster[node]).status("GET", "/metrics") == 403) }
            }

            // A node that stands still has to confirm its rights again before it serves anybody.
            let late = try await root.user("late")
            #expect(try await late.at(cluster[3]).status("GET", Self.me) == 200)
            try await root.call("POST", "/thalweg/v1/cluster/transfer-leadership", #"{"nodeId":1}"#)
            try await cluster[3].process?.freeze()
            let deletion = try await root.send("DELETE", "/v2/users/late")
            async let afterwards = late.at(cluster[3]).status("GET", Self.me)
            cluster[3].process?.signal(SIGCONT)
            #expect(deletion.status == 204 && deletion.header("Thalweg-Unconfirmed-Nodes")?.contains("3") == true)
            #expect([401, 503].contains(try await afterwards))

            // Without a majority a strict node refuses, and another serves administrators and monitoring.
            for node in 1...2 { try await cluster[node].kill() }
            try await Self.until(cluster[3], is: 503, Self.me, as: root)
            try await cluster[3].kill()
            try await onOwnThread { try cluster[2].launch(["--auth"]) }
            try await Self.until(cluster[2], is: 200, "/thalweg/v1/cluster/status", as: root)
            #expect(try await Account(cluster[2]).status("GET", Self.me) == 401)
            let search = "/v2/variables/search?consistency=stale"
            try await Self.until(cluster[2], is: 200, Self.me, as: root)
            #expect(try await root.at(cluster[2]).send("POST", search, "{}").status == 200)
            #expect(try await reader.at(cluster[2]).send("POST", search, "{}").status == 503)
            #expect(try await reader.at(cluster[2]).status("GET", "/thalweg/v1/cluster/status") == 200)
        }
    }

    private static func until(_ server: TestServer, is status: Int, _ path: String, as who: Account? = nil) async throws
    {
        _ = try await eventually("\(status) for \(path)") {
            try await (who?.at(server) ?? Account(server)).status("GET", path) == status ? true : nil
        }
    }

    @Test(.timeLimit(.minutes(10)))
    func `the official Python client logs in, and tokens of a provider are checked`() async throws {
        let issuer = "http://127.0.0.1:\(try ReservedPort.next())"
        let claims = ["--oidc-client-id-claim", "client_id", "--oidc-groups-claim", "groups"]
        try await TestServer.withLogin(["--oidc-issuer", issuer, "--oidc-audience", "thalweg"] + claims) { root in
            let script = "\(Locations.package)/Tests/Whole/EndToEndTests/Python/login_test.py"
            let arguments = [root.server.url, issuer, Account.password, root.token, Locations.example("one-task")]

            let result = try await run([Locations.python, script] + arguments, seconds: 150)

            #expect(result.ending == .exited(0) && result.output.contains("all steps passed"), "\(result)")
        }
    }
}
