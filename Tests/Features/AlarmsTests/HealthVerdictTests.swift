import Alarms
import Basics
import Records
import Testing

@Suite struct HealthVerdictTests {
    private let world = HealthWorld()

    init() {
        world.run(seconds: 1)
    }

    private func conditions(on node: Int) -> [HealthVerdict.Condition] {
        world[node].monitor.verdict.members.map(\.condition)
    }

    private func obstacles(toStopping node: Int, on observer: Int, silent: [Int] = []) -> [String] {
        var check = StopCheck(stopping: world[node].id, in: world[observer].monitor.picture)
        check.responded = Set(check.witnesses).subtracting(silent.map { world[$0].id })
        world.run(seconds: 1)
        return check.obstacles(world[observer].monitor.picture, world[observer].monitor.verdict)
    }

    @Test func `a member that gets only pings is behind on every node, and raises an alarm until it has the data`() {
        world[3].isApplying = false
        world[3].isMute = true

        for _ in 0..<450 {
            for node in [1, 2] { world[node].facts.links[world[3].id]?.receivedBytes += 1 }
            world.step()
        }

        for node in [1, 2] { #expect(conditions(on: node) == [.healthy, .healthy, .behind]) }
        #expect(world[2].monitor.verdict[world[3].id]?.lag[.cluster] ?? 0 > 40_000)
        #expect(world.told() == ["raised replica-lag:node-3"])

        world[3].isApplying = true
        world[3].isMute = false
        world.run(seconds: 35)
        #expect(world.open.isEmpty && (1...3).allSatisfy { world[$0].monitor.verdict.isHealthy })
    }

    @Test func `a node that is cut off knows nothing, and the others know that it is down`() {
        world.cuts = [[1, 3], [2, 3]]

        world.run(seconds: 3)

        #expect(conditions(on: 2) == [.healthy, .healthy, .down])
        #expect(conditions(on: 3) == [.unknown, .unknown, .unknown])
        #expect(world[3].monitor.verdict.members.allSatisfy { $0.lag.isEmpty })
    }

    @Test func `the lag of a member that is down is unknown in all groups once it is unknown in one`() {
        world[3].condition = .crashed
        world[3].applied = .zero

        world.run(seconds: 3)

        let verdict = world[2].monitor.verdict
        #expect(verdict[world[3].id]?.lag(given: [.cluster: 770, 1: 0]) == [:])
        #expect(verdict[world[2].id]?.lag(given: [1: 4])[1] == 4)
    }

    @Test func `a member that its leader does not hear is not healthy where it is heard`() {
        world.cuts = [[1, 3]]

        world.run(seconds: 3)

        #expect(world[2].monitor.verdict[world[3].id]?.reason == "node 3 is not heard by node 1, which leads group 0")
    }

    @Test func `a hold on one node shows on all`() {
        world[3].facts.holdReason = "another copy runs"

        world.run(seconds: 1)

        #expect(world[1].monitor.verdict.hold == "Node 3: another copy runs." && !world[1].monitor.verdict.isHealthy)
    }

    @Test func `a heartbeat keeps its reports on followers`() throws {
        let heartbeat = try #require(world[1].monitor.picture[world[1].id]?.heartbeat)
        var writer = ByteWriter()
        heartbeat.write(to: &writer)
        var reader = ByteReader(writer.bytes)

        #expect(try Heartbeat(from: &reader) == heartbeat && heartbeat.replicas[0].followers.count == 3)
    }

    @Test(arguments: 1...3) func `any one node of three can stop`(node: Int) {
        #expect(obstacles(toStopping: node, on: 2) == [])
    }

    @Test func `a voter that has died unnoticed does not count`() {
        let expected = "group 0 would have 1 of 3 voters up to date, and needs 2; node 3 does not respond to node 2"

        #expect(obstacles(toStopping: 1, on: 2, silent: [3]) == [expected])
    }

    private static let troubles: [String: @Sendable (HealthWorld) -> Void] = [
        "was stopped": { $0[3].condition = .stopped },
        "has not confirmed the latest entries": { $0[3].isApplying = false },
        "critical alarm about its storage": { $0[3].facts.fileDamage = "a page is wrong" },
        "reaches a majority": { $0.cuts = [[2, 3]] },
    ]

    @Test(arguments: troubles.keys.sorted()) func `only the troubled node can stop`(reason: String) {
        Self.troubles[reason]?(world)
        world.run(seconds: 2)

        #expect(obstacles(toStopping: 1, on: 1).first?.contains(reason) == true)
        #expect(obstacles(toStopping: 3, on: 1) == [])
    }
}
