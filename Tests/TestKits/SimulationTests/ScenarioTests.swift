import Foundation
import Simulation
import Testing
import Tiers

/// Runs of the key-value scenario. A failing seed is printed with the command that repeats it; a long run is made by
/// `scripts/simulate`, or here by `THALWEG_SEEDS=n`.
@Suite struct ScenarioTests {
    /// Seeds of this run: one or many from the environment, or a few that always run.
    static let seeds: [UInt64] = {
        let environment = ProcessInfo.processInfo.environment
        if let seed = environment["SEED"].flatMap(UInt64.init) { return [seed] }
        return Array(1...(environment["THALWEG_SEEDS"].flatMap(UInt64.init) ?? 20))
    }()

    @Test(.long, arguments: Self.seeds)
    func `retrying clients see one register, whatever fails, and the group recovers`(seed: UInt64) {
        let report = KeyValueScenario().run(seed: seed, options: ScenarioOptions())

        let command = "scripts/simulate --scenario key-value --first \(seed) --seeds 1"
        #expect(report.violations == [], "\(command)")
        #expect(report.commands.ok > 0)
    }

    @Test func `a server is replaced when a flipped bit leaves its state behind its compacted log`() {
        #expect(KeyValueScenario().run(seed: 162_942_752, options: ScenarioOptions()).violations == [])
    }

    /// Digests of runs, the same in debug and release, in every process and on every machine. A change of the core or
    /// of the simulation changes them; they are then taken anew from `scripts/simulate --traces`.
    @Test(arguments: Golden.all)
    func `a seed takes the same course everywhere`(golden: Golden) throws {
        let scenario = try #require(Scenarios.named(golden.scenario))

        let first = scenario.run(seed: golden.seed, options: ScenarioOptions())
        let second = scenario.run(seed: golden.seed, options: ScenarioOptions())

        #expect(String(first.trace, radix: 16) == golden.trace, "seed \(golden.seed) of \(golden.scenario)")
        #expect(first.trace == second.trace)
        #expect(first.events == second.events)
    }

    /// No golden digest: how often the files are written is the log's own business.
    @Test(arguments: [16, 32, 48] as [UInt64])
    func `a seed on the real files takes the same course again`(seed: UInt64) {
        let first = KeyValueScenario().run(seed: seed, options: ScenarioOptions())
        let second = KeyValueScenario().run(seed: seed, options: ScenarioOptions())

        #expect(first.trace == second.trace)
        #expect(first.violations == [])
    }

    @Test(.long)
    func `different seeds take different courses`() {
        let seeds: ClosedRange<UInt64> = 1...20
        let traces = Set(seeds.map { KeyValueScenario().run(seed: $0, options: ScenarioOptions()).trace })

        #expect(traces.count == 20)
    }

    /// One seed for each mistake, so that a change which blinds the simulator is noticed at once; `scripts/simulate
    /// --prove` looks for all of them in the same seeds.
    @Test(arguments: PlantedMistake.all)
    func `a planted mistake is caught by the default scenario`(mistake: PlantedMistake) {
        var options = ScenarioOptions()
        options.defects = [mistake.defect]

        let report = Scenarios.standard.run(seed: mistake.seed, options: options)

        #expect(!report.violations.isEmpty, "\(mistake.defect.rawValue), seed \(mistake.seed)")
    }

    @Test(arguments: Set(PlantedMistake.all.map(\.seed)).sorted())
    func `the same seed passes without a mistake`(seed: UInt64) {
        #expect(Scenarios.standard.run(seed: seed, options: ScenarioOptions()).violations == [])
    }

    /// A leader that others had elected before its own vote was durable lost the term in a power cut, and led the same
    /// term again with other entries.
    @Test func `a seed that once failed passes`() throws {
        let scenario = try #require(Scenarios.named("raft"))

        #expect(scenario.run(seed: 206_584_050, options: ScenarioOptions()).violations == [])
    }

    @Test func `every planted mistake has a seed that shows it`() {
        #expect(Set(PlantedMistake.all.map(\.defect)) == Set(KeyValueScenario().defects))
    }

    @Test func `a failure is made smaller and still fails`() throws {
        let mistake = try #require(PlantedMistake.all.first { $0.defect == .noDeduplication })
        var options = ScenarioOptions()
        options.defects = [mistake.defect]
        let scenario = KeyValueScenario()
        let report = scenario.run(seed: mistake.seed, options: options)
        var shrinker = Shrinker(scenario, seed: mistake.seed)

        let small = shrinker.shrink(options, failing: report)

        #expect(!small.report.violations.isEmpty)
        #expect(small.report.events <= report.events)
        #expect(scenario.run(seed: mistake.seed, options: small.options).trace == small.report.trace)
        #expect(small.options.arguments.prefix(2) == ["--defect", "no-deduplication"])
    }

    @Test func `without faults nothing is lost, delayed or unknown`() {
        var options = ScenarioOptions()
        let kinds: [FaultKind] = [
            .loss, .duplication, .longDelay, .partition, .crash, .powerCut, .crashAtWrite, .pause, .troubledHost,
            .clockJump,
            .clockDrift, .diskStall, .diskFull, .diskLoss, .bitFlip, .membership, .transfer, .compaction, .election,
            .killAtWrite,
        ]
        options.disabledFaults = Set(kinds)

        let report = KeyValueScenario().run(seed: 3, options: options)

        #expect(report.violations == [])
        #expect(report.faults.isEmpty)
        #expect(report.commands.ok > 100)
    }

    @Test func `a limit ends the faults`() {
        var options = ScenarioOptions()
        options.faultLimit = 2
        options.disabledFaults = [.loss, .duplication, .longDelay, .clockDrift]

        let report = KeyValueScenario().run(seed: 5, options: options)

        #expect(report.violations == [])
        #expect(report.faults.values.reduce(0, +) <= 2)
    }
}

/// The digest of a run that is known to be right.
struct Golden: Sendable, CustomTestStringConvertible {
    var scenario: String
    var seed: UInt64
    var trace: String

    var testDescription: String { "\(self.scenario) \(self.seed)" }

    static let all: [Golden] = [
        Golden(scenario: "key-value", seed: 1, trace: "76cf990c2987c73d"),
        Golden(scenario: "key-value", seed: 2, trace: "a4ddba8711d833a5"),
        Golden(scenario: "key-value", seed: 3, trace: "d5e69373ee3a6fe9"),
        Golden(scenario: "raft", seed: 1, trace: "d0fad1ef4734a415"),
        Golden(scenario: "raft", seed: 2, trace: "4f7e52d2d2eee72e"),
        Golden(scenario: "raft", seed: 3, trace: "22a7c68484787c57"),
    ]
}

/// A mistake and a seed that shows it.
struct PlantedMistake: Sendable, CustomTestStringConvertible {
    var defect: Defect
    var seed: UInt64

    var testDescription: String { self.defect.rawValue }

    static let all: [PlantedMistake] = [
        PlantedMistake(defect: .voteNotPersisted, seed: 1),
        PlantedMistake(defect: .voteSentBeforePersisted, seed: 11),
        PlantedMistake(defect: .entriesAcknowledgedBeforePersisted, seed: 1),
        PlantedMistake(defect: .ownEntriesCountedBeforePersisted, seed: 1),
        PlantedMistake(defect: .leadsBeforeOwnVotePersisted, seed: 47),
        PlantedMistake(defect: .readsBeforeCommitInTerm, seed: 2),
        PlantedMistake(defect: .truncatesOnMatch, seed: 4),
        PlantedMistake(defect: .commitsEarlierTermsByCounting, seed: 8),
        PlantedMistake(defect: .jointQuorumOfUnion, seed: 4),
        PlantedMistake(defect: .jointQuorumOfIncomingHalf, seed: 20),
        PlantedMistake(defect: .learnersInQuorum, seed: 1),
        PlantedMistake(defect: .votesForShorterLogs, seed: 6),
        PlantedMistake(defect: .staleAcknowledgements, seed: 15),
        PlantedMistake(defect: .changesAppliedAtAppend, seed: 1),
        PlantedMistake(defect: .heartbeatsCommitUnmatchedEntries, seed: 34),
        PlantedMistake(defect: .staleTermsAccepted, seed: 8),
        PlantedMistake(defect: .noSync, seed: 1),
        PlantedMistake(defect: .cacheTrustedAtOpen, seed: 43),
        PlantedMistake(defect: .appliedIndexApart, seed: 3),
        PlantedMistake(defect: .identityReused, seed: 3),
        PlantedMistake(defect: .snapshotNotDurable, seed: 16),
        PlantedMistake(defect: .snapshotRacesApply, seed: 3),
        PlantedMistake(defect: .compactsBeyondDurable, seed: 119),
        PlantedMistake(defect: .sessionsLostInSnapshot, seed: 3),
        PlantedMistake(defect: .noDeduplication, seed: 6),
        PlantedMistake(defect: .answersBeforeCommit, seed: 1),
        PlantedMistake(defect: .deposedLeaderAnswers, seed: 99),
        PlantedMistake(defect: .staleReadAfterPause, seed: 118),
        PlantedMistake(defect: .readsBeforeApplied, seed: 14),
    ]
}
