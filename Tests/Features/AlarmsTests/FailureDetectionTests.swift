import Alarms
import Basics
import Foundation
import Testing

@Suite struct FailureDetectionTests {
    private let world = HealthWorld()

    @Test(arguments: [1, 3]) func `a crash raises one alarm within half a second`(node: Int) {
        world[node].condition = .crashed

        #expect(world.run { !world.open.isEmpty } <= 300)
        #expect(world.registry.alarms.first?.finding.summary.contains("its process is gone") == true)

        world.run(seconds: 40)
        world.restart(node)
        world.run(seconds: 35)
        #expect(world.told() == ["raised node-down:node-\(node)", "cleared node-down:node-\(node)"])
    }

    @Test func `a drill's alarm is marked, and a real one follows if the node stays away`() {
        for node in [1, 2] { world[node].facts.drilledNodes = [NodeID(3)] }
        world[3].condition = .crashed
        world.run(seconds: 10)
        #expect(world.told() == ["raised node-down:node-3-drill"])

        for node in [1, 2] { world[node].facts.drilledNodes = [] }
        world.run(seconds: 5)

        #expect(world.told() == ["raised node-down:node-3-drill", "raised node-down:node-3"])
        #expect(world.registry.alarms.map(\.finding.isDrill) == [false, true])
    }

    @Test func `a silent host raises an alarm within two seconds, and blames nobody when it wakes`() {
        world[3].condition = .frozen

        #expect((1_000...1_700).contains(world.run { !world.open.isEmpty }))
        #expect(world.registry.alarms.first?.finding.summary.contains("its host is silent") == true)

        world.run(seconds: 10)
        world.loss = 100
        world[3].condition = .running
        world.step()
        #expect(world[3].monitor.picture.nodes.map { $0.liveness } == [.up, .up, .up])
    }

    @Test func `an announced stop raises nothing for a quarter of an hour, even if the others restart`() {
        world[3].condition = .stopped
        for node in [1, 2] {
            world.run(seconds: 2)
            world.restart(node)
        }

        world.run(seconds: 890, tick: 1_000)
        #expect(world.registry.history.isEmpty)

        world.run(seconds: 20)
        #expect(world.told() == ["raised node-away:node-3"])
    }

    @Test func `a node that only the leader cannot reach is not called dead`() {
        world.cuts = [[1, 3]]

        world.run(seconds: 20)

        #expect(world[1].monitor.picture.nodes[2].liveness == .unreachable)
        #expect(world.told() == ["raised link-down:link-1-3"])
    }

    @Test func `traffic is a sign of life while heartbeats wait behind it`() {
        world.loss = 100

        for _ in 0..<200 {
            for node in 1...3 {
                for other in 1...3 { world[node].facts.links[world[other].id]?.receivedBytes += 1 }
            }
            world.step()
        }

        #expect(world.registry.history.isEmpty && world.attempts.isEmpty)
    }

    @Test func `an unsteady network makes the detector more patient`() {
        world.loss = 50
        world.run(seconds: 60)

        world[3].condition = .frozen

        #expect((1_900...5_500).contains(world.run { !world.open.isEmpty }))
    }

    @Test func `ten minutes of starved processes, lost heartbeats and short disk stalls raise nothing`() {
        world.loss = 5

        while world.now < 600_000 {
            let member = world[1 + world.random.next(below: 3)]
            member.facts.openWrites = [1: UInt64(world.now.rawValue)]
            for _ in 0..<3 { world.step() }
            member.condition = .frozen
            for _ in 0..<world.random.next(below: 8) { world.step() }
            (member.condition, member.facts.openWrites) = (.running, [:])
        }

        #expect(world.registry.history.isEmpty && world.attempts.isEmpty)
    }

    @Test func `a lost site is one notification, however its nodes go and return`() {
        let world = HealthWorld(sites: ["a", "a", "b", "b", "c"])

        world[3].condition = .frozen
        world.step(300)
        world[4].condition = .frozen
        world.run(seconds: 10)
        #expect(world.registry["node-down:node-3"]?.finding.inhibitedBy == "site-lost:site-b")
        #expect(
            world.registry.views(at: 0) { $0.isOpen }.first?.record.name == "site-lost:site-b",
            "the cause comes first"
        )

        for node in [3, 4] {
            world.restart(node)
            world.run(seconds: 20)
        }
        world.run(seconds: 15)
        #expect(world.open.isEmpty)
        #expect(world.told() == ["raised site-lost:site-b", "cleared site-lost:site-b"])
    }

    @Test func `a node whose disk hangs gives up the lead, and leaves after a minute`() {
        world[1].facts.openWrites = [1: 7]

        #expect((2_000...2_200).contains(world.run { !world[1].mayLead }))
        world.run(seconds: 55)
        #expect(world.told() == ["raised disk-stalled:node-1"] && !world[1].hasLeft)

        world.run(seconds: 5)
        #expect(world[1].hasLeft)
    }

    @Test func `when all disks hang nobody leaves`() {
        for node in 1...3 { world[node].facts.openWrites = [1: 7] }

        world.run(seconds: 70)

        #expect((1...3).allSatisfy { world[$0].mayLead && !world[$0].hasLeft })
    }

    private static let causes: [String: @Sendable (HealthWorld) -> Void] = [
        "disk-space:node-2": { $0[2].facts.disk = (500 << 20, 100 << 30) },
        "memory-high:node-2": { $0[2].facts.memory = (950, 1_000) },
        "certificate-expiry:node-2": { $0[2].facts.certificateSecondsLeft = 29 * 86_400 },
        "certificate-expiry:node-3": { $0[3].facts.clientCertificateSecondsLeft = 29 * 86_400 },
        "state-mismatch:node-2": { $0[2].facts.stateTrouble = "its digest differs" },
        "replica-lag:node-2": { $0[2].isApplying = false },
        "feature-level:node-2": { $0[2].facts.supportedLevel = 0 },
        "channels-differ:node-2": { $0[2].monitor.setPolicy(AlarmPolicy()) },
        "backup-old:cluster backup-old:node-2": { $0[2].facts.backupAgeSeconds = 27 * 3_600 },
        "backup-old:node-2": {
            $0[1].facts.backupAgeSeconds = 60
            $0[2].facts.backupAgeSeconds = 27 * 3_600
        },
        "backup-log-old:node-2": {
            $0[1].facts.archiveDelaySeconds = 300
            $0[2].facts.archiveDelaySeconds = 301
        },
        "incidents:engine": { for node in [2, 3] { $0[node].facts.backlog?.openIncidents = 6 } },
        "timers-overdue:engine": { $0[2].facts.backlog?.timerDelaySeconds = 61 },
        "schedules-overdue:schedules": { $0[2].facts.backlog?.scheduleDelaySeconds = 61 },
        "runs-missed:schedules": { $0[2].facts.backlog?.lostRuns = 1 },
        "run-failed:schedule-export": {
            $0[2].facts.backlog?.failedRuns = [.init(schedule: "export", tenant: nil, count: 2, latestInstance: 7)]
        },
        "run-overdue:schedule-a run-slow:schedule-a runs-skipped:schedule-b": {
            $0[2].facts.backlog?.lapses = [
                .init(schedule: "a", tenant: nil, kind: .overdue(seconds: 90_001, isPaused: false)),
                .init(schedule: "a", tenant: nil, kind: .slow(seconds: 7_201, run: "a@1")),
                .init(schedule: "a", tenant: nil, kind: .skipped(count: 2)),
                .init(schedule: "b", tenant: nil, kind: .skipped(count: 3)),
            ]
        },
        "dead-letters:schedule-a runs-waiting:schedule-b": {
            $0[2].facts.backlog?.lapses = [
                .init(schedule: "a", tenant: nil, kind: .deadLetters(count: 1)),
                .init(schedule: "a", tenant: nil, kind: .queued(count: 1, seconds: 600, isPaused: false)),
                .init(schedule: "b", tenant: nil, kind: .queued(count: 1, seconds: 601, isPaused: true)),
            ]
        },
        "file-damage:node-2 file-damage:node-3 single-copy:cluster": {
            for node in [2, 3] { $0[node].facts.fileDamage = "a page is wrong" }
        },
        "clock-jump:node-2": { $0[2].facts.clockJump = ("the clock has jumped", true) },
        "clock-skew:node-3": { $0[3].facts.strayClock = "the clock is wrong" },
        "clock-skew:node-2": { world in
            for (node, other, offset) in [(1, 2, 900), (1, 3, 0), (2, 1, -900), (2, 3, -900), (3, 1, 0), (3, 2, 900)] {
                world[node].facts.links[world[other].id]?.clockOffsetMilliseconds = Int64(offset)
            }
        },
    ]

    @Test(arguments: causes.keys.sorted()) func `each cause raises its own alarms and no others`(alarms: String) {
        Self.causes[alarms]?(world)

        world.run(seconds: 4_000, tick: 50_000)

        #expect(world.open.joined(separator: " ") == alarms)
    }

    @Test func `a group on other nodes is watched, and its last healthy majority is not given up`() {
        let world = HealthWorld(sites: Array(repeating: nil, count: 5))
        for node in 1...5 { world[node].facts.groups[1] = Array(world[node].facts.members.suffix(3)) }

        world[4].condition = .crashed
        world[5].facts.openWrites = [1: 7]
        world.run(seconds: 10)

        #expect(world.open.contains("no-leader:group-1") && world[5].mayLead)
        #expect(
            world.registry["single-copy:cluster"]?.finding.summary == "Only node 3 still has an intact copy of group 1."
        )
    }

    @Test func `a majority in which nobody leads is told`() {
        for node in 1...3 { world[node].mayLead = false }

        world.run(seconds: 15)

        #expect(Set(world.told()) == ["raised no-leader:group-0"])
    }

    @Test func `every kind of alarm has a complete section in the runbook`() throws {
        let path = URL(filePath: #filePath).appending(path: "../../../../docs/runbook.md").standardized
        let sections = try String(contentsOf: path, encoding: .utf8).components(separatedBy: "\n## ")

        // A kind that its feature does not list would be raised without its delay and its next step.
        #expect(
            Set(sections.dropFirst().map { String($0.prefix { $0 != "\n" }) }) == Set(installedKinds.all.map(\.name))
        )
        for kind in installedKinds.all {
            let section = try #require(sections.first { $0.hasPrefix("\(kind.name)\n") }, "\(kind.name)")
            for part in ["Meaning", "Likely causes", "Look at", "Do", "Don't"] {
                #expect(section.contains("**\(part):**"), "\(kind.name) lacks \(part)")
            }
        }
    }
}
