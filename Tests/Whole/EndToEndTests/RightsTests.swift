import Foundation
import JSON
import ProcessKit
import Testing

/// What roles, grants and tenants allow, and what the audit log says of it.
@Suite(.timeLimit(.minutes(10))) struct RightsTests {
    /// Somebody may change instances in all three groups, and in none from the moment that the grant is deleted.
    private static func expectRevocation(toReachGroupsOf keys: [String], _ root: Account) async throws {
        #expect(Set(keys.map { (Int64($0) ?? 0) >> 51 }) == [1, 2, 3])
        let editor = try await root.user("editor")
        let grant = try await root.grant("editor", "PROCESS_DEFINITION", "one-task", "UPDATE_PROCESS_INSTANCE")
        let (paths, body) = (keys.map { "/v2/element-instances/\($0)/variables" }, #"{"variables":{"a":1}}"#)
        for path in paths { try await editor.call("PUT", path, body) }

        try await root.call("DELETE", "/v2/authorizations/\(grant)")

        for path in paths { #expect(try await editor.status("PUT", path, body) == 403, "\(path)") }
    }

    @Test func `each ready role does its own work and no other`() async throws {
        try await TestServer.withLogin { root in
            try await root.client("groups", "create", "clerks")
            let developer = try await root.user("developer", in: "roles/developer")
            let keeper = try await root.user("keeper", in: "roles/operator")
            let reader = try await root.user("reader", in: "roles/reader")
            let worker = try await root.user("worker", in: "roles/worker:work")
            let clerk = try await root.user("clerk", in: "roles/task-worker", "groups/clerks")
            let idle = try await root.user("idle", in: "roles/task-worker")

            try await developer.client("deploy", Locations.example("one-task"), Locations.model("guarded"))
            let (short, long) = (try await developer.start("one-task"), try await keeper.start("guarded"))

            let foreignJob = try #require(try await reader.search("jobs", #"{"type":"guarded-work"}"#).first).text(
                "jobKey"
            )
            #expect(try await worker.status("POST", "/v2/jobs/activation", Account.activation("guarded-work")) == 403)
            #expect(try await worker.status("POST", "/v2/jobs/\(foreignJob)/completion") == 403)
            #expect(try await worker.search("variables") == [])
            let jobs = try await worker.call("POST", "/v2/jobs/activation", Account.activation("work"))["jobs"]
            try await worker.call("POST", "/v2/jobs/\(try #require(jobs.arrayValue?.first).text("jobKey"))/completion")
            #expect(try await reader.call("GET", "/v2/process-instances/\(short)").text("state") == "COMPLETED")

            let task =
                "/v2/user-tasks/" + (try #require(try await clerk.search("user-tasks").first).text("userTaskKey"))
            #expect(try await idle.search("user-tasks") == [])
            let guess = #"{"processInstanceVariables":[{"name":"pin","value":{"$like":"*s3*"}}]}"#
            #expect(try await clerk.search("user-tasks", guess) == [])
            #expect(try await reader.search("user-tasks", guess).count == 1)
            #expect(try await idle.status("POST", "\(task)/completion") == 403)
            #expect(try await clerk.status("POST", "\(task)/assignment", #"{"assignee":"idle"}"#) == 403)
            try await clerk.call("POST", "\(task)/assignment", #"{"assignee":"clerk"}"#)
            #expect(try await clerk.call("GET", task).text("assignee") == "clerk")
            try await clerk.call("POST", "\(task)/completion")

            #expect(try await reader.status("POST", "/v2/process-instances/\(long)/cancellation") == 403)
            #expect(try await developer.status("POST", "/v2/process-instances/\(long)/suspension") == 403)
            #expect(try await developer.status("POST", "/thalweg/v1/cluster/placement/pause") == 403)
            #expect(try await keeper.status("POST", "/v2/deployments") == 403)
            #expect(try await keeper.status("PUT", "/v2/roles/admin/users/keeper") == 403)
            try await keeper.call("POST", "/v2/process-instances/\(long)/suspension")
            try await keeper.call("POST", "/v2/process-instances/\(short)/deletion")
        }
    }

    @Test func `whoever may not read instances cannot delete their definition from under them`() async throws {
        try await TestServer.withLogin(["--groups", "3"]) { root in
            try await root.client("deploy", Locations.example("one-task"))
            let definition = try #require(try await root.search("process-definitions").first)
            let deletion = "/v2/resources/\(definition.text("processDefinitionKey"))/deletion"
            let (cleaner, other) = (try await root.user("cleaner"), try await root.user("other"))
            try await root.grant("cleaner", "RESOURCE", "one-task", "DELETE_PROCESS")
            try await root.grant("other", "RESOURCE", "guarded", "DELETE_PROCESS")
            var keys: [String] = []
            for _ in 0..<3 { keys.append(try await root.start("one-task")) }
            try await Self.expectRevocation(toReachGroupsOf: keys, root)
            // The first group sees its own instances. One of the last is left.
            let last = try #require(keys.max())
            for key in keys where key != last {
                try await root.call("POST", "/v2/process-instances/\(key)/cancellation")
            }

            #expect(try await cleaner.status("POST", deletion) == 409)
            #expect(try await other.status("POST", deletion) == 403)

            try await root.call("POST", "/v2/process-instances/\(last)/cancellation")
            #expect(try await cleaner.call("POST", deletion)["batchOperation"] == .null)
        }
    }

    @Test func `a worker with a grant for one process gets its jobs, and keeps no other from anybody`() async throws {
        try await TestServer.withLogin { root in
            let twin = "\(root.server.folder)/twin.bpmn"
            try String(decoding: try Locations.contents(Locations.example("one-task")), as: UTF8.self)
                .replacing("one-task", with: "twin").write(toFile: twin, atomically: true, encoding: .utf8)
            try await root.client("deploy", Locations.example("one-task"), twin)
            let worker = try await root.user("worker")
            try await root.grant("worker", "PROCESS_DEFINITION", "twin", "UPDATE_PROCESS_INSTANCE")
            @Sendable func take(_ account: Account, wait: Int = -1) async throws -> [JSONValue] {
                let answer = try await account.call(
                    "POST",
                    "/v2/jobs/activation",
                    Account.activation("work", wait: wait)
                )
                return answer["jobs"].arrayValue ?? []
            }

            async let own = take(worker, wait: 50_000)
            #expect(try await take(worker, wait: 1) == [])
            async let foreign = take(root, wait: 50_000)
            _ = try await root.start("one-task")
            #expect(try await foreign.map { $0.text("processDefinitionId") } == ["one-task"])
            for _ in 0..<20 { _ = try await root.start("one-task") }
            _ = try await root.start("twin")

            let jobs = try await own
            #expect(jobs.map { $0.text("processDefinitionId") } == ["twin"])
            try await worker.call("POST", "/v2/jobs/\(try #require(jobs.first).text("jobKey"))/completion")
            #expect(try await take(worker) == [])
            #expect(try await take(root).count == 5)
        }
    }

    @Test func `a tenant sees the cluster's variables, and changes only its own`() async throws {
        try await TestServer.withLogin(["--multi-tenancy"]) { root in
            try await root.client("tenants", "create", "north")
            let user = try await root.user("north", in: "tenants/north", "roles/operator")
            let (global, body) = ("/v2/cluster-variables/global", #"{"name":"host","value":1}"#)
            try await root.call("POST", global, body)

            try await user.call("POST", "/v2/cluster-variables/tenants/north", body)

            #expect(try await user.search("cluster-variables").map { $0.text("scope") } == ["GLOBAL", "TENANT"])
            #expect(try await user.status("PUT", "\(global)/host", #"{"value":2}"#) == 403)
            #expect(try await user.status("POST", "/v2/cluster-variables/tenants/south", body) == 403)
            let listener = #"{"id":"a","type":"a","eventTypes":["all"]}"#
            #expect(try await user.status("POST", "/v2/global-task-listeners", listener) == 403)
        }
    }

    @Test func `a token cannot make another, and an idempotency key is its sender's alone`() async throws {
        try await TestServer.withLogin { root in
            try await root.client("deploy", Locations.example("one-task"))
            let ada = try await root.user("ada", in: "roles/developer")
            let eve = try await root.user("eve", in: "roles/developer")
            func start(_ account: Account) async throws -> String {
                let body = #"{"processDefinitionId":"one-task"}"#
                return try await account.send("POST", "/v2/process-instances", body, key: "k").json.text(
                    "processInstanceKey"
                )
            }

            let keys = [try await start(ada), try await start(eve), try await start(ada)]

            #expect(keys[0] == keys[2] && keys[0] != keys[1] && !keys.contains(""))
            #expect(try await ada.status("POST", "/thalweg/v1/tokens") == 403)
            #expect(try await ada.status("PUT", "/v2/users/ada", #"{"password":"taken over"}"#) == 403)
        }
    }

    @Test func `a worker that waits for jobs is cut off when its token is revoked`() async throws {
        try await TestServer.withLogin { root in
            try await root.client("deploy", Locations.example("one-task"))
            let worker = try await root.user("worker", in: "roles/worker")
            async let poll = worker.send("POST", "/v2/jobs/activation", Account.activation("work", wait: 50_000))
            _ = try await eventually("a waiting worker") {
                let lines = try await root.send("GET", "/metrics").text.split(separator: "\n")
                return lines.contains { $0.hasPrefix("thalweg_waiting_activations") && $0.hasSuffix(" 1") } ? true : nil
            }

            try await root.client("tokens", "revoke", worker.token)
            _ = try await root.start("one-task")

            let reply = try await poll
            #expect(reply.status == 504 && !reply.text.contains("s3cr3t"), "\(reply)")
        }
    }

    @Test func `jobs, messages, signals and batch operations stay within their tenant`() async throws {
        try await TestServer.withLogin(["--multi-tenancy"]) { root in
            var users: [Account] = []
            for tenant in ["north", "south"] {
                try await root.client("tenants", "create", tenant)
                let user = try await root.user(tenant, in: "tenants/\(tenant)", "roles/developer", "roles/operator")
                try await user.client("deploy", Locations.model("guarded"), "--tenant", tenant)
                try await user.client("start", "guarded", "--tenant", tenant)
                users.append(user)
            }
            let (north, south) = (users[0], users[1])
            let scope = try #require(try await north.search("process-instances").first).text("processInstanceKey")

            for (path, body) in [
                ("messages/publication", #"{"name":"paid","correlationKey":"k","tenantId":"north"}"#),
                ("messages/correlation", #"{"name":"paid","correlationKey":"k","tenantId":"north"}"#),
                ("signals/broadcast", #"{"signalName":"bell","tenantId":"north"}"#),
                ("process-instances", #"{"processDefinitionId":"guarded","tenantId":"north"}"#),
                ("conditionals/evaluation", #"{"variables":{},"tenantId":"north"}"#),
                ("jobs/activation", Account.activation("guarded-work", more: #","tenantIds":["south","north"]"#)),
                ("jobs/activation", Account.activation("guarded-work")),
            ] {
                #expect(try await south.status("POST", "/v2/\(path)", body) == 403, "\(body)")
            }
            let peek = #"{"expression":"=pin","scopeKey":"\#(scope)","tenantId":"south"}"#
            #expect(try await south.status("POST", "/v2/expression/evaluation", peek) == 404)
            let assigned = Account.activation("guarded-work", more: #","tenantFilter":"ASSIGNED""#)
            let jobs = try await south.call("POST", "/v2/jobs/activation", assigned)["jobs"].arrayValue
            #expect(jobs?.map { $0.text("tenantId") } == ["south"])
            try await south.client("signal", "bell", "--tenant", "south")
            try await south.client("publish", "paid", "--correlation-key", "k", "--tenant", "south")
            for collection in ["signal-subscriptions", "message-subscriptions"] {
                #expect(try await root.search(collection).map { $0.text("tenantId") } == ["north"])
            }
            try await south.call("POST", "/v2/process-instances/cancellation", #"{"filter":{}}"#)
            #expect(try await south.search("batch-operation-items").count == 1)
            #expect(try await north.search("batch-operation-items") == [])
            #expect(try await north.search("process-instances").map { $0.text("state") } == ["ACTIVE"])
            #expect(try await root.client("jobs", "--tenant", "north", "--json").split(separator: "\n").count == 1)

            try await root.client("tenants", "quota", "south", "--requests-per-second", "1")
            _ = try await eventually("a request over the quota") {
                try await south.status("GET", "/v2/topology") == 429 ? true : nil
            }
            for _ in 0..<5 { try await north.call("GET", "/v2/topology") }
        }
    }

    @Test func `a user over the rate limit is refused, and another is served`() async throws {
        try await TestServer.withLogin { root in
            let ada = try await root.user("ada", in: "roles/reader")
            try await root.server.stop()
            try await root.server.start(["--auth", "--user-rate-limit", "1"])

            _ = try await eventually("a request over the limit") {
                try await ada.status("GET", "/v2/topology") == 429 ? true : nil
            }

            #expect(try await root.status("GET", "/v2/topology") == 200)
        }
    }

    @Test func `the audit log says who did what, counts refusals, and can be verified`() async throws {
        try await TestServer.withLogin { root in
            let server = root.server
            let ada = try await root.user("ada", in: "roles/developer")
            try await ada.client("deploy", Locations.example("one-task"))
            let instance = try await ada.start("one-task")
            for _ in 0..<5 { #expect(try await ada.status("DELETE", "/v2/users/root") == 403) }
            let hidden = try await root.call("POST", "/thalweg/v1/tokens?dryRun=true").text("tokenId")
            try await server.stop()
            try await server.start(["--auth"])

            let entries = try await root.search("audit-logs")

            func lines(_ entries: [JSONValue]) -> [String] {
                let names = [
                    "actorId", "source", "operationType", "entityType", "entityKey", "relatedEntityKey", "result",
                ]
                return entries.map { entry in names.map { entry.text($0) }.joined(separator: "|") }
            }
            #expect(lines(entries).contains("root|127.0.0.1|ASSIGN|ROLE|developer|ada|SUCCESS"), "\(lines(entries))")
            #expect(lines(entries).contains("ada|127.0.0.1|CREATE|PROCESS_INSTANCE|\(instance)||SUCCESS"))
            #expect(lines(entries).contains("root|127.0.0.1|CREATE|USER|\(hidden)|root|SUCCESS"))
            let refusals = entries.filter { $0.integer("status") == 403 }.compactMap { $0.integer("count") }
            #expect(refusals == [1, 4])
            #expect(!String(decoding: JSONValue.array(entries).serialized(), as: UTF8.self).contains("s3cr3t"))
            #expect(try await root.client("audit", "list", "--failed").contains("4 × DELETE"))
            let anchor = try #require(entries.last).text("hash")
            #expect(try await root.client("audit", "verify", "--anchor", anchor).contains("are intact"))
            await #expect(throws: Failure.self) { try await root.client("audit", "verify", "--anchor", "0") }
        }
    }
}
