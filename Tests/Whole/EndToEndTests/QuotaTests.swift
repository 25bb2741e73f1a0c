import Foundation
import JSON
import ProcessKit
import Testing

/// What a tenant may keep, and what one tenant's keys and numbers tell another.
@Suite(.timeLimit(.minutes(10))) struct QuotaTests {
    private static let instances = "/v2/process-instances"

    /// A developer in each of the tenants `north` and `south`, which have the process `one-task`.
    private static func withTenants(
        _ options: [String] = [],
        _ body: (_ root: Account, _ north: Account, _ south: Account) async throws -> Void
    ) async throws {
        try await TestServer.withLogin(["--multi-tenancy"] + options) { root in
            var users: [Account] = []
            for tenant in ["north", "south"] {
                try await root.client("tenants", "create", tenant)
                users.append(try await root.user(tenant, in: "tenants/\(tenant)", "roles/developer"))
                try await root.client("deploy", Locations.example("one-task"), "--tenant", tenant)
            }
            try await body(root, users[0], users[1])
        }
    }

    private static func creation(_ tenant: String, bytes: Int = 0) -> String {
        let value = String(repeating: "x", count: bytes)
        return #"{"processDefinitionId":"one-task","tenantId":"\#(tenant)","variables":{"a":"\#(value)"}}"#
    }

    private static func usage(of tenant: String, _ root: Account) async throws -> JSONValue {
        try await root.call("GET", "/thalweg/v1/tenants/\(tenant)/quota")["usage"]
    }

    @Test func `a tenant runs no more instances than its quota, in all groups together`() async throws {
        try await Self.withTenants(["--groups", "3"]) { root, north, south in
            try await root.client("tenants", "quota", "north", "--running-instances", "3")
            try await root.client("tenants", "quota", "north", "--requests-per-second", "100000")
            var keys: [String] = []
            for _ in 0..<3 { keys.append(try await north.start("one-task", tenant: "north")) }

            let refused = try await north.send("POST", Self.instances, Self.creation("north"))

            #expect(refused.status == 429 && refused.text.contains("3 running instances"), "\(refused)")
            #expect(try await root.status("POST", Self.instances, Self.creation("north")) == 429)
            #expect(try await south.status("POST", Self.instances, Self.creation("north")) == 403)
            for _ in 0..<4 { _ = try await south.start("one-task", tenant: "south") }
            #expect(try await root.client("tenants", "quota", "north").contains("running instances: 3 (now 3)"))

            try await north.call("POST", "\(Self.instances)/\(keys[0])/cancellation")
            _ = try await eventually("room for one more") {
                try await north.status("POST", Self.instances, Self.creation("north")) == 200 ? true : nil
            }
            #expect(try await north.status("POST", Self.instances, Self.creation("north")) == 429)

            try await root.client("tenants", "quota", "north", "--running-instances", "0")
            try await north.call("POST", Self.instances, Self.creation("north"))
        }
    }

    @Test func `a tenant at its quota of bytes gets no new work in, and can finish the old`() async throws {
        try await Self.withTenants(["--groups", "2"]) { root, north, south in
            let files = Int64(try Locations.contents(Locations.example("one-task")).count)
            try await root.client("tenants", "quota", "north", "--stored-bytes", "100000")
            func message(lasting: Int, bytes: Int) -> String {
                let variables = #"{"a":"\#(String(repeating: "x", count: bytes))"}"#
                return #"{"name":"a","tenantId":"north","timeToLive":\#(lasting),"variables":\#(variables)}"#
            }
            try await north.call("POST", Self.instances, Self.creation("north", bytes: 60_000))
            try await south.call("POST", Self.instances, Self.creation("south", bytes: 200_000))
            // The name, and the value in quotes.
            #expect(try await Self.usage(of: "north", root)["storedBytes"] == .int(files + 60_003))
            try await north.call("POST", "/v2/messages/publication", message(lasting: 600_000, bytes: 30_000))

            let refused = try await north.send("POST", Self.instances, Self.creation("north", bytes: 20_000))

            #expect(refused.status == 429 && refused.text.contains("100000 stored bytes"), "\(refused)")
            #expect(
                try await north.status("POST", "/v2/messages/publication", message(lasting: 1, bytes: 20_000)) == 429
            )
            let file = "\(root.server.folder)/large.txt"
            try String(repeating: "x", count: 20_000).write(toFile: file, atomically: true, encoding: .utf8)
            await #expect(throws: Failure.self) { try await north.client("deploy", file, "--tenant", "north") }
            try await north.call("POST", "/v2/messages/publication", message(lasting: 0, bytes: 20_000))

            let activation = Account.activation("work", more: #","tenantIds":["north"]"#)
            let job = try #require(
                try await north.call("POST", "/v2/jobs/activation", activation)["jobs"].arrayValue?.first
            )
            try await north.call("POST", "/v2/jobs/\(job.text("jobKey"))/completion")
            #expect(try await Self.usage(of: "north", root)["runningInstances"] == .int(0))
            try await north.client("deploy", file, "--tenant", "north")

            var stored = try #require(try await Self.usage(of: "north", root).integer("storedBytes"))
            for (collection, body) in [
                ("calendars", #"{"workdays":["MON"]}"#), ("connections", #"{"type":"plain","settings":{"a":"b"}}"#),
                ("schedules", #"{"processDefinitionId":"one-task","at":"2999-01-01","timeZone":"UTC"}"#),
            ] {
                try await root.call("PUT", "/thalweg/v1/\(collection)/a?tenantId=north", body)
                let now = try #require(try await Self.usage(of: "north", root).integer("storedBytes"))
                #expect(now > stored, "\(collection)")
                stored = now
            }
        }
    }

    @Test func `neither idempotency keys nor metrics tell of another tenant`() async throws {
        try await Self.withTenants { root, north, south in
            let first = try await north.send("POST", Self.instances, Self.creation("north"), key: "k")

            let same = try await south.send("POST", Self.instances, Self.creation("north"), key: "k")
            let own = try await south.send("POST", Self.instances, Self.creation("south"), key: "k")

            #expect(
                [first.status, same.status, own.status] == [200, 403, 200] && own.json.text("tenantId") == "south"
            )
            try await north.call(
                "POST",
                "/v2/jobs/activation",
                Account.activation("secret-type", more: #","tenantIds":["north"]"#)
            )
            #expect(try await south.status("GET", "/metrics") == 403)
            let metrics = try await root.send("GET", "/metrics").text
            #expect(metrics.contains("thalweg_http_requests_total"))
            for name in ["north", "south", "one-task", "secret-type"] { #expect(!metrics.contains(name)) }

            try await north.deployBuiltIn(tenant: "north")
            for name in ["a", "b"] {
                _ = try await north.begin("alarm", "{}", tenant: "north")
                try await root.holdJob("thalweg:alarm", tenant: "north", andPost: #""name":"\#(name)""#, to: "alarm")
            }
            // A server counts waiting jobs when it starts, and then only every ten seconds.
            try await root.server.stop()
            try await root.server.start(["--auth", "--multi-tenancy"])
            let later: String = try await eventually("both alarms and the waiting jobs") {
                let alarms = try await root.send("GET", "/thalweg/v1/alarms").json["items"].arrayValue ?? []
                let text = try await root.send("GET", "/metrics").text
                let raised = alarms.filter { $0.text("kind") == "process" }
                return raised.count == 2 && text.contains("thalweg_jobs_waiting{") ? text : nil
            }
            let series = later.split(separator: "\n").filter { $0.hasPrefix(#"thalweg_alarm{kind="process""#) }
            #expect(series.count == 1 && later.contains(#"thalweg_jobs_waiting{type="*"}"#))
            #expect(!later.contains("north") && !later.contains(#"type="work""#))
        }
    }

    @Test func `the metric of a failed run names neither its tenant nor its schedule`() async throws {
        try await Self.withTenants { root, _, _ in
            let (schedule, query) = ("/thalweg/v1/schedules/payroll", "?tenantId=north")
            let definition = #"{"processDefinitionId":"one-task","at":"2999-01-01","timeZone":"UTC"}"#
            try await root.call("PUT", schedule + query, definition)
            try await root.call("POST", schedule + "/runs" + query, "{}")
            let job: String = try await eventually("the run's job") {
                try await root.send("POST", "/v2/jobs/search", "{}").json["items"].arrayValue?.first?.text("jobKey")
            }

            try await root.call("POST", "/v2/jobs/\(job)/failure", #"{"retries":0}"#)

            let metrics: String = try await eventually("the alarm", within: .seconds(180)) {
                let text = try await root.send("GET", "/metrics").text
                return text.contains(#"thalweg_alarm{kind="run-failed""#) ? text : nil
            }
            #expect(!metrics.contains("north") && !metrics.contains("payroll"))
        }
    }
}
