import Foundation
import Glibc
import JSON
import ProcessKit
import Testing

/// Connections and their secrets, on a server with login.
@Suite(.timeLimit(.minutes(10))) struct ConnectionTests {
    private static let secret = "correct-s3cr3t-staple"

    /// - Returns: the option that names a file with these keys.
    static func keys(_ digits: String..., for server: TestServer) throws -> [String] {
        let path = "\(server.folder)/keys"
        try Files.write(digits.map { String(repeating: $0, count: 64) + "\n" }.joined().utf8, to: path)
        chmod(path, 0o600)
        return ["--secrets-key-file", path]
    }

    @Test func `a secret reaches the jobs that name it, and is nowhere else`() async throws {
        try await TestServer.with { server in
            let runner = ["--runner", "--runner-allow-command", "/bin/sh", "--runner-allow-host", "127.0.0.1"]
            try await server.start(["--auth", "--multi-tenancy"] + runner + Self.keys("a", for: server))
            let root = try await Account.setUp(server)
            let reader = try await root.user("reader", in: "roles/reader")
            try await root.client("tenants", "create", "north")
            for tenant in ["<default>", "north"] { try await root.deployBuiltIn(tenant: tenant) }
            let settings = #""url":"\#(server.url)/v2","auth":"bearer","testPath":"topology""#
            let own = #"{"type":"http","settings":{\#(settings)},"secrets":{"token":"\#(reader.token)"}}"#
            try await root.call("PUT", "/thalweg/v1/connections/own", own)
            try await root.client(
                "connections",
                "set",
                "books",
                "--type",
                "plain",
                "--secret",
                "pin",
                "--tenant",
                "north",
                input: Self.secret
            )
            let with = #"{"connection":"books","script":"echo ${#CONNECTION_PIN} $CONNECTION_PIN"}"#

            let instance = try await root.begin("shell", with, tenant: "north")
            #expect(try await root.outcome(of: instance).text("output") == "21 ***")
            #expect(try await root.outcome("shell", with).stringValue?.hasPrefix("CONNECTION: ") == true)
            let me = try await root.outcome("http", #"{"connection":"own","url":"authentication/me"}"#)
            #expect(me["body"].text("username") == "reader")
            #expect(
                try await root.client("connections", "test", "own")
                    == "connection own works: GET was answered with 200\n"
            )

            let listed = try await root.call("POST", "/thalweg/v1/connections/search", "{}").items
            #expect(
                listed.map { $0["usedBy"] } == [.array([.string("built-in/job")]), .array([.string("built-in/job")])]
            )
            #expect(listed.allSatisfy { $0.objectValue?["sealed"] == nil })
            #expect(try await root.client("connections").contains("built-in/job"))
            let jobs = try await root.search("jobs", #"{"processInstanceKey":"\#(instance)","type":"thalweg:shell"}"#)
            let job = try #require(jobs.first).text("jobKey")
            try await root.expectAudit(of: "north", toHave: "root|UPDATE|books|", "node:runner|UNKNOWN|\(job)|books")
            #expect(try await server.stop() == .exited(0))
            let search = try await run(["grep", "-rlF", "-e", Self.secret, "-e", reader.token, server.folder])
            #expect(search.ending == .exited(1), "\(search)")
        }
    }

    @Test func `a secret needs the right, the present lease, an allowed process and the key`() async throws {
        try await TestServer.with { server in
            try await server.start(["--auth"] + Self.keys("a", for: server))
            let root = try await Account.setUp(server)
            let runner = try await root.user("runner", in: "roles/worker")
            try await root.deployBuiltIn()
            func save(for process: String) async throws {
                let body = #"{"type":"plain","secrets":{"pin":"\#(Self.secret)"},"processes":["\#(process)"]}"#
                try await root.call("PUT", "/thalweg/v1/connections/books", body)
            }
            try await save(for: "built-in")
            _ = try await root.begin("shell", #"{"connection":"books"}"#)
            let activation = #"{"type":"thalweg:shell","timeout":600000,"maxJobsToActivate":1,"withLease":true}"#
            let job = try #require(
                try await runner.call("POST", "/v2/jobs/activation", activation)["jobs"].arrayValue?.first
            )
            func ask() async throws -> HTTPReply {
                let body = #"{"jobLeaseToken":"\#(job.text("jobLeaseToken"))"}"#
                return try await runner.send("POST", "/thalweg/v1/jobs/\(job.text("jobKey"))/connection", body)
            }
            func restart(_ keys: [String]) async throws {
                try await server.stop()
                try await server.start(["--auth"] + keys)
            }

            #expect(try await ask().status == 403)
            try await root.grant("runner", "SECRET", "books", "REVEAL")
            #expect(try await ask().json["secrets"].text("pin") == Self.secret)
            try await restart(Self.keys("b", for: server))
            #expect(try await ask().text.contains("a different secrets key"))
            try await restart(Self.keys("b", "a", for: server))
            #expect(try await ask().json["secrets"].text("pin") == Self.secret)
            try await save(for: "another")
            #expect(try await ask().status == 403)
            try await save(for: "built-in")
            try await runner.call("POST", "/v2/jobs/\(job.text("jobKey"))/failure", #"{"retries":1}"#)
            #expect(try await ask().status == 409)
        }
    }

    @Test func `a node keeps its key and its data from jobs, and takes no secret without a key`() async throws {
        try await TestServer.with { server in
            try Files.makeFolder(server.data)
            let inside = ["--secrets-key-file", "\(server.data)/key"]
            let around = ["--runner", "--runner-allow-folder", server.folder]

            #expect(try await run(server.command(inside)).errors.contains("is inside the data folder"))
            #expect(try await run(server.command(around)).errors.contains("access to the node's data"))
            try await server.start()
            let saved = try await server.client(
                ["connections", "set", "a", "--type", "plain", "--secret", "b"],
                input: "1234"
            )
            #expect(saved.ending == .exited(1) && saved.errors.contains("--secrets-key-file"))
        }
    }
}
