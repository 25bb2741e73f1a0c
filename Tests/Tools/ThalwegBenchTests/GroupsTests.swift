import JSON
import Testing

@testable import thalweg_bench

@Suite
struct GroupsTests {
    /// Three groups on three nodes.
    private func placement(leaders: [String]) throws -> Placement {
        let groups = (0..<3).map { index -> String in
            #"{"group":\#(index + 1),"state":"serving","leader":\#(leaders[index]),"voters":[1,2,3],"#
                + #""learners":[]}"#
        }
        let list = groups.joined(separator: ",")
        let text =
            #"{"isSettled":true,"groups":[\#(list)],"#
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

    @Test(
        arguments: [
            (600, 6_100, 9.5, 0, nil), (300, 3_000, 9.5, 0, "not steady"), (600, 7_000, 9.5, 0, "not steady"),
            (600, 6_000, 5, 0, "only 50.0 %"), (600, 6_000, 9.5, 1, "changed their leader"), (300, 0, 9.5, 0, nil),
        ] as [(Int, Int, Double, Int, String?)]
    )
    func `limited nodes are compared only in a steady state`(
        ended: Int,
        tasks: Int,
        used: Double,
        moves: Int,
        reason: String?
    ) {
        var result = InstanceLoad.Result(seconds: 20, created: ended, completed: ended)
        result.tasks = tasks
        result.consumption = Consumption(
            serverProcessorSeconds: used,
            ownProcessorSeconds: 0,
            writtenBytes: 0,
            diskBytes: nil
        )

        let doubts = ScalingMeasurement.doubts(about: result, openLimit: 200, cores: 0.5, moves: moves)

        #expect(doubts.count == (reason == nil ? 0 : 1))
        if let reason { #expect(doubts.joined().contains(reason)) }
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
