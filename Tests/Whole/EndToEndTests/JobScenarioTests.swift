import Foundation
import Glibc
import JSON
import ProcessKit
import Testing
import Tiers

/// Whole stories of schedules, bundles and runners, on three nodes.
@Suite(.timeLimit(.minutes(10))) struct JobScenarioTests {
    /// Its target books a line once for each idempotency key. The 250th line waits for the file `go`.
    private static let bookings = """
        name: bookings
        inputs: {trigger: object, target: string}
        steps:
          - id: booked
            each: {rowsOf: =trigger.path, schema: {number: {type: integer, required: true}, amount: {type: number}}}
            concurrency: 8
            steps:
              - shell:
                  script: |
                    echo "$1 $2" > "booked/$(echo $THALWEG_IDEMPOTENCY_KEY | tr / -)"
                    [ $1 != 250 ] || { echo > halfway; until [ -e go ]; do sleep 0.05; done; }
                  arguments: [=item.number, =item.amount]
                  directory: =target
                retry: 3
            collect: item.amount
          - file: {action: write, path: "${{ target }}/${{ trigger.name }}.done", content: =sum(booked)}
            if: count(booked) > 0
        """

    @Test func `a file that comes in pieces becomes 500 bookings, once, though the leader is killed halfway`()
        async throws
    {
        try await TestCluster.with { cluster in
            let top = "\(cluster.folder)/files"
            for folder in ["in", "booked"] { try Files.makeFolder("\(top)/\(folder)") }
            try await cluster.start(1, 2, 3) { _ in
                RunnerTests.shell + ["--runner-lease", "6s", "--runner-allow-folder", top, "--drop-folder", top]
            }
            let leader = try await cluster.leader()
            let user = Account(cluster[leader % 3 + 1])
            try await user.server.call(.deployment("bookings.bundle.yaml", Self.bookings))
            let trigger =
                #"{"processDefinitionId":"bookings","variables":{"target":"\#(top)"},"file":{"stableFor":"PT1S"}}"#
            try await user.client("schedules", "apply", "-", input: #"{"schedules":{"in":\#(trigger)}}"#)
            let text = Array(("number,amount\n" + (1...500).map { "\($0),\($0).5\n" }.joined()).utf8)

            // While the upload pauses, a file without rows comes and goes.
            try Files.write(text[..<1_500], to: "\(top)/in/a.csv.part")
            try Files.write("number,amount\n".utf8, to: "\(top)/in/empty.csv")
            try await ScheduleTests.expectRuns("COMPLETED", of: "in", user)
            let upload = try Files.openToAppend("\(top)/in/a.csv.part")
            for piece in [text[1_500..<3_000], text[3_000...]] {
                try Files.append(Array(piece), to: upload, path: "upload")
            }
            close(upload)
            rename("\(top)/in/a.csv.part", "\(top)/in/a.csv")
            _ = try await eventually("line 250", within: .seconds(180)) { Files.exists("\(top)/halfway") ? true : nil }
            try await cluster[leader].kill()
            try Files.write([], to: "\(top)/go")
            _ = try await eventually("the end", within: .seconds(180)) {
                Files.names(in: "\(top)/in/.done").count == 2 ? true : nil
            }
            try Files.write(text, to: "\(top)/in/a.csv")

            try await ScheduleTests.expectRuns("COMPLETED COMPLETED SKIPPED", of: "in", user)
            let booked = Files.names(in: "\(top)/booked").map { Files.text("\(top)/booked/\($0)") ?? "" }
            #expect(booked.sorted() == (1...500).map { "\($0) \($0).5\n" }.sorted())
            #expect(Files.text("\(top)/a.csv.done").flatMap { Double($0) } == 125_500)
        }
    }

    // MARK: Schedules

    /// The period must leave a busy machine time to end all runs: an instant is skipped while the last run goes on.
    private static let (scheduleCount, period) = (Tier.isLong ? 1_000 : 100, 20)

    private static func runs(_ filter: String, _ user: Account) async throws -> [JSONValue] {
        let search = #"{"filter":{\#(filter)},"page":{"limit":10000}}"#
        return try await user.send("POST", "/thalweg/v1/schedule-runs/search", search).json.items
    }

    private static func text(_ seconds: Int) -> String { Date(timeIntervalSince1970: Double(seconds)).ISO8601Format() }

    /// Waits until each schedule has one completed run that fits.
    private static func expectOneEach(_ filter: String, _ user: Account) async throws {
        let found = try await eventually("the runs with \(filter)") {
            let found = try await runs(#"\#(filter),"state":"COMPLETED""#, user)
            if found.count < scheduleCount { try await Task.sleep(for: .milliseconds(500)) }
            return found.count >= scheduleCount ? found : nil
        }
        #expect(found.count == scheduleCount && Set(found.map { $0.text("scheduleName") }).count == scheduleCount)
    }

    /// How late the runs start is for the drill `scheduler-failover` and `scripts/bench jobs` to say.
    @Test(.long)
    func `many schedules fire once through killed leaders, a wrong clock and an outage`() async throws {
        try await TestCluster.with { cluster in
            try await cluster.start(1, 2, 3)
            try await cluster[1].call(.deployment("quick.bundle.yaml", "name: quick\nsteps: [{id: a, set: 1}]"))
            try await cluster[3].kill()
            try await onOwnThread { try cluster[3].launch(["--clock-ahead", "90s"]) }
            try await cluster.untilLogged(3, "the clock is wrong")
            let end = Int(Date().timeIntervalSince1970) / Self.period * Self.period + 600
            let definition = """
                {"processDefinitionId":"quick","every":"PT\(Self.period)S","timeZone":"UTC","misfire":"last",
                 "overlap":"skip","endsAt":"\(Self.text(end))"}
                """
            try await withThrowingDiscardingTaskGroup { group in
                for first in 0..<16 {
                    group.addTask {
                        for number in stride(from: first, to: Self.scheduleCount, by: 16) {
                            try await cluster[1].call(.put("/thalweg/v1/schedules/s\(number)", definition))
                        }
                    }
                }
            }

            for shift in [-0.05, 0, 0.2] {
                let leader = try await cluster.leader()
                #expect(leader != 3)
                let instant = (Int(Date().timeIntervalSince1970 + 0.5) / Self.period + 1) * Self.period
                try await Task.sleep(for: .seconds(Double(instant) + shift - Date().timeIntervalSince1970))
                try await cluster[leader].kill()
                try await onOwnThread { try cluster[leader].launch() }
                try await Self.expectOneEach(
                    #""scheduledDate":"\#(Self.text(instant))""#,
                    Account(cluster[leader % 3 + 1])
                )
            }
            for node in 1...3 { try await cluster[node].kill() }
            for node in 1...3 { try await onOwnThread { try cluster[node].launch(["--clock-ahead", "12m"]) } }

            try await Self.expectOneEach(
                #""cause":"CATCH_UP","scheduledDate":"\#(Self.text(end))""#,
                Account(cluster[1])
            )
            try await Self.expectAllCounted(until: end, cluster)
        }
    }

    /// Each instant is in one row, each run has one instance, and the metric says what the rows do.
    private static func expectAllCounted(until end: Int, _ cluster: TestCluster) async throws {
        let user = Account(cluster[1])
        let missed = try await runs(#""state":"MISSED""#, user)
        #expect(missed.count == scheduleCount)
        for name in ["s0", "s\(scheduleCount / 2)", "s\(scheduleCount - 1)"] {
            let rows = try await runs(#""scheduleName":"\#(name)""#, user)
            let first = try Date(rows[0].text("scheduledDate").prefix(19) + "Z", strategy: .iso8601)
                .timeIntervalSince1970
            #expect(rows.reduce(0) { $0 + ($1.integer("count") ?? 0) } == (end - Int(first)) / period + 1)
            let instances = try await user.search("process-instances", #"{"businessId":{"$like":"\#(name)@*"}}"#)
            let started = rows.filter { $0.text("state") == "COMPLETED" }.map { $0.text("runId") }
            #expect(instances.map { $0.text("businessId") }.sorted() == started.sorted())
        }
        let lost = missed.reduce(0) { $0 + ($1.integer("count") ?? 0) }
        _ = try await eventually("\(lost) lost runs in the metric") {
            let metrics = try await cluster[cluster.leader()].send(.get("/metrics")).text
            return metrics.contains("thalweg_schedule_runs_lost \(lost)\n") ? true : nil
        }
    }

    // MARK: Zombies

    /// Its target knows the highest attempt that has come, and takes no effect from an earlier one.
    private static let fenced = """
        echo $THALWEG_ATTEMPT > fence
        echo $$ $PPID $(cut -d' ' -f4 /proc/$PPID/stat) > began-$THALWEG_ATTEMPT
        until [ -e go ]; do sleep 0.05; done
        [ $THALWEG_ATTEMPT -ge $(cat fence) ] || { echo $THALWEG_ATTEMPT > refused; exit; }
        echo $THALWEG_ATTEMPT >> effects
        until [ -e end ]; do sleep 0.05; done
        """

    @Test func `a machine that wakes with an old lease has no effect, cannot report, and is shown as stale`()
        async throws
    {
        try await TestCluster.with { cluster in
            try await cluster.start(1, 2, 3) { $0 == 1 ? RunnerTests.shell + ["--runner-lease", "6s"] : [] }
            let user = Account(cluster[2])
            try await user.deployBuiltIn()
            let instance = try await user.begin(script: Self.fenced)
            let job = try #require(try await user.search("jobs").first).text("jobKey")
            // The program, its keeper, the runner and the node.
            let machine =
                try await user.line(in: "began-1").split(separator: " ").compactMap { pid_t($0) }
                + [try #require(cluster[1].process).identifier]

            for process in machine { kill(process, SIGSTOP) }
            defer { for process in machine { kill(process, SIGCONT) } }
            let other = try RunnerTests.runner("\(cluster[2].url),\(cluster[3].url)", in: cluster.folder)
            defer { other.kill() }
            _ = try await user.line(in: "began-2")
            try Files.write([], to: "\(user.server.folder)/go")
            // The worst order: the program is the first to wake.
            kill(machine[0], SIGCONT)
            #expect(try await user.line(in: "refused") == "1")
            for process in machine { kill(process, SIGCONT) }

            #expect(
                try await user.status("POST", "/v2/jobs/\(job)/completion", #"{"jobLeaseToken":"\#(job)-1"}"#) == 409
            )
            _ = try await eventually("word of the old attempt") {
                cluster[1].log.contains("job \(job)") ? true : nil
            }
            try Files.write([], to: "\(user.server.folder)/end")
            #expect(try await user.outcome(of: instance).text("status") == "ok")
            #expect(Files.text("\(user.server.folder)/effects") == "2\n")
            #expect(
                try await user.client("logs", instance).contains(/attempt 1.*\n-- The attempt .* its lease/)
            )
        }
    }
}
