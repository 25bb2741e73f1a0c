import Alarms
import BackupCore
import Basics
import Testing

/// The last thing that a channel has heard of an alarm is true.
@Suite struct LastWordTests {
    private static let twoSites: [String?] = ["main", "main", "main", "standby", "standby"]

    @Test func `a link that fails twice clears nothing, and hides no later alarm`() {
        let world = HealthWorld(sites: ["a", "a", "b", "c", "c"])
        world.isolate([3])
        world.run(seconds: 15, tick: 250)
        world.cuts = []
        world.run(seconds: 3, tick: 250)

        world.isolate([3])
        world.run(seconds: 100, tick: 250)
        #expect(world.told() == ["raised node-down:node-3", "raised quorum-lost:cluster"])

        world[4].condition = .crashed
        world.run(seconds: 3, tick: 250)
        #expect(world.ringing() == world.open && world.open.contains("node-down:node-4"))
    }

    @Test func `another node delivers what the leader cannot, once`() {
        let routes = [AlarmRoute(channel: "pager", audience: .people), AlarmRoute(channel: "ping", audience: .deadMan)]
        let world = HealthWorld(sites: [nil, nil, nil, nil], routes: routes)
        for node in [1, 2] { world[node].reachesChannels = false }

        world[2].facts.fileDamage = "a page is wrong"
        world.run(seconds: 59, tick: 250)

        #expect(world.told() == ["raised file-damage:node-2"])
        #expect(world.delivered.map { $0.sender } == [1, 3, 3])
    }

    @Test func `a change of leader is no flap of an alarm about the engine`() {
        let world = HealthWorld()
        world[1].facts.backlog?.lostRuns = 1
        world.run(seconds: 5)

        world[1].condition = .crashed
        world.run(seconds: 2)
        world[2].facts.backlog?.lostRuns = 1
        world.run(seconds: 5)

        #expect(world.registry["runs-missed:schedules"]?.count == 1)
    }

    @Test func `an alarm without a quorum is cleared although its node has restarted`() {
        let world = HealthWorld()
        for node in [2, 3] { world[node].condition = .stopped }
        world.run(seconds: 10, tick: 250)

        for node in 1...3 { world.restart(node) }
        world.run(seconds: 40, tick: 250)

        #expect(world.told() == ["raised quorum-lost:cluster", "cleared quorum-lost:cluster"])
    }

    @Test func `a cut link to the standby site pages once, and advises no takeover`() {
        let world = HealthWorld(sites: Self.twoSites)

        world.isolate([4, 5])
        world.run(seconds: 60, tick: 250)

        let alarms = world.delivered.flatMap { $0.notice.alarms }
        #expect(world.told() == ["raised site-lost:site-standby", "raised quorum-lost:cluster"])
        #expect(alarms.map { $0.finding.severity } == [.warning, .critical])
        #expect(
            !alarms.contains {
                ($0.finding.summary + installedKinds.nextStep(for: $0.finding)).split(separator: "take").count > 1
            }
        )
    }

    @Test func `a takeover is announced, and corrects what the old site has sent`() {
        let world = HealthWorld(sites: Self.twoSites)
        world[1].facts.backlog?.openIncidents = 11
        world.run(seconds: 5, tick: 250)
        world.isolate([4, 5])
        world[1].facts.backlog?.openIncidents = 0
        world.run(seconds: 40, tick: 250)
        #expect(world.ringing() == ["quorum-lost:cluster", "site-lost:site-standby"])

        for node in 1...3 { world[node].condition = .frozen }
        world[5].facts.backlog?.openIncidents = 11
        world.takeOver(on: 5)
        world.run(seconds: 10, tick: 250)
        #expect(world.ringing().contains("takeover:cluster"))

        world.run(seconds: 150, tick: 500)
        #expect(world.ringing() == ["incidents:engine", "site-lost:site-main"])
    }

    @Test(arguments: [false, true]) func `a held copy sends only its hold, unless it is a trial`(isTrial: Bool) {
        let routes = [AlarmRoute(channel: "pager", audience: .people), AlarmRoute(channel: "ping", audience: .deadMan)]
        let world = HealthWorld(routes: routes)
        world[1].hold = HoldRecord(restoredFrom: "a", isTrial: isTrial)
        world.original = .undecided
        world.run(seconds: 70, tick: 250)

        world[1].condition = .crashed
        world.run(seconds: 10, tick: 250)

        let alarms = world.delivered.flatMap { $0.notice.alarms }.map { "\($0.finding.severity) \($0.record.name)" }
        #expect(alarms == (isTrial ? [] : ["warning held:node-1", "critical held:node-2"]))
        #expect(world.told("ping").count == 1)
    }

    @Test func `a copy that was working pages when its original returns`() {
        let world = HealthWorld()
        world[1].hold = HoldRecord(restoredFrom: "a", isTrial: false)

        for verdict: OriginalWatch.Verdict in [.gone, .running, .gone] {
            world.original = verdict
            world.run(seconds: 35, tick: 250)
        }

        #expect(world.told() == ["raised held:node-1"])
        world[1].hold.lift(now: 0)
        world.run(seconds: 35, tick: 250)

        #expect(world.told() == ["raised held:node-1", "cleared held:node-1"])
        #expect(world.delivered.first?.notice.alarms.first?.finding.severity == .critical)
    }

    @Test(arguments: 1...12 as ClosedRange<UInt64>)
    func `after faults, holds and a takeover, each channel's open alarms are the cluster's`(seed: UInt64) {
        let routes = [AlarmRoute(channel: "pager", audience: .people), AlarmRoute(channel: "mail", audience: .people)]
        let world = HealthWorld(sites: Self.twoSites, routes: routes, seed: seed)
        world.longestSend = 3_000
        if seed % 3 == 0 { world[1].hold = HoldRecord(restoredFrom: "a", isTrial: false) }
        for round in 0..<16 {
            if round == 10, seed % 2 == 0 {
                world.isolate([4, 5])
                world.run(seconds: Int64(1 + world.random.next(below: 40)), tick: 500)
                world.takeOver(on: 4 + world.random.next(below: 2))
            }
            Self.disturb(world)
            world.run(seconds: Int64(1 + world.random.next(below: 25)), tick: 500)
        }

        world.cuts = []
        world.deadChannels = []
        world.original = .gone
        for node in 1...5 {
            world[node].reachesChannels = true
            if world[node].hold.cause == .originalRuns { world[node].hold.lift(now: 0) }
            if world[node].condition == .crashed { world.restart(node) }
            world[node].condition = .running
        }
        world.run(seconds: 700, tick: 5_000)

        let damaged = (1...5).filter { world[$0].facts.fileDamage != nil }.map { "file-damage:node-\($0)" }
        #expect(world.open.filter { $0 != "single-copy:cluster" } == damaged)
        for route in routes { #expect(world.ringing(route.channel) == world.open, "\(route.channel)") }
    }

    private static func disturb(_ world: HealthWorld) {
        let node = 1 + world.random.next(below: 5)
        switch world.random.next(below: 12) as Int {
        case 0: world[node].condition = .frozen
        case 1: world[node].condition = .crashed
        case 2: world.isolate([UInt64(node)])
        case 3: world.isolate([4, 5])
        case 4: world[node].reachesChannels.toggle()
        case 5: world.deadChannels.formSymmetricDifference(["mail"])
        case 6, 7: world[node].facts.fileDamage = world[node].facts.fileDamage == nil ? "a page is wrong" : nil
        case 8: world.original = world.original == .gone ? .running : .gone
        case 9: for node in 1...5 where world[node].condition != .running { world.restart(node) }
        default: world.cuts = []
        }
    }
}
