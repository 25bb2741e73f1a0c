import Foundation
import JSON
import ProcessKit

/// Many schedules: all due at once, and none due.
struct SchedulesMeasurement {
    let options: BenchOptions
    let launcher: ServerLauncher

    /// - Parameter timing: members of their definitions.
    private static func create(_ name: String, count: Int, of model: Model, _ timing: String, port: UInt16) throws {
        let definition = #"{"processDefinitionId":"\#(model.processID)","timeZone":"Europe/Berlin",\#(timing)}"#
        let (threads, senders, hasFailed) = (ThreadGroup(), 32, Latch())
        for sender in 0..<senders {
            threads.start("schedules") {
                let connection = HTTPConnection(HTTPAddress(port: port))
                for number in stride(from: sender, to: count, by: senders) {
                    let reply = try? connection.send(.put("/thalweg/v1/schedules/\(name)-\(number)", definition))
                    guard reply?.isSuccess == true else { return hasFailed.set() }
                }
            }
        }
        guard threads.join(seconds: 1_200), !hasFailed.value else { throw BenchError("Expected saved schedules") }
    }

    /// The newest runs that have started: their ids, and how late each was.
    private static func runs(_ limit: Int, port: UInt16) throws -> (ids: [String], delays: LatencyHistogram) {
        let search = #"{"sort":[{"field":"runKey","order":"DESC"}],"page":{"limit":\#(limit)}}"#
        let reply = try HTTPConnection.send(
            .post("/thalweg/v1/schedule-runs/search", search),
            to: HTTPAddress(port: port)
        )
        let style = Date.ISO8601FormatStyle(includingFractionalSeconds: true)
        var (ids, delays) = ([String](), LatencyHistogram())
        for run in reply.json["items"].arrayValue ?? [] where !run["startDate"].isNull {
            let (due, start) = (try style.parse(run.text("scheduledDate")), try style.parse(run.text("startDate")))
            ids.append(run.text("runId"))
            delays.record(.nanoseconds(seconds: start.timeIntervalSince(due)))
        }
        return (ids, delays)
    }

    /// The leader is killed just before the instant, so that every run waits for the fail-over.
    func burst(_ report: inout Report) throws {
        let places = [NodePlace(), NodePlace(), NodePlace()]
        let cluster = try ThalwegCluster(self.launcher, at: places)
        defer { cluster.stop() }
        let (model, count) = (try Model(path: self.options.model), self.options.scaled(1_000))
        _ = try cluster.deploy(model)
        let instant = Date(timeIntervalSince1970: Date().timeIntervalSince1970.rounded(.up) + 6)
        let timing = #""at":"\#(instant.ISO8601Format())""#
        try Self.create("burst", count: count, of: model, timing, port: cluster.leaderEndpoint().port)
        let leader = try cluster.leader()
        guard instant.timeIntervalSinceNow > 0.1 else {
            throw BenchError("Expected all schedules before their instant")
        }
        try pause(seconds: instant.timeIntervalSinceNow - 0.01)
        cluster.reap(leader)
        // Searches would take the processors from what is measured.
        try pause(seconds: 5)
        let (ids, delays) = try Self.runs(2 * count, port: cluster.leaderEndpoint().port)
        guard ids.count == count, Set(ids).count == count else {
            throw BenchError("Expected \(count) runs, but got \(ids.count) with \(Set(ids).count) ids")
        }
        var measurement = Measurement(
            id: "schedules.burst",
            title: "Start delay p99 of \(Unit.count.text(Double(count))) schedules, leader killed",
            value: Double(delays.p99) / 1e6,
            unit: .milliseconds
        )
        measurement.aim = Aim(direction: .atMost, limit: 1_000)
        measurement.add("runs, none twice", Double(ids.count), .count)
        measurement.add("", delays)
        report.add(measurement)
    }

    /// One schedule fires every second: alone, and with many others that are not due.
    func idle(_ report: inout Report) throws {
        let server = try self.launcher.start()
        defer { server.stop() }
        try server.awaitReadiness()
        let (model, facts) = (try Model(path: self.options.model), ProcessFacts(processID: server.processID))
        _ = try model.deploy(SequentialClient(port: server.port))
        try Self.create("tick", count: 1, of: model, #""every":"PT1S","overlap":"cancel-other""#, port: server.port)
        let seconds = self.options.scaled(30.0, minimum: 3)
        for count in [0, self.options.scaled(100_000)] {
            let timing = #""cron":"0 3 * * *","startsAt":"2999-01-01""#
            try Self.create("idle", count: count, of: model, timing, port: server.port)
            // Wait until earlier changes are saved.
            try pause(seconds: self.options.scaled(12.0, minimum: 1))
            let before = facts.processorSeconds
            try pause(seconds: seconds)
            var measurement = Measurement(
                id: "schedules.idle.\(count)",
                title: "Processor time a second, beside \(Unit.count.text(Double(count))) idle schedules",
                value: (facts.processorSeconds - before) / seconds * 1e3,
                unit: .milliseconds
            )
            measurement.add("start delay", try Self.runs(Int(seconds), port: server.port).delays)
            measurement.add("memory", Double(facts.residentBytes ?? 0) / 1e6, .megabytes)
            report.add(measurement)
        }
    }
}
