import Basics
import Records
import StateMachine
import Synchronization
import Testing

@testable import Schedules

/// What schedules do as time passes. The world begins on Monday, 2026-01-05, at 12:00 UTC.
@Suite struct FiringTests {
    private static let minutely = #""cron":"* * * * *","timeZone":"UTC""#

    private let world: ScheduleWorld
    private let address = ScheduleWorld.address

    init() throws { world = try ScheduleWorld() }

    @Test func `each instant starts one instance, which is told its run, whoever leads`() throws {
        try world.save(Self.minutely + #","variables":{"a": [1.0]}"#, of: "quick")

        for _ in 0..<4 {
            try world.pass(seconds: 45)
            try world.changeLeader()
        }

        #expect(world.started == (1...3).map { "s@2026-01-05T12:0\($0):00Z" })
        let order = try #require(world.engine.orders.withLock { $0.first })
        let about =
            #"{"name":"s","runId":"s@2026-01-05T12:01:00Z","cause":"TIME","scheduledAt":"2026-01-05T12:01:00Z"}"#
        #expect(order.variables.map(\.name) == ["a", "schedule"] && order.tag == "schedule:s")
        #expect(String(decoding: order.variables[1].value, as: UTF8.self) == about)
        #expect(try world.schedule.progress.nextRunAt == world.now + 60_000)
    }

    @Test func `a one-shot fires once, is finished then, and can be applied again`() throws {
        let once = #""at":"2026-01-05T13:30","timeZone":"Europe/Berlin""#
        try world.save(once, of: "quick")

        try world.pass(seconds: 7_200)

        #expect(try world.save(once, of: "quick")?.outcome == .unchanged)
        #expect(try world.save(once + #","keepRuns":5"#, of: "quick")?.outcome == .changed)
        #expect(try world.story == ["12:30 completed"] && world.schedule.progress.state == .finished)
    }

    @Test func `jitter spreads schedules, and each keeps its rhythm and the ids of its runs`() throws {
        for number in 0..<10 {
            try world.save(#""cron":"@hourly","timeZone":"UTC","jitter":"PT10M""#, of: "quick", as: "s\(number)")
        }

        try world.pass(seconds: 7_800)

        let delays = try Dictionary(grouping: world.runs, by: \.scheduleName).values
            .map { $0.map { ($0.startedAt ?? 0) - $0.scheduledAt } }
        #expect(delays.allSatisfy { $0.count == 2 && $0[0] == $0[1] && (0...600_000).contains($0[0]) })
        #expect(Set(delays).count > 7 && world.started.allSatisfy { $0.hasSuffix(":00:00Z") })
    }

    @Test(arguments: [
        (#""overlap":"skip""#, "12:01 completed, 12:02 skipped×3"),
        (#""overlap":"queue-one""#, "12:01 completed, 12:02 running, 12:03 skipped×2"),
        (#""overlap":"queue-all""#, "12:01 completed, 12:02 running, 12:03 queued, 12:04 queued"),
        (#""overlap":"queue-all","maxQueued":2"#, "12:01 completed, 12:02 running, 12:03 queued, 12:04 skipped"),
        (#""overlap":"cancel-other""#, "12:01 canceled, 12:02 canceled, 12:03 canceled, 12:04 completed"),
        (#""overlap":"allow","maxRunning":2"#, "12:01 completed, 12:02 running, 12:03 skipped×2"),
    ])
    func `runs that overlap follow the policy`(policy: String, expected: String) throws {
        try world.save("\(Self.minutely),\(policy)")

        try world.pass(seconds: 250)
        try world.changeLeader()
        try world.finish()

        #expect(try world.story.joined(separator: ", ") == expected)
    }

    @Test(arguments: [
        (#""misfire":"none""#, "12:10 missed×6"),
        (#""misfire":"none","lateAfter":"PT10M""#, "12:10 missed×5, 13:00 running"),
        (#""misfire":"last""#, "12:10 missed×5, 13:00 running"),
        (#""misfire":"last","catchUpWithin":"PT2M""#, "12:10 missed×6"),
        (#""misfire":"all","catchUpLimit":3"#, "12:10 missed×3, 12:40 running, 12:50 queued, 13:00 queued"),
        (#""misfire":"all","catchUpWithin":"PT20M""#, "12:10 missed×4, 12:50 running, 13:00 queued"),
    ])
    func `after an outage the misfire policy says what still runs`(policy: String, expected: String) throws {
        try world.save(#""every":"PT10M","timeZone":"UTC",\#(policy)"#)

        try world.jump(seconds: 65 * 60)

        #expect(try world.story.joined(separator: ", ") == expected)
        #expect(try world.schedule.progress.nextRunAt == world.now + 300_000)
    }

    @Test func `by default hourly times queue, the latest missed one runs, and earlier ones are kept`() throws {
        try world.save(#""cron":"0 * * * *","timeZone":"UTC","endsAt":"2026-01-05T18:00""#)
        try world.pass(seconds: 3 * 3_600)
        try world.jump(seconds: 40 * 86_400)
        #expect(try world.story == ["13:00 running", "14:00 queued", "15:00 queued", "16:00 missed×2", "18:00 queued"])
        #expect(try world.letters.map(\.runID) == ["s@2026-01-05T16:00:00Z", "s@2026-01-05T17:00:00Z"])

        try world.send(BackfillSchedule(address, from: "2026-01-05T17:00", until: "2026-01-05T17:00"))
        try world.send(ChangeTriggerLetters(address, letter: nil, isReplay: true))
        for _ in 0..<6 { try world.finish() }
        #expect(world.started.sorted() == (13...18).map { "s@2026-01-05T\($0):00:00Z" })
    }

    @Test func `by default the latest of many frequent times runs however late, and none is kept`() throws {
        try world.save(Self.minutely + #","endsAt":"2026-01-10T12:00""#, of: "quick")
        try world.jump(seconds: 30 * 86_400)
        #expect(try world.started == ["s@2026-01-10T12:00:00Z"] && world.letters.isEmpty)
    }

    @Test func `a clock that jumps back fires nothing again`() throws {
        try world.save(Self.minutely, of: "quick")
        try world.pass(seconds: 150)

        try world.jump(seconds: -3_600)
        try world.changeLeader()
        try world.pass(seconds: 3_600)
        #expect(world.started.count == 2)
        try world.pass(seconds: 60)

        #expect(try world.story == ["12:01 completed", "12:02 completed", "12:03 completed"])
    }

    @Test func `a short delay is no outage`() throws {
        try world.save(#""every":"PT1S","timeZone":"UTC","misfire":"none""#, of: "quick")

        try world.jump(seconds: 5)

        #expect(world.started.count == 5)
    }

    @Test(arguments: [(5_000, true), (400 * 86_400, false)] as [(Int64, Bool)])
    func `a long outage of a fast schedule takes few rows and runs`(seconds: Int64, isCounted: Bool) throws {
        try world.save(#""every":"PT1S","timeZone":"UTC","misfire":"all","catchUpWithin":"PT2H""#, of: "quick")

        try world.jump(seconds: seconds)

        let missed = try world.runs.filter { $0.state == .missed }
        #expect(world.started.count == 10 && world.started.last == "s@" + Zone.text(ofUTC: world.now.seconds))
        #expect(isCounted ? missed.map(\.count) == [seconds - 10] : missed[0].reason?.contains("not counted") == true)
        #expect(missed.count <= 2)
    }

    @Test(arguments: [(false, ["12:01 skipped×10"]), (true, ["12:01 missed×9", "12:10 running"])])
    func `a pause is skipped, unless catching up is asked for`(catchesUp: Bool, expected: [String]) throws {
        try world.save(Self.minutely)
        try world.send(PauseSchedule(address, reason: "moving", dropsQueued: false))
        try world.save(Self.minutely + #","keepRuns":9"#)
        try world.pass(seconds: 610)
        #expect(try world.schedule.progress.reason == "moving" && world.runs == [])

        try world.send(PauseSchedule(resuming: address, catchesUp: catchesUp))

        #expect(try world.story == expected && world.schedule.progress.reason == nil)
    }

    @Test func `a pause holds the queue or drops it, and a run by hand goes all the same`() throws {
        try world.save(Self.minutely + #","overlap":"queue-all""#)
        try world.pass(seconds: 130)
        try world.send(PauseSchedule(address, reason: nil, dropsQueued: false))
        let now = RunSchedule(address, variables: Array(#"{"b":2}"#.utf8), ignoresOverlap: false)
        #expect(refusal(.invalidState) { try world.send(now) }.contains("did not end"))
        try world.finish()

        try world.send(now)
        try world.send(RunSchedule(address, variables: [], ignoresOverlap: true))
        #expect(try world.story == ["12:01 completed", "12:02 queued", "12:02 running", "12:02 running"])
        try world.send(PauseSchedule(address, reason: nil, dropsQueued: true))

        #expect(try world.story[1] == "12:02 skipped")
        #expect(world.engine.orders.withLock { $0[1].variables.map(\.name) } == ["b", "schedule"])
    }

    @Test func `a back-fill runs in order what has not run, and no instant twice`() throws {
        try world.save(Self.minutely, of: "quick")
        try world.pass(seconds: 60)
        try world.send(PauseSchedule(address, reason: nil, dropsQueued: false))
        try world.pass(seconds: 60)
        let backfill = BackfillSchedule(address, from: "2026-01-05T11:59", until: "2030-01-01")

        let answer = try world.send(backfill)?.as(ScheduleAnswer.self)
        try world.send(PauseSchedule(resuming: address, catchesUp: true))

        #expect(answer?.queued == 3 && answer?.known == 1)
        #expect(world.started.map { $0.suffix(9).prefix(5) } == ["12:01", "11:59", "12:00", "12:02"])
        #expect(try world.send(backfill)?.as(ScheduleAnswer.self)?.queued == 0)
        let wide = BackfillSchedule(address, from: "2026-01-04T12:00", until: "2026-01-05T12:00")
        #expect(refusal { try world.send(wide) }.contains("shorter"))
    }

    @Test func `a backfill skips the times that have completed, also after their runs are dropped`() throws {
        try world.save(#""cron":"0,10,15 * * * *","timeZone":"UTC","endsAt":"2021-01-01","keepRuns":2"#, of: "quick")
        func backfill(_ from: String, _ until: String) throws -> [Int64?] {
            let command = BackfillSchedule(address, from: "2020-01-01T" + from, until: "2020-01-01T" + until)
            let answer = try world.send(command)?.as(ScheduleAnswer.self)
            try world.pass(seconds: 1)
            return [answer?.queued, answer?.known]
        }

        #expect(try backfill("10:00", "12:59") == [9, 0])
        #expect(try backfill("07:00", "07:59") == [3, 0])
        #expect(try backfill("06:00", "13:59") == [12, 12])
        try world.save(#""cron":"*/5 * * * *","timeZone":"UTC","endsAt":"2021-01-01","keepRuns":2"#, of: "quick")
        #expect(try backfill("10:00", "10:59") == [9, 3])

        #expect(world.started.count == 33 && Set(world.started).count == 33)
    }

    @Test func `new times begin when they are saved, and runs under way go on`() throws {
        try world.save(#""cron":"0 * * * *","timeZone":"UTC""#)
        try world.pass(seconds: 5_400)

        try world.save(#""cron":"*/20 * * * *","timeZone":"UTC","overlap":"allow""#, of: "other")
        try world.pass(seconds: 600)
        try world.finish()

        #expect(try world.story == ["13:00 completed", "13:40 running"])
        #expect(try world.runs.map(\.processID) == ["slow", "other"])
    }

    @Test func `only so many runs are kept, and all go with their schedule`() throws {
        try world.save(Self.minutely + #","keepRuns":2"#, of: "quick")

        try world.pass(seconds: 300)
        #expect(try world.story == ["12:04 completed", "12:05 completed"])
        try world.send(DeleteSchedule(address))
        try world.pass(seconds: 300)

        #expect(try world.runs == [] && world.started.count == 5)
    }

    @Test func `every schedule of a calendar takes up its change, and holds it`() throws {
        try world.saveCalendar("{}")
        let definition = #""cron":"0 8 7 * *","timeZone":"UTC","calendar":"c","onHoliday":"previous-workday""#
        for number in 0..<60 { try world.save(definition, of: "quick", as: number == 59 ? "s" : "s\(number)") }

        try world.saveCalendar(#"{"holidays":[{"date":"2026-01-07"}]}"#)
        #expect(try world.schedule.progress.nextRunAt?.seconds == ScheduleWorld.seconds("2026-01-06T08:00:00Z"))
        try world.pass(seconds: 86_400)

        #expect(world.started.count == 60 && world.started.allSatisfy { $0.hasSuffix("2026-01-06T08:00:00Z") })
        let removal = ChangeCalendar(ScheduleAddress("c", tenantID: defaultTenantID), definition: nil)
        #expect(refusal(.invalidState) { try world.send(removal) }.contains("The schedule 's0' follows"))
    }

    @Test func `a holiday is one skipped row, and one that is called off at noon has an afternoon`() throws {
        try world.saveCalendar(#"{"holidays":[{"name":"Epiphany","yearly":"01-06"}]}"#)
        try world.save(#""cron":"0 8-10,15 * * *","timeZone":"UTC","calendar":"c""#, of: "quick")
        try world.pass(seconds: 86_400)
        #expect(try world.schedule.progress.nextRunAt?.seconds == ScheduleWorld.seconds("2026-01-07T08:00:00Z"))

        try world.saveCalendar("{}")
        try world.pass(seconds: 4 * 3_600)

        #expect(try world.story == ["15:00 completed", "08:00 skipped", "15:00 completed"])
        #expect(try world.runs[1].reason == "holiday: Epiphany")
    }

    // MARK: Bad days

    @Test(arguments: ["Europe/Berlin", "Australia/Lord_Howe"])
    func `a schedule whose zone is gone says so, and catches up once it has one again`(zone: String) throws {
        try world.save(#""every":"PT10M","timeZone":"Europe/Berlin""#)
        world.zones.areGone.withLock { $0 = true }

        try world.pass(seconds: 1_500)
        let progress = try world.schedule.progress
        #expect(progress.state == .broken && progress.reason?.contains("'Europe/Berlin'") == true)
        world.zones.areGone.withLock { $0 = false }
        try world.save(#""every":"PT10M","timeZone":"\#(zone)""#)
        try world.pass(seconds: 60)

        #expect(try world.story == ["12:10 missed", "12:20 running"] && world.schedule.progress.state == .active)
    }

    @Test func `a start that is refused fails its run and no other`() throws {
        try world.save(Self.minutely)
        world.engine.failure.withLock { $0 = Rejection(.notFound, "it was deleted") }

        try world.pass(seconds: 60)
        world.engine.failure.withLock { $0 = nil }
        try world.pass(seconds: 60)

        #expect(try world.story == ["12:01 failed", "12:02 running"] && world.runs[0].reason == "it was deleted")
        #expect(refusal(.notFound) { try world.save(Self.minutely, of: "missing") }.contains("Deploy it first"))
    }

    @Test func `a fault of ours pauses the schedule until it is resumed`() throws {
        try world.save(Self.minutely)
        world.engine.failure.withLock { $0 = ExecutionFault("broken") }

        try world.pass(seconds: 120)
        #expect(
            try world.schedule.progress.reason == "quarantined: broken" && world.state.quarantines(limit: 9).count == 1
        )
        world.engine.failure.withLock { $0 = nil }
        try world.send(PauseSchedule(resuming: address, catchesUp: false))
        try world.pass(seconds: 60)

        #expect(try world.story == ["12:01 skipped×2", "12:03 running"] && world.state.quarantines(limit: 9) == [])
    }

    @Test(arguments: 1...5 as ClosedRange<UInt64>)
    func `whatever happens, every instant is in exactly one row and starts at most once`(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        let overlaps = ["skip", "queue-one", "queue-all", "cancel-other", "allow"]

        for step in 0..<60 {
            switch step == 0 ? 0 : Int.random(in: 0..<8, using: &random) {
            case 0:
                let policies = [overlaps, ["none", "last", "all"]].map {
                    $0[Int.random(in: $0.indices, using: &random)]
                }
                try world.save(
                    #"\#(Self.minutely),"keepRuns":1000,"overlap":"\#(policies[0])","misfire":"\#(policies[1])""#
                )
            case 1: try world.jump(seconds: .random(in: 1...400, using: &random))
            case 2: try world.changeLeader()
            case 3: try world.send(PauseSchedule(address, reason: nil, dropsQueued: .random(using: &random)))
            case 4: try world.send(PauseSchedule(resuming: address, catchesUp: .random(using: &random)))
            case 5: if try world.schedule.progress.running > 0 { try world.finish() }
            default: try world.pass(seconds: .random(in: 1...100, using: &random))
            }
        }
        try world.send(PauseSchedule(resuming: address, catchesUp: true))

        let minutes = (world.now.seconds - (try ScheduleWorld.seconds("2026-01-05T12:00:00Z"))) / 60
        #expect(try world.runs.map(\.count).reduce(0, +) == minutes && minutes > 10)
        #expect(world.started == Set(world.started).sorted())
    }

    @Test func `a schedule needs the rights to start and change instances of its process, the old one too`() throws {
        func user(_ processes: [String], cancels: Bool = false) -> Access {
            Access(
                subject: "u",
                grants: [
                    .createInstance: processes, .updateInstance: processes, .cancelInstance: cancels ? processes : [],
                ]
            )
        }
        try world.save(Self.minutely)
        let definition = ScheduleWorld.definition(Self.minutely + #","overlap":"cancel-other""#, of: "other")
        let change = SaveSchedule(address, definition: definition)

        #expect(refusal(.forbidden) { try world.send(change, by: user(["other"], cancels: true)) }.contains("'slow'"))
        #expect(refusal(.forbidden) { try world.send(change, by: user(["slow"], cancels: true)) }.contains("'other'"))
        #expect(refusal(.forbidden) { try world.send(change, by: user(["*"])) }.contains("CANCEL"))
        #expect(refusal(.forbidden) { try world.send(DeleteSchedule(address), by: user(["other"])) }.contains("'slow'"))
        try world.send(change, by: user(["slow", "other"], cancels: true))
    }

    @Test(arguments: [
        ("", ["12:01 running", "12:03 queued", "12:02 skipped"]),
        (#","onFailure":"hold","overlap":"queue-all""#, ["12:01 running", "12:02 queued", "12:03 queued"]),
        (#","onFailure":"continue""#, ["12:01 running", "12:02 running", "12:03 queued"]),
    ])
    func `a failed run holds up later runs, unless the schedule continues`(options: String, story: [String]) throws {
        try world.save(Self.minutely + options)
        try world.pass(seconds: 70)

        try world.fail()
        try world.pass(seconds: 120)

        #expect(try world.story == story)
    }

    @Test func `a schedule that continues starts a queued run as soon as the earlier one fails`() throws {
        try world.save(Self.minutely + #","onFailure":"continue","overlap":"queue-all""#)
        try world.pass(seconds: 190)

        try world.fail()

        #expect(try world.story == ["12:01 running", "12:02 running", "12:03 queued"])
    }
}
