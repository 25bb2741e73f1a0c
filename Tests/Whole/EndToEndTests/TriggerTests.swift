import Foundation
import JSON
import ProcessKit
import Testing

/// Webhooks, messages, other runs and files that start processes on real servers.
@Suite(.timeLimit(.minutes(10))) struct TriggerTests {
    /// Signs as a sender does, with nothing of the server's code.
    private static let signing = """
        import base64, hmac, sys
        key = base64.b64decode(sys.argv[1].removeprefix("whsec_"))
        print("v1," + base64.b64encode(hmac.digest(key, sys.stdin.buffer.read(), "sha256")).decode(), end="")
        """

    private static func send(_ body: String, id: String, secret: String, query: String = "", to server: TestServer)
        async throws -> HTTPReply
    {
        let time = Int(Date().timeIntervalSince1970)
        let signature = try await run(["python3", "-c", signing, secret], input: "\(id).\(time).\(body)").output
        let sender = Account(
            server,
            fields: ["webhook-id: \(id)", "webhook-timestamp: \(time)", "webhook-signature: \(signature)"]
        )
        return try await sender.send("POST", "/thalweg/v1/webhooks/orders" + query, body)
    }

    /// A tenant's webhook has a secret of its own, keeps to the quotas, and is named in the audit log.
    private static func checkWebhookOfTenant(_ root: Account, otherSecret: String) async throws {
        let (query, secret) = ("?tenantId=north", "whsec_" + String(repeating: "B", count: 32))
        func deliver(_ id: String, signedWith key: String) async throws -> HTTPReply {
            try await Self.send("{}", id: id, secret: key, query: query, to: root.server)
        }
        try await root.client("tenants", "create", "north")
        try await root.client("deploy", Locations.example("one-task"), "--tenant", "north")
        let definition = #"{"processDefinitionId":"one-task","webhook":{"secret":"\#(secret)"}}"#
        try await root.call("PUT", "/thalweg/v1/schedules/orders" + query, definition)
        try await root.client("tenants", "quota", "north", "--running-instances", "1")

        #expect(try await deliver("a", signedWith: secret).json.text("result") == "CREATED")
        _ = try await eventually("the instance") {
            try await root.search("process-instances", #"{"tenantId":"north"}"#).first
        }
        let refused = try await deliver("b", signedWith: secret)
        #expect(refused.status == 429 && refused.text.contains("1 running instances"), "\(refused)")
        #expect(try await deliver("b", signedWith: otherSecret).status == 403)
        try await root.client("tenants", "quota", "north", "--requests-per-second", "1")
        _ = try await eventually("a request over the limit") {
            try await deliver("b", signedWith: secret).text.contains("requests per second") ? true : nil
        }
        try await root.expectAudit(of: "north", toHave: "root|UPDATE|orders|", "webhook:orders|UPDATE|orders|")
    }

    @Test func `a signed request needs no login, starts one run, and its end and a message start others`() async throws
    {
        try await TestServer.with { server in
            try await server.start(["--auth", "--multi-tenancy"] + ConnectionTests.keys("a", for: server))
            let root = try await Account.setUp(server)
            try await root.client("deploy", Locations.example("one-task"))
            try await root.client("schedules", "apply", "\(Locations.package)/docs/examples/schedules/triggers.yaml")
            let secret = try await root.client("schedules", "secret", "orders").filter { !$0.isNewline }
            #expect(try await !root.client("schedules", "show", "orders", "--json").contains("whsec_"))

            let body = #"{"order":"\#(String(repeating: "x", count: 20_000))"}"#
            var results: [String] = []
            for _ in 0..<2 {
                results.append(try await Self.send(body, id: "a", secret: secret, to: root.server).json.text("result"))
            }
            #expect(results == ["CREATED", "DUPLICATE"])
            #expect(
                try await Self.send(
                    body,
                    id: "b",
                    secret: "whsec_" + String(repeating: "A", count: 32),
                    to: root.server
                ).status == 403
            )
            #expect(try await Account(root.server).status("POST", "/thalweg/v1/webhooks/orders", "{}") == 403)
            try await ScheduleTests.expectRuns("RUNNING SKIPPED", of: "orders", root)

            let jobs = try await root.call("POST", "/v2/jobs/activation", Account.activation("work"))["jobs"]
            let job = try #require(jobs.arrayValue?.first)
            #expect(job["variables"]["trigger"]["body"].text("order").count == 20_000)
            try await root.call("POST", "/v2/jobs/\(job.text("jobKey"))/completion")
            #expect(
                try await ScheduleTests.expectRuns("RUNNING", of: "shipping", root)[0].text("runId")
                    == "shipping@orders@a"
            )

            let message = #"{"name":"customer-changed","correlationKey":"7","messageId":"m"}"#
            for _ in 0..<2 { try await root.call("POST", "/v2/messages/publication", message) }
            try await ScheduleTests.expectRuns("RUNNING SKIPPED", of: "customers", root)
            try await Self.checkWebhookOfTenant(root, otherSecret: secret)
        }
    }

    @Test func `the secret of a webhook is stored encrypted, and is of no use without the key`() async throws {
        try await TestServer.with { server in
            let (user, key) = (Account(server), "a-secret-of-more-than-24-bytes")
            let secret = "whsec_" + Data(key.utf8).base64EncodedString()
            let definition = #"{"processDefinitionId":"one-task","webhook":{"secret":"\#(secret)"}}"#
            func save() async throws -> HTTPReply {
                try await user.send("PUT", "/thalweg/v1/schedules/orders", definition)
            }
            try await server.start(ConnectionTests.keys("a", for: server))
            try await server.deploy(Locations.example("one-task"))

            #expect(try await [save(), save()].map { $0.json.text("result") } == ["CREATED", "UNCHANGED"])
            #expect(try await Self.send("{}", id: "a", secret: secret, to: server).status == 200)
            try await server.stop()

            let search = try await run(["grep", "-rlF", "-e", key, "-e", secret, server.folder])
            #expect(search.ending == .exited(1), "\(search)")
            try await server.start()
            for reply in try await [save(), Self.send("{}", id: "b", secret: secret, to: server)] {
                #expect(reply.status == 409 && reply.text.contains("--secrets-key-file"))
            }
        }
    }

    private static func drop(_ name: String, _ content: String, into folder: String) throws {
        try Files.write(Array(content.utf8), to: "\(folder)/\(name)")
    }

    /// Waits until a part of the folder has these files, whatever their claims.
    private static func expect(_ names: [String], in part: String, of folder: String) async throws {
        var found: [String] = []
        _ = try? await eventually("the files") {
            found = Files.names(in: "\(folder)/\(part)").map { String($0.dropFirst(34)) }.sorted()
            return found == names.sorted() ? true : nil
        }
        try #require(found == names.sorted())
    }

    private static let files = #"{"processDefinitionId":"one-task","file":{"pattern":"*.csv","stableFor":"PT1S"}}"#

    @Test func `a dropped file runs once over a crash, and ends up done or failed`() async throws {
        try await TestServer.with { server in
            let (user, folder, options) = (Account(server), "\(server.folder)/in", ["--drop-folder", server.folder])
            try await server.start(options)
            try await user.client("deploy", Locations.example("one-task"))
            try await user.call("PUT", "/thalweg/v1/schedules/in", Self.files)
            try Files.makeFolder(folder)
            for name in ["other.txt", "b.csv.part", "ä 1.csv"] { try Self.drop(name, "abc", into: folder) }
            try FileManager.default.createSymbolicLink(atPath: "\(folder)/link.csv", withDestinationPath: "/etc/passwd")
            try await ScheduleTests.expectRuns("RUNNING", of: "in", user)

            try await server.kill()
            try await server.start(options)
            let jobs = try await user.call("POST", "/v2/jobs/activation", Account.activation("work"))["jobs"]
            let job = try #require(jobs.arrayValue?.first)
            let file = job["variables"]["trigger"]
            #expect(file.text("name") == "ä 1.csv" && Files.text(file.text("path")) == "abc")
            #expect(file.text("sha256") == "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad")
            _ = try await server.complete(job.text("jobKey"))
            try Self.drop("ä 1.csv", "abc", into: folder)
            try await Self.expect(["ä 1.csv", "ä 1.csv"], in: ".done", of: folder)

            for name in ["bad.csv", "gone.csv"] { try Self.drop(name, "d", into: folder) }
            let runs = try await ScheduleTests.expectRuns("COMPLETED SKIPPED RUNNING RUNNING", of: "in", user)
            let gone = try #require(Files.names(in: "\(folder)/.work").first { $0.hasSuffix("gone.csv") })
            try FileManager.default.removeItem(atPath: "\(folder)/.work/\(gone)")
            for run in runs.suffix(2) { try await user.client("cancel", run.text("processInstanceKey")) }

            try await Self.expect(["bad.csv", "bad.csv.error"], in: ".failed", of: folder)
            #expect(
                Files.names(in: folder).filter { $0.first != "." }.sorted() == ["b.csv.part", "link.csv", "other.txt"]
            )
        }
    }

    @Test func `files in a folder that three nodes share run once each, though one node is killed`() async throws {
        try await TestCluster.with { cluster in
            let (shared, names) = (try Locations.temporaryFolder(), (0..<40).map { "\($0).csv" })
            defer { Files.removeTree(shared) }
            let servers = (1...3).map { cluster[$0] }
            for server in servers { try await onOwnThread { try server.launch(["--drop-folder", shared]) } }
            for node in 1...3 { try await cluster.untilHealthy(node) }
            let user = Account(servers[1])
            try await user.client("deploy", Locations.example("one-task"))
            try await user.client("schedules", "apply", "-", input: #"{"schedules":{"in":\#(Self.files)}}"#)
            try Files.makeFolder("\(shared)/in")

            for name in names { try Self.drop(name, name, into: "\(shared)/in") }
            try await Self.expect(names, in: ".work", of: "\(shared)/in")
            try await servers[0].kill()
            _ = try await eventually("all files to be done") {
                let reply = try await user.send(
                    "POST",
                    "/v2/jobs/activation",
                    Account.activation("work").replacing("60000", with: "5000")
                )
                for job in reply.json["jobs"].arrayValue ?? [] { _ = try await servers[1].complete(job.text("jobKey")) }
                return Files.names(in: "\(shared)/in/.done").count == names.count ? true : nil
            }

            try await ScheduleTests.expectRuns(names.map { _ in "COMPLETED" }.joined(separator: " "), of: "in", user)
        }
    }
}
