import Simulation
import Testing

/// The simulator itself, on the scenario `raft`: it repeats a run, finds mistakes, and shrinks a failure.
@Suite struct ScenarioTests {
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

    /// A change that blinds the simulator is noticed at once. Each mistake lists the seed to try first.
    @Test(arguments: PlantedMistake.all)
    func `a planted mistake is caught`(mistake: PlantedMistake) {
        var options = ScenarioOptions()
        options.defects = [mistake.defect]

        let catching = ([mistake.seed] + Array(1...400)).first {
            RaftScenario().run(seed: $0, options: options).violations.contains { $0.contains(mistake.finding) }
        }

        #expect(catching != nil)
        if let catching, catching != mistake.seed {
            print("To save time, list the seed \(catching) for \(mistake.defect.rawValue).")
        }
    }

    @Test(arguments: Set(PlantedMistake.all.map(\.seed)).sorted())
    func `the same seed passes without a mistake`(seed: UInt64) {
        #expect(RaftScenario().run(seed: seed, options: ScenarioOptions()).violations == [])
    }

    /// A leader that others had elected before its own vote was durable lost the term in a power cut, and led the same
    /// term again with other entries.
    @Test func `a seed that once failed passes`() throws {
        let scenario = try #require(Scenarios.named("raft"))

        #expect(scenario.run(seed: 206_584_050, options: ScenarioOptions()).violations == [])
    }

    @Test func `every planted mistake has a seed that shows it`() {
        #expect(Set(PlantedMistake.all.map(\.defect)) == Set(RaftScenario().defects))
    }

    @Test func `a failure is made smaller and still fails`() throws {
        let mistake = try #require(PlantedMistake.all.first { $0.defect == .learnersInQuorum })
        var options = ScenarioOptions()
        options.defects = [mistake.defect]
        let scenario = RaftScenario()
        let report = scenario.run(seed: mistake.seed, options: options)
        var shrinker = Shrinker(scenario, seed: mistake.seed)

        let small = shrinker.shrink(options, failing: report)

        #expect(!small.report.violations.isEmpty)
        #expect(small.report.events <= report.events)
        #expect(scenario.run(seed: mistake.seed, options: small.options).trace == small.report.trace)
        #expect(small.options.arguments.prefix(2) == ["--defect", "learners-in-quorum"])
    }

    @Test func `without faults the group just commits`() {
        var options = ScenarioOptions()
        options.disabledFaults = [
            .loss, .duplication, .longDelay, .partition, .crash, .powerCut, .crashAtWrite, .membership, .transfer,
            .compaction, .election,
        ]

        let report = RaftScenario().run(seed: 3, options: options)

        #expect(report.violations == [])
        #expect(report.faults.isEmpty)
        #expect(report.committed > 100)
    }

    @Test func `a limit ends the faults`() {
        var options = ScenarioOptions()
        options.faultLimit = 2
        options.disabledFaults = [.loss, .duplication, .longDelay, .crashAtWrite]

        let report = RaftScenario().run(seed: 5, options: options)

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
        Golden(scenario: "raft", seed: 1, trace: "d0fad1ef4734a415"),
        Golden(scenario: "raft", seed: 2, trace: "4f7e52d2d2eee72e"),
        Golden(scenario: "raft", seed: 3, trace: "22a7c68484787c57"),
    ]
}

/// A mistake and a seed that shows it.
struct PlantedMistake: Sendable, CustomTestStringConvertible {
    var defect: Defect
    var seed: UInt64
    /// Part of the violation that it must cause. Any other could be a side effect of how it is planted.
    var finding: String

    var testDescription: String { self.defect.rawValue }

    static let all: [PlantedMistake] = [
        PlantedMistake(defect: .voteNotPersisted, seed: 1, finding: "a vote is durable before it is sent"),
        PlantedMistake(defect: .voteSentBeforePersisted, seed: 1, finding: "a vote is durable before it is sent"),
        PlantedMistake(
            defect: .entriesAcknowledgedBeforePersisted,
            seed: 1,
            finding: "committed is durable on a quorum"
        ),
        PlantedMistake(defect: .ownEntriesCountedBeforePersisted, seed: 1, finding: "committed is durable on a quorum"),
        PlantedMistake(defect: .leadsBeforeOwnVotePersisted, seed: 38, finding: "a leader's own vote is durable"),
        PlantedMistake(defect: .readsBeforeCommitInTerm, seed: 23, finding: "linearizable reads"),
        PlantedMistake(defect: .truncatesOnMatch, seed: 2, finding: "acknowledgedEntriesLost"),
        PlantedMistake(defect: .commitsEarlierTermsByCounting, seed: 2, finding: "commit rule"),
        PlantedMistake(defect: .jointQuorumOfUnion, seed: 1, finding: "committed is durable on a quorum"),
        PlantedMistake(defect: .jointQuorumOfIncomingHalf, seed: 22, finding: "committed is durable on a quorum"),
        PlantedMistake(defect: .learnersInQuorum, seed: 1, finding: "committed is durable on a quorum"),
        PlantedMistake(defect: .votesForShorterLogs, seed: 2, finding: "leader completeness"),
        PlantedMistake(defect: .staleAcknowledgements, seed: 144, finding: "an acknowledged write changes no entry"),
        PlantedMistake(defect: .changesAppliedAtAppend, seed: 1, finding: "equal members"),
        PlantedMistake(defect: .heartbeatsCommitUnmatchedEntries, seed: 17, finding: "committed is immutable"),
        PlantedMistake(defect: .staleTermsAccepted, seed: 10, finding: "secondLeader"),
    ]
}
