import Alarms
import Basics
import Testing

@Suite struct NotificationTests {
    private static let down = "node-down:node-3"
    private let world = HealthWorld()

    @Test func `fifty flaps in ten minutes make two notifications`() {
        for _ in 0..<50 {
            let outage = Int64(1 + world.random.next(below: 10))
            world[3].condition = .crashed
            world.run(seconds: outage, tick: 250)
            world.restart(3)
            world.run(seconds: 12 - outage, tick: 250)
        }
        world.run(seconds: 310, tick: 1_000)

        #expect(world.told() == ["raised \(Self.down)", "cleared \(Self.down)"])
        #expect(world.registry[Self.down]?.count == 50)
    }

    @Test func `a leader that dies during a send causes one duplicate, with the same id`() {
        for node in [2, 3] { world[node].facts.certificateSecondsLeft = 100 }
        world.run { !world.attempts.isEmpty }

        world[1].condition = .stopped
        world.run(seconds: 10)

        let ids = world.delivered.map { $0.notice.id }
        #expect(world.delivered.map { $0.sender } == [1, 2, 2])
        #expect(ids.count == 3 && ids[0] == ids[1] && ids[1] != ids[2])
    }

    @Test func `a channel that is down for an hour is retried ever less often, and then gets its notification`() {
        let world = HealthWorld(
            sites: [nil],
            routes: ["pager", "mail"].map { AlarmRoute(channel: $0, audience: .people) }
        )
        world.deadChannels = ["pager"]
        world[1].facts.fileDamage = "a page is wrong"

        world.run(seconds: 3_600, tick: 1_000)
        world.deadChannels = []
        world.run(seconds: 120, tick: 1_000)

        let attempts = world.attempts.filter { $0.notice.channel == "pager" }
        #expect((60...70).contains(attempts.count) && Set(attempts.map { $0.notice.id }).count == 1)
        #expect(world.told() == ["raised file-damage:node-1"])
        #expect(world.told("mail").suffix(2) == ["raised", "cleared"].map { "\($0) channel-failing:channel-pager" })
    }

    @Test func `what came and went while the channel was down is still told`() {
        world.deadChannels = ["pager"]
        world[3].condition = .crashed
        world.run(seconds: 2)
        world.restart(3)
        world.run(seconds: 40)

        world.deadChannels = []
        world.run(seconds: 60, tick: 250)

        #expect(world.told() == ["cleared \(Self.down)"])
    }

    @Test func `reminders come until somebody acknowledges, and what gets worse is told again`() throws {
        world[2].facts.certificateSecondsLeft = 30 * 86_400
        world.run(seconds: 9 * 3_600, tick: 300_000)
        #expect(Set(world.delivered.map { $0.notice.id }).count == 3)

        try world.operate(.acknowledge(alarm: "certificate-expiry:node-2", comment: ""))
        world.run(seconds: 9 * 3_600, tick: 300_000)
        for days: Int64 in [7, 1] {
            world[2].facts.certificateSecondsLeft = days * 86_400
            world.run(seconds: 3)
        }

        #expect(
            world.delivered.map { $0.notice.alarms[0].finding.severity } == [.info, .info, .info, .warning, .critical]
        )
    }

    @Test(arguments: [true, false]) func `a maintenance window hides what ends within it`(isBackInTime: Bool) throws {
        try world.operate(.silence(SilenceRecord(pattern: "node-3", startsAt: 5_000, endsAt: 20_000, comment: "")))
        world.run(seconds: 3)

        world[3].condition = .crashed
        world.run(seconds: 10)
        #expect(world.open == [Self.down] && world.attempts.isEmpty)
        if isBackInTime { world.restart(3) }
        world.run(seconds: 40)

        #expect(world.told() == (isBackInTime ? [] : ["raised \(Self.down)"]))
    }

    @Test func `channels get the severities and sources that they ask for`() {
        var routes = ["pager", "developers"].map { AlarmRoute(channel: $0, audience: .people) }
        routes[0].minimumSeverity = .critical
        routes[1].patterns = ["engine", "job-*"]
        let world = HealthWorld(routes: routes)

        world[3].condition = .crashed
        world[1].facts.backlog?.openIncidents = 11
        world.run(seconds: 5)

        #expect(world.told() == ["raised \(Self.down)"])
        #expect(world.told("developers") == ["raised incidents:engine"])
    }

    @Test func `without a quorum each node alarms in its turn, and the cluster later says that it is over`() {
        world.cuts = [[1, 2], [1, 3], [2, 3]]

        world.run(seconds: 20)
        let sent = world.delivered
        #expect(world.told() == Array(repeating: "raised quorum-lost:cluster", count: 3))
        #expect(sent.map { $0.sender } == [1, 2, 3] && sent.allSatisfy { $0.notice.isWithoutQuorum })
        #expect(zip(sent, sent.dropFirst()).allSatisfy { $1.time - $0.time >= 1_500 })

        world.cuts = []
        world.run(seconds: 40)
        #expect(world.told().dropFirst(3) == ["cleared quorum-lost:cluster"])
        #expect(world.registry.history.map { $0.event } == ["raised", "cleared"])
    }

    @Test func `a single server that cannot write still tells somebody`() {
        let world = HealthWorld(sites: [nil])
        world[1].facts.disk = (0, 1 << 30)
        (world[1].facts.isRefusingCommands, world.refusesChanges) = (true, true)

        world.run(seconds: 10)
        #expect(world.told() == ["raised disk-space:node-1"])

        (world[1].facts.disk, world.refusesChanges) = (nil, false)
        world.run(seconds: 40)
        #expect(world.told() == ["raised disk-space:node-1", "cleared disk-space:node-1"])
    }

    @Test func `the dead man's ping stops with the quorum, while an aggregator is kept up to date`() throws {
        let routes = [
            AlarmRoute(channel: "ping", audience: .deadMan), AlarmRoute(channel: "all", audience: .aggregator),
        ]
        let world = HealthWorld(routes: routes)
        world[3].condition = .crashed
        world.run(seconds: 5)
        try world.operate(.acknowledge(alarm: Self.down, comment: ""))
        world.run(seconds: 140, tick: 1_000)
        #expect(world.told("ping").count == 3 && world.told("all").count == 3)

        world[2].condition = .crashed
        world.run(seconds: 140, tick: 1_000)

        #expect(world.told("ping").count == 3)
    }

    @Test func `an alarm of a process stays until somebody acknowledges it`() throws {
        try world.operate(.seen(AlarmKind.process.finding(.warning, "prices", "No prices.")))
        world.run(seconds: 600, tick: 1_000)
        #expect(world.told() == ["raised process:prices"] && world.registry["process:prices"]?.isOpen == true)

        try world.operate(.acknowledge(alarm: "process:prices", comment: ""))
        world.run(seconds: 600, tick: 1_000)

        #expect(world.registry["process:prices"]?.isOpen == false)
    }

    @Test func `ten thousand alarms in a minute become a summary, and hide nothing else`() {
        var queue = NodeFacts.JobQueue()
        (queue.waiting, queue.oldestSeconds) = (1, 601)

        for batch in 0..<4 {
            for number in 0..<2_500 { world[1].facts.backlog?.jobs["type-\(batch)-\(number)"] = queue }
            world.step(15_000)
        }
        world.run(seconds: 60, tick: 10_000)
        world[3].condition = .crashed
        world.run(seconds: 3, tick: 500)

        #expect(world.registry.alarms.count == 22)
        #expect(world.registry["alarm-storm:cluster"]?.finding.summary.contains("9980 more") == true)
        #expect(world.told() == ["21 alarms", "raised \(Self.down)"])
    }

    @Test(arguments: 1...12 as ClosedRange<UInt64>)
    func `after any faults everything clears, and whoever heard of an alarm hears of its end`(seed: UInt64) {
        let world = HealthWorld(seed: seed)
        for _ in 0..<15 {
            let node = 1 + world.random.next(below: 3)
            switch world.random.next(below: 4) as Int {
            case 0: world[node].condition = .frozen
            case 1: world.cuts.formSymmetricDifference([[UInt64(node), UInt64(node % 3 + 1)]])
            default: world[node].condition = .running
            }
            world.run(seconds: Int64(1 + world.random.next(below: 20)), tick: 250)
        }

        world.cuts = []
        for node in 1...3 { world[node].condition = .running }
        world.run(seconds: 400, tick: 2_000)

        #expect(world.open.isEmpty && (1...3).allSatisfy { world[$0].monitor.ownRegistry == nil })
        let lastWords = Dictionary(world.delivered.flatMap { $0.notice.alarms }.map { ($0.record.name, $0.state) }) {
            $1
        }
        #expect(Set(lastWords.values) == [.cleared], "\(lastWords)")
    }
}
