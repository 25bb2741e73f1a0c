import Foundation
import NodeSimulation
import Simulation
import Testing
import Tiers

/// Random runs of whole nodes; a failing seed is printed, and found again by
/// `SEED=n scripts/test --filter NodeSimulation`.
@Suite struct NodeSimulationTests {
    /// The seeds that must show all faults between them.
    static let first = Array(1...20) + [33, 38] as [UInt64]

    @Test(.long)
    func `whole nodes under faults of all kinds keep what they promised, and clients get on`() {
        let seed = ProcessInfo.processInfo.environment["SEED"].flatMap(UInt64.init)
        var total = ScenarioReport(seed: 0)
        for seed in seed.map({ [$0] }) ?? Self.first {
            let report = NodeScenario().run(seed: seed, options: ScenarioOptions())
            #expect(report.violations == [], "SEED=\(seed)")
            #expect(report.committed > 0, "SEED=\(seed)")
            total.add(report)
        }
        guard seed == nil else { return }

        let kinds: [FaultKind] = [
            .loss, .powerCut, .crashAtWrite, .crash, .partition, .diskStall, .diskFull, .clockJump, .pause, .transfer,
            .compaction, .membership, .diskLoss, FaultKind("kill-at-write"), FaultKind("sync-failure"),
            FaultKind("hung-disk"), FaultKind("trap"), FaultKind("wrong-row"), FaultKind("state-repair"),
        ]
        for kind in kinds { #expect(total.faults[kind] ?? 0 > 0, "\(kind.rawValue)") }
        #expect(total.snapshots > 0)
        #expect(total.elections > 20)
        #expect(total.commands.ok > 200)
        #expect(total.reads > 100)
    }

    /// Seeds with a server that is alone: there is nobody who could lead, remember or repair anything in its place.
    static let alone: [UInt64] = [24, 43, 48, 60]

    @Test(arguments: Self.alone) func `a server that is alone keeps what it promised and comes to rest`(seed: UInt64) {
        let report = NodeScenario().run(seed: seed, options: ScenarioOptions())

        #expect(report.faults[FaultKind("alone")] == 1)
        #expect(report.violations == [], "SEED=\(seed)")
        #expect(report.commands.ok > 0)
    }

    /// Seeds with three groups of instances, one of them with a server that is alone.
    static let severalGroups: [UInt64] = [46, 75, 97, 143, 163, 206_155_041]

    @Test(.long)
    func `several groups lose and double no instance or message, though they sleep and slots move`() {
        var total = ScenarioReport(seed: 0)
        for seed in Self.severalGroups {
            let report = NodeScenario().run(seed: seed, options: ScenarioOptions())
            #expect(report.violations == [], "SEED=\(seed)")
            #expect(report.commands.ok > 0, "SEED=\(seed)")
            total.add(report)
        }

        for kind in ["sleep", "slot-move", "group-retired", "remote-message"] {
            #expect(total.faults[FaultKind(kind)] ?? 0 > 0, "\(kind)")
        }
    }

    @Test(.long, arguments: [2, 8])
    func `with any number of groups a timer starts one instance`(groups: Int) {
        var options = ScenarioOptions()
        (options.groups, options.faultyTime) = (groups, 3_000)

        #expect(NodeScenario().run(seed: 46, options: options).violations == [])
    }

    @Test(arguments: [(2, 1), (4, 2)])
    func `groups are added under faults, and searches find what all groups have`(groups: Int, added: Int) {
        var options = ScenarioOptions()
        (options.groups, options.addedGroups, options.faultyTime) = (groups, added, 3_000)

        let report = NodeScenario().run(seed: 2, options: options)

        #expect(report.violations == [])
        // Of two groups the added one is drained, perhaps before it has had an instance.
        for kind in ["groups-added", "group-retired", "search"] + (added > 1 ? ["found-in-added-group"] : []) {
            #expect(report.faults[FaultKind(kind)] ?? 0 > 0, "\(kind)")
        }
    }

    @Test(arguments: Tier.cases([1_001], long: [1_003, 1_005, 1_007]) as [UInt64])
    func `a cluster of five adds groups by itself under faults`(seed: UInt64) {
        var options = ScenarioOptions()
        (options.groups, options.addedGroups, options.faultyTime) = (3, 2, 2_000)

        let report = NodeScenario().run(seed: seed, options: options)

        #expect(report.violations == [])
        #expect(report.faults[FaultKind("grown-by-load")] == 1 && report.faults[FaultKind("groups-added")] == 1)
    }

    @Test func `wrong dates neither lead nor expire anything, and corrections are followed`() {
        let report = NodeScenario().run(seed: 1_018, options: ScenarioOptions())

        #expect(report.violations == [])
        for kind in ["wrong-date", "date-leap", "date-corrected"] {
            #expect(report.faults[FaultKind(kind)] ?? 0 > 0, "\(kind)")
        }
    }

    /// Seeds in which nodes watch each other. At the end one of them crashes, which must be told, as must its return.
    static let withAlarms: [UInt64] = [32, 36, 59, 69]

    @Test func `alarms are raised, told and cleared over the real consensus`() {
        var total = ScenarioReport(seed: 0)
        for seed in Self.withAlarms {
            let report = NodeScenario().run(seed: seed, options: ScenarioOptions())
            #expect(report.violations == [], "SEED=\(seed)")
            total.add(report)
        }

        #expect(total.faults[FaultKind("notified")] ?? 0 >= 2 * Self.withAlarms.count)
        #expect(total.faults[FaultKind("planned-stop")] ?? 0 >= Self.withAlarms.count)
    }

    /// Acknowledged before the sync, and never synced at all: no other node has what is lost.
    @Test(arguments: [Defect.answersBeforeCommit, .noSync]) func `a server that is alone shows what it has lost`(
        defect: Defect
    ) {
        var options = ScenarioOptions()
        options.defects = [defect]

        let isCaught = Self.alone.contains { seed in
            let report = NodeScenario().run(seed: seed, options: options)
            return report.faults[FaultKind("alone")] == 1 && !report.violations.isEmpty
        }

        #expect(isCaught)
    }

    /// A change of these numbers means that a run takes another course: right after a change of what nodes do, and a
    /// fault if nothing was changed, or if debug and release differ.
    @Test(arguments: [(3, 9_304_063_009_302_887_227), (14, 4_589_718_360_896_733_221)] as [(UInt64, UInt64)])
    func `the same seed takes the same course in every process and build`(seed: UInt64, trace: UInt64) {
        let report = NodeScenario().run(seed: seed, options: ScenarioOptions())

        #expect(report.trace == trace, "got \(report.trace)")
    }

    /// The seed to try first for each mistake. Any change of what nodes write moves the faults of all seeds.
    static let planted: [(defect: Defect, seed: UInt64)] = [
        (.answersBeforeCommit, 1), (.appliedIndexApart, 3), (.cacheTrustedAtOpen, 8), (.dispatchesBeforeCommit, 29),
        (.givenUpPagesTrusted, 8), (.noSync, 1), (.unboundedInstances, 10), (.sessionsLostInSnapshot, 6),
        (.wallClockTime, 27), (.keysDroppedEarly, 2), (.deploymentsForgotten, 2), (.activationsRepeatedBlindly, 66),
        (.awaitedResultsDropped, 12), (.deadlinesWaitForDisk, 3), (.batchesWithoutEnd, 10),
        (.crashMarksForgottenEarly, 44), (.promotionInOneGroup, 16), (.logCutUnderSnapshot, 19),
        (.leaderDigestIsTruth, 8), (.damagedStateServes, 8), (.repairedStateNotCompared, 115),
        (.voidsWithoutMajority, 41_948), (.checkVotesCountedTwice, 11),
        (.pageSumsSkipped, 83), (.gapInEventStream, 7),
        (.addedGroupsNotSearched, 2), (.cursorsOfOneGroup, 2), (.lastOccurrenceDropped, 2),
        (.dateOfStartKept, 11), (.dateConfirmedAlone, 1), (.stopsWithoutProbes, 11),
        (.identityReused, 4), (.snapshotNotDurable, 16), (.snapshotRacesApply, 1), (.compactsBeyondDurable, 2),
        (.noDeduplication, 1), (.deposedLeaderAnswers, 8), (.staleReadAfterPause, 1), (.readsBeforeApplied, 1),
    ]

    @Test(arguments: Self.planted) func `a planted mistake is caught`(defect: Defect, seed: UInt64) {
        var options = ScenarioOptions()
        options.defects = [defect]

        let catching = ([seed] + (1...400).filter { $0 != seed }).first {
            !NodeScenario().run(seed: $0, options: options).violations.isEmpty
        }

        #expect(catching != nil)
        if let catching, catching != seed { print("To save time, list the seed \(catching) for \(defect.rawValue).") }
    }

    @Test func `there is a seed for every planted mistake`() {
        #expect(
            Self.planted.map(\.defect).sorted { $0.rawValue < $1.rawValue }
                == NodeScenario().defects.sorted { $0.rawValue < $1.rawValue }
        )
    }

    /// What was left of an installation that a power cut ended came into the next one; a wrong row was committed by a
    /// process that a failed sync ended; a member with a damaged page was removed; a state was fetched, and a snapshot
    /// of the leader's came first; a leader was elected late for a term that others had left behind; a save
    /// met a full disk, and its thread learned of it when there was space again; a restart that was planned long
    /// before brought back a node that a check had ended.
    static let onceFailed: [UInt64] = [
        100_649, 71, 79, 154, 276, 1_509, 196_994_788, 114_373_588, 66_107_419, 145_417_436,
    ]

    @Test(arguments: Self.onceFailed) func `seeds that once failed`(seed: UInt64) {
        #expect(NodeScenario().run(seed: seed, options: ScenarioOptions()).violations == [])
    }
}
