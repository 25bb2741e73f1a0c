import Foundation
import JSON
import ProcessKit
import Testing
import Tiers

/// Schedules on real servers, whose clock the tests move.
@Suite(.timeLimit(.minutes(10))) struct ScheduleTests {
    private static let examples = "\(Locations.package)/docs/examples/schedules"
    private static let root = "/thalweg/v1"

    private static func moveClock(of user: Account, to time: String) async throws {
        let seconds = try Date(time, strategy: .iso8601).timeIntervalSince1970
        try await user.call("PUT", "/v2/clock", #"{"timestamp":\#(Int(seconds) * 1_000)}"#)
    }

    /// Waits until the runs are in these states.
    @discardableResult
    static func expectRuns(_ states: String, of name: String, _ user: Account) async throws -> [JSONValue] {
        var found: [JSONValue] = []
        do {
            return try await eventually("the runs \(states)") {
                let filter = #"{"filter":{"scheduleName":"\#(name)"}}"#
                found = try await user.call("POST", "\(root)/schedule-runs/search", filter).items
                // Another group reports the instance of a run a moment after its start.
                let isStarting = found.contains { $0.text("state") == "RUNNING" && $0["processInstanceKey"] == .null }
                return !isStarting && found.map { $0.text("state") }.joined(separator: " ") == states ? found : nil
            }
        } catch {
            throw Failure("\(error). Last seen: \(found.map { $0.text("state") })")
        }
    }

    @Test func `the report of the docs runs, skips, misses, survives a crash and is back-filled`() async throws {
        try await TestServer.with { server in
            try await server.start(["--test-clock"])
            let user = Account(server)
            try await user.client("deploy", Locations.example("one-task"))
            // A Thursday; Tuesday, the 6th, is Epiphany.
            try await Self.moveClock(of: user, to: "2099-01-01T12:00:00Z")
            let files = ["calendars", "report"].map { "\(Self.examples)/\($0).yaml" }
            #expect(
                try await user.client("schedules", "apply", files[0], files[1]).hasSuffix("schedule report created\n")
            )
            #expect(try await user.client("schedules", "apply", files[1]) == "schedule report unchanged\n")
            #expect(try await user.client("schedules", "preview", "report").contains("holiday: Heilige Drei Könige"))

            try await Self.moveClock(of: user, to: "2099-01-02T06:30:00Z")
            let run = try await Self.expectRuns("RUNNING", of: "report", user)[0]
            let instance = try await user.call("GET", "/v2/process-instances/\(run.text("processInstanceKey"))")
            #expect(instance.text("businessId") == "report@2099-01-02T06:30:00Z")
            #expect(try await user.search("variables").map { $0.text("name") }.sorted() == ["recipients", "schedule"])
            try await server.kill()
            let ahead = try Date("2099-01-02T07:00:00Z", strategy: .iso8601).timeIntervalSinceNow
            try await server.start(["--test-clock", "--clock-ahead", "\(Int(ahead) / 60)m"])
            _ = try await server.complete(server.activateOne("work"))
            try await Self.expectRuns("COMPLETED", of: "report", user)

            try await Self.moveClock(of: user, to: "2099-01-08T09:00:00Z")
            let runs = try await Self.expectRuns("COMPLETED MISSED RUNNING", of: "report", user)
            #expect(runs[1].integer("count") == 2 && runs[2].text("cause") == "CATCH_UP")
            #expect(
                try await user.client("schedules", "runs", "--state", "missed").contains("(2 times, until 2099-01-07")
            )
            let backfill = try await user.client(
                "schedules",
                "backfill",
                "report",
                "--from=2099-01-01",
                "--until=2099-01-09"
            )
            #expect(backfill == "2 queued, 2 already run\n")
            try await user.client("cancel", runs[2].text("processInstanceKey"))
            try await Self.expectRuns("COMPLETED MISSED CANCELED RUNNING QUEUED", of: "report", user)

            try await user.client("schedules", "pause", "report", "--reason", "moving", "--drop-queued")
            #expect(try await user.client("schedules").contains("PAUSED"))
            _ = try await eventually("the alarm and its figure") {
                let metrics = try await user.send("GET", "/metrics").text
                let wanted = [
                    "thalweg_schedule_runs_lost 2", "thalweg_schedule_overdue_seconds 0", #"kind="runs-missed""#,
                ]
                return wanted.allSatisfy(metrics.contains) ? true : nil
            }
        }
    }

    @Test func `a later run cancels the one before, and one whose process is gone fails`() async throws {
        try await TestServer.with { server in
            try await server.start(["--test-clock", "--groups", "3"])
            let user = Account(server)
            try await user.client("deploy", Locations.example("one-task"))
            try await Self.moveClock(of: user, to: "2099-01-01T00:30:00Z")
            let definition =
                #"{"processDefinitionId":"one-task","cron":"@hourly","timeZone":"UTC","overlap":"cancel-other"}"#
            try await user.call("PUT", "\(Self.root)/schedules/s", definition)
            let first = try await user.send("POST", "\(Self.root)/schedules/s/runs", key: "once")
            #expect(try await user.send("POST", "\(Self.root)/schedules/s/runs", key: "once").body == first.body)
            #expect(try await user.status("POST", "\(Self.root)/schedules/s/runs") == 409)

            try await Self.moveClock(of: user, to: "2099-01-01T01:00:00Z")
            let runs = try await Self.expectRuns("CANCELED RUNNING", of: "s", user)
            #expect(try await server.instanceState(first.json.text("processInstanceKey")) == "TERMINATED")

            try await user.client("cancel", runs[1].text("processInstanceKey"))
            let key = try #require(try await user.search("process-definitions").first).text("processDefinitionKey")
            try await user.call("POST", "/v2/resources/\(key)/deletion")
            try await Self.moveClock(of: user, to: "2099-01-01T02:00:00Z")
            let failed = try await Self.expectRuns("CANCELED CANCELED FAILED", of: "s", user)[2]
            #expect(failed.text("reason").contains("deploy it first"))
        }
    }

    @Test func `schedules and calendars belong to their tenant, and a reader changes none`() async throws {
        try await TestServer.withLogin(["--multi-tenancy"]) { root in
            for tenant in ["north", "south"] { try await root.client("tenants", "create", tenant) }
            let owner = try await root.user("owner", in: "tenants/north", "roles/developer")
            let reader = try await root.user("reader", in: "tenants/north", "roles/reader")
            let spy = try await root.user("spy", in: "tenants/south", "roles/developer")
            try await owner.client("deploy", Locations.example("one-task"), "--tenant", "north")
            let files = ["calendars", "report"].map { "\(Self.examples)/\($0).yaml" }

            try await owner.client("schedules", "apply", files[0], files[1], "--tenant", "north")
            try await owner.client("schedules", "run", "report", "--tenant", "north")

            for (collection, count) in [("schedules", 1), ("calendars", 2), ("schedule-runs", 1)] {
                #expect(try await reader.call("POST", "\(Self.root)/\(collection)/search").items.count >= count)
                #expect(try await spy.call("POST", "\(Self.root)/\(collection)/search").items == [])
            }
            #expect(try await reader.client("schedules", "show", "report", "--tenant", "north").contains("30 7 * * *"))
            for path in ["schedules/report", "calendars/de-by"].map({ "\(Self.root)/\($0)?tenantId=north" }) {
                #expect(try await spy.status("GET", path) == 404)
                #expect(try await spy.status("DELETE", path) == 403)
                #expect(try await reader.status("DELETE", path) == 403)
            }
            #expect(
                try await spy.status("POST", "\(Self.root)/schedule-preview?tenantId=north", #"{"name":"report"}"#)
                    == 403
            )
            #expect(try await owner.status("DELETE", "\(Self.root)/schedules/report?tenant=north") == 400)
        }
    }

    /// A long run checks every zone from 2020 to 2040.
    @Test func `instants are those of cronsim, and holidays those of the package holidays`() async throws {
        try await TestServer.with { server in
            try await server.start()
            try await Account(server).client("schedules", "apply", "\(Self.examples)/calendars.yaml")
            let script = "\(Locations.package)/Tests/Whole/EndToEndTests/Python/schedules_test.py"
            let options = Tier.isLong ? ["--all"] : []

            let result = try await run([Locations.python, script, server.url] + options, seconds: 590)

            #expect(result.ending == .exited(0), "\(result)")
        }
    }
}
