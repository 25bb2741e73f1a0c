import JSON
import Testing

@testable import thalweg_bench

@Suite
struct GroupsTests {
    /// Three groups on three nodes.
    private func placement(leaders: [String], slots: [Int] = [1, 1, 1], toMove: Int = 0) throws -> Placement {
        let groups = (0..<3).map { index -> String in
            #"{"group":\#(index + 1),"state":"serving","leader":\#(leaders[index]),"voters":[1,2,3],"#
                + #""learners":[],"slots":\#(slots[index])}"#
        }
        let list = groups.joined(separator: ",")
        let text =
            #"{"isSettled":true,"slotsToMove":\#(toMove),"groups":[\#(list)],"#
            + #""nodes":[{"nodeId":1},{"nodeId":2},{"nodeId":3}]}"#
        return Placement(try JSONParser.parse(Array(text.utf8), limits: JSONLimits(bytes: 1 << 20)))
    }

    @Test func `groups are spread only when their leaders are`() throws {
        let even = try self.placement(leaders: ["2", "3", "1"])
        let uneven = try self.placement(leaders: ["2", "2", "1"])
        let leaderless = try self.placement(leaders: ["2", "null", "1"])

        #expect(even.isSpread)
        #expect(uneven.isAtRest)
        #expect(!uneven.isSpread)
        #expect(uneven.ledGroups(by: 2) == [1, 2])
        #expect(!leaderless.isAtRest)
    }

    @Test func `a move is not over before it has begun`() throws {
        let leaders = ["1", "2", "3"]
        let balanced = try self.placement(leaders: leaders)
        let unnoticed = try self.placement(leaders: leaders, slots: [2, 1, 0])
        let moving = try self.placement(leaders: leaders, toMove: 1)

        #expect(balanced.hasSlots(inGroups: 3))
        #expect(!balanced.hasSlots(inGroups: 4))
        #expect(!unnoticed.hasSlots(inGroups: 3))
        #expect(!moving.hasSlots(inGroups: 3))
        #expect(!balanced.hasMoved(1, from: 3, to: 4))
        #expect(!balanced.hasMoved(1, from: 3, to: 2))
        #expect(balanced.hasMoved(1, from: 4, to: 3))
    }

    @Test func `a group's silence is not ended by the answers of another`() {
        let first: Int64 = (1 << 51) + 7
        let second: Int64 = (2 << 51) + 7
        var silences = GroupSilences(groups: 2, start: 10_000_000)
        silences.record(key: second, at: 9_000_000)
        silences.record(key: second, at: 11_000_000)
        for step: UInt64 in 2...6 { silences.record(key: first, at: step * 10_000_000) }

        #expect(!silences.haveAllServed)
        #expect(silences.longest(until: 61_000_000) == [10, 50])

        silences.record(key: second, at: 62_000_000)
        silences.record(key: second, at: 63_000_000)

        #expect(silences.haveAllServed)
        #expect(silences.longest(until: 63_000_000) == [10, 51])
    }

    @Test func `a ratio is the median of the rounds' ratios`() throws {
        var rounds = Rounds()
        let values: [(Double, Double)] = [(100, 400), (200, 200), (50, 150)]
        for (one, many) in values {
            rounds.add(Measurement(id: "one", title: "", value: one, unit: .perSecond))
            rounds.add(Measurement(id: "many", title: "", value: many, unit: .perSecond))
        }
        let aim = Aim(direction: .atLeast, limit: 2)
        let ratio = try rounds.ratio("ratio", "", of: "many", to: "one", aim: aim)
        let medians: [Double] = rounds.medians.map { $0.value }
        let missing = try? rounds.ratio("ratio", "", of: "many", to: "none", aim: aim)

        #expect(ratio.value == 3)
        #expect(medians == [100, 200])
        #expect(missing == nil)
    }

    @Test func `a result counts only with the variable of its own message`() {
        let result = Array(#"{"variables":{"key":"k12","taken":12},"processInstanceKey":"77"}"#.utf8)
        let own = result.withUnsafeBytes { MessageLoad.instance(endedBy: 12, in: $0) }
        let other = result.withUnsafeBytes { MessageLoad.instance(endedBy: 1, in: $0) }

        #expect(own == 77)
        #expect(other == nil)
    }

    @Test func `the processor is limited by the version of control groups that has it`() {
        let both = ProcessorLimit.Hierarchy.named(in: "3:cpuset:/a\n1:cpu,cpuacct:/b\n0::/c\n")
        let unified = ProcessorLimit.Hierarchy.named(in: "0::/c\n")
        let neither = ProcessorLimit.Hierarchy.named(in: "3:cpuset:/a\n")

        #expect(both == ProcessorLimit.Hierarchy(version: 1, ownPath: "/b"))
        #expect(unified == ProcessorLimit.Hierarchy(version: 2, ownPath: "/c"))
        #expect(neither == nil)
    }

    @Test func `a throttled process gets its share, however long it has rested`() {
        var allowance = SignalThrottle.Allowance(share: 0.25)
        var mayRun = allowance.account(elapsed: 10_000_000_000, used: 0)
        var steps = 0
        for _ in 0..<1_000 {
            if mayRun { steps += 1 }
            mayRun = allowance.account(elapsed: 2_000_000, used: mayRun ? 2_000_000 : 0)
        }

        #expect((250...255).contains(steps))
    }
}
