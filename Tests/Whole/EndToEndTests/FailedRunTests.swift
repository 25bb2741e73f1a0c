import JSON
import ProcessKit
import Testing

/// Runs of schedules that stop at an incident, here in a called instance.
@Suite(.timeLimit(.minutes(10))) struct FailedRunTests {
    private static let schedule = "/thalweg/v1/schedules/export"

    private static func withSchedule(_ properties: String, _ body: (Account) async throws -> Void) async throws {
        let folder = try Files.makeTemporaryFolder()
        defer { Files.removeTree(folder) }
        try Files.write("name: outer\nsteps: [call: inner]".utf8, to: "\(folder)/outer.bundle.yaml")
        try Files.write("name: inner\nsteps: [job: send]".utf8, to: "\(folder)/inner.bundle.yaml")
        try await TestServer.with { server in
            try await server.start(["--test-clock"])
            let user = Account(server)
            try await user.client("deploy", "\(folder)/outer.bundle.yaml", "\(folder)/inner.bundle.yaml")
            try await Self.moveClock(of: user, toMinute: 30)
            let definition = #"{"processDefinitionId":"outer","cron":"@hourly","timeZone":"UTC",\#(properties)}"#
            try await user.call("PUT", Self.schedule, definition)
            try await user.call("POST", "\(Self.schedule)/runs")
            try await body(user)
        }
    }

    /// Minutes count from the start of 2099.
    private static func moveClock(of user: Account, toMinute minute: Int) async throws {
        try await user.call("PUT", "/v2/clock", #"{"timestamp":\#(4_070_908_800_000 + minute * 60_000)}"#)
    }

    private static func endJob(by outcome: String, _ body: String, _ user: Account) async throws {
        let job = try await eventually("a job") {
            let request = #"{"type":"send","timeout":36000000,"maxJobsToActivate":1,"requestTimeout":-1}"#
            return try await user.call("POST", "/v2/jobs/activation", request)["jobs"].arrayValue?.first
        }
        try await user.call("POST", "/v2/jobs/\(job.text("jobKey"))/\(outcome)", body)
    }

    private static func awaitAlarm(isOpen: Bool, _ user: Account) async throws {
        _ = try await eventually("the alarm to be \(isOpen ? "raised" : "cleared")", within: .seconds(180)) {
            try await user.send("GET", "/thalweg/v1/alarms").text.contains("schedule-export") == isOpen ? true : nil
        }
    }

    @Test func `a failed run raises an alarm, and holds up later runs until it is canceled`() async throws {
        try await Self.withSchedule(#""overlap":"skip""#) { user in
            try await Self.endJob(by: "failure", #"{"retries":0}"#, user)
            try await Self.moveClock(of: user, toMinute: 60)

            let runs = try await ScheduleTests.expectRuns("RUNNING SKIPPED", of: "export", user)
            try await Self.awaitAlarm(isOpen: true, user)
            try await user.client("cancel", runs[0].text("processInstanceKey"))
            try await Self.awaitAlarm(isOpen: false, user)
        }
    }

    @Test func `a schedule that continues starts its queued run, whose success clears the alarm`() async throws {
        try await Self.withSchedule(#""overlap":"queue-one","onFailure":"continue""#) { user in
            try await Self.moveClock(of: user, toMinute: 60)
            try await ScheduleTests.expectRuns("RUNNING QUEUED", of: "export", user)

            try await Self.endJob(by: "failure", #"{"retries":0}"#, user)

            try await ScheduleTests.expectRuns("RUNNING RUNNING", of: "export", user)
            try await Self.awaitAlarm(isOpen: true, user)
            try await Self.moveClock(of: user, toMinute: 65)
            try await Self.endJob(by: "completion", "{}", user)
            try await ScheduleTests.expectRuns("RUNNING COMPLETED", of: "export", user)
            try await Self.awaitAlarm(isOpen: false, user)
        }
    }
}
