import Foundation
import Simulation
import Testing

/// Random runs of whole groups; a failing seed is printed and reproduced by `SEED=n scripts/test --filter Simulation`.
struct RaftSimulationTests {
    /// Seeds of this run: one from the environment, or a few that always run.
    static var seeds: [UInt64] {
        if let seed = ProcessInfo.processInfo.environment["SEED"].flatMap(UInt64.init) { return [seed] }
        return Array(1...30)
    }

    @Test(arguments: Self.seeds)
    func `a group under faults keeps every safety property and recovers`(seed: UInt64) {
        let report = RaftScenario().run(seed: seed, options: ScenarioOptions())
        #expect(report.violations == [], "SEED=\(seed)")
        #expect(report.committed > 0)
    }

    @Test func `reverted disks cause no silent fork, and stop no sound server`() {
        var total = ScenarioReport(seed: 0)
        for seed in Array(1...12) + [674, 882_002] as [UInt64] {
            let report = RevertScenario().run(seed: seed, options: ScenarioOptions())
            #expect(report.violations == [], "seed \(seed)")
            total.add(report)
        }
        #expect(total.faults[.forkNoticed] != nil)
        #expect(total.faults[.lossNoticed] != nil)
    }

    @Test func `a fork that nobody notices is found`() {
        var scenario = RevertScenario()
        scenario.ignoresForks = true
        let report = scenario.run(seed: 2, options: ScenarioOptions())
        #expect(report.violations.contains { $0.contains("no silent fork") })
    }

    @Test func `a connected quorum commits over thin links, and keeps its leader`() {
        // In the last two, the large entry is sent twice, and the leader that cannot replicate is elected again.
        for seed in Array(1...20) + [880_123, 113_932_653] as [UInt64] {
            #expect(LinksScenario().run(seed: seed, options: ScenarioOptions()).violations == [], "seed \(seed)")
        }
    }

    @Test func `heartbeats behind entries, and a window without a pace, are found`() {
        func violations(_ plant: (inout LinksScenario) -> Void) -> String {
            var scenario = LinksScenario()
            plant(&scenario)
            return scenario.run(seed: 1, options: ScenarioOptions()).violations.joined()
        }
        #expect(violations { $0.hasOneQueue = true }.contains("stable leader"))
        #expect(violations { $0.isUnpaced = true } != "")
    }

    @Test(arguments: [7, 8, 9] as [UInt64])
    func `the same seed takes the same course`(seed: UInt64) {
        let first = RaftScenario().run(seed: seed, options: ScenarioOptions())
        let second = RaftScenario().run(seed: seed, options: ScenarioOptions())
        #expect(first.trace == second.trace)
        #expect(first.events == second.events)
        #expect(first.trace != RaftScenario().run(seed: seed + 100, options: ScenarioOptions()).trace)
    }
}
