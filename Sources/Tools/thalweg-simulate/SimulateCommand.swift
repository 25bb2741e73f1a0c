import CommandParsing
import Foundation
import NodeSimulation
import Simulation

@main
struct SimulateCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "thalweg-simulate",
        abstract: "Runs simulated worlds from seeds and lists the seeds that fail.",
        discussion: "The exit code is 1 if a seed failed. docs/internals/testing.md explains how to read a failure."
    )

    private static let ofWholeNodes: [any Scenario] = [NodeScenario(), GroupsScenario()]
    private static let scenarios = Scenarios.all + Self.ofWholeNodes

    @Option(help: "Scenario to run.")
    var scenario = NodeScenario().name
    @Option(help: "Number of seeds.")
    var seeds: UInt64 = 100
    @Option(help: "The first seed.")
    var first: UInt64 = 1
    @Option(help: "Stop after so many minutes, if the seeds last that long.")
    var minutes: Double?
    @Option(help: ArgumentHelp("Make a mistake on purpose; may be repeated.", valueName: "name"))
    var defect: [String] = []
    @Option(help: ArgumentHelp("Leave out a kind of fault; may be repeated.", valueName: "kind"))
    var without: [String] = []
    @Option(help: "Inject no more than so many faults in a run.")
    var faultLimit: Int?
    @Option(help: "Simulated milliseconds with faults.")
    var faultyTime: Int?
    @Option(help: "Groups of instances in the scenario 'node', 1 to 8; a timer then starts an instance, too.")
    var groups: Int?
    @Option(help: "How many of --groups are added while the world runs; even with 0, clients search over all groups.")
    var addedGroups: Int?
    @Option(help: "Runs at a time.")
    var jobs = 1
    @Flag(help: "Make failing runs smaller where that is cheap.")
    var shrink = false
    @Flag(help: "Print the result as JSON.")
    var json = false
    @Flag(help: "Print a line for every seed, with the digest of its course.")
    var traces = false
    @Flag(help: "Run every planted defect over the seeds and print who was caught, where and by what.")
    var prove = false
    @Flag(help: "List scenarios, defects and kinds of faults.")
    var list = false

    func validate() throws {
        guard (1...256).contains(self.jobs) else {
            throw ValidationError("--jobs must be from 1 to 256, not \(self.jobs).")
        }
        guard self.seeds >= 1, self.first <= UInt64.max - self.seeds else {
            throw ValidationError(
                "There must be at least one seed, all below 2^64, not \(self.seeds) from \(self.first)."
            )
        }
        if let groups = self.groups, !(1...8).contains(groups) {
            throw ValidationError("--groups must be from 1 to 8, not \(groups).")
        }
        if let added = self.addedGroups, !(0..<(self.groups ?? 0)).contains(added) {
            throw ValidationError("--added-groups must be from 0 to one less than --groups, not \(added).")
        }
        _ = try self.options()
    }

    private func options() throws -> ScenarioOptions {
        var options = ScenarioOptions()
        for name in self.defect {
            guard let defect = Defect(rawValue: name) else {
                throw ValidationError("The defect '\(name)' is unknown. See --list.")
            }
            try self.checkIsPlanted(defect)
            options.defects.insert(defect)
        }
        options.disabledFaults = Set(self.without.map(FaultKind.init(rawValue:)))
        options.faultLimit = self.faultLimit
        options.faultyTime = self.faultyTime
        options.groups = self.groups
        options.addedGroups = self.addedGroups
        return options
    }

    /// A run that ignores a defect would pass, and so seem to show that the invariants miss it.
    private func checkIsPlanted(_ defect: Defect) throws {
        let able = Defect.ofCore.contains(defect) ? Scenarios.all : Self.ofWholeNodes
        let names = able.filter { !self.prove || $0.defects.contains(defect) }.map(\.name)
        guard names.contains(self.scenario) else {
            throw ValidationError(
                "The defect '\(defect.rawValue)' has no effect in the scenario '\(self.scenario)'. "
                    + "Use --scenario \(names.joined(separator: " or "))."
            )
        }
    }

    func run() throws {
        if self.list {
            for scenario in Self.scenarios { print("scenario  \(scenario.name): \(scenario.summary)") }
            for defect in Defect.allCases { print("defect    \(defect.rawValue)") }
            return
        }
        guard let scenario = Self.scenarios.first(where: { $0.name == self.scenario }) else {
            let names = Self.scenarios.map(\.name).joined(separator: ", ")
            throw ValidationError("The scenario '\(self.scenario)' is unknown. Use one of \(names).")
        }
        if self.prove {
            try self.proveDefects(scenario)
            return
        }
        let options = try self.options()
        let batch = SeedBatch(scenario, options: options, seeds: self.first..<(self.first + self.seeds))
        let result = batch.run(jobs: self.jobs, minutes: self.minutes, showsTraces: self.traces)
        print(self.json ? try result.json(scenario: scenario.name) : result.text(scenario: scenario.name))
        for report in result.failing { self.explain(report, scenario, options) }
        if !result.failing.isEmpty { throw ExitCode(1) }
    }

    private func explain(_ report: ScenarioReport, _ scenario: any Scenario, _ options: ScenarioOptions) {
        guard !self.json else { return }
        print("\nseed \(report.seed) fails:")
        for violation in report.violations { print("  \(violation)") }
        print("  again:  \(Self.command(scenario, report.seed, options))")
        guard self.shrink else { return }
        var shrinker = Shrinker(scenario, seed: report.seed)
        let small = shrinker.shrink(options, failing: report)
        print("  smaller (\(small.report.events) of \(report.events) events): \(small.report.violations.first ?? "")")
        print("  again:  \(Self.command(scenario, report.seed, small.options))")
    }

    private static func command(_ scenario: any Scenario, _ seed: UInt64, _ options: ScenarioOptions) -> String {
        (["scripts/simulate --scenario \(scenario.name) --first \(seed) --seeds 1"] + options.arguments)
            .joined(separator: " ")
    }

    /// Prints which invariant catches each planted defect.
    private func proveDefects(_ scenario: any Scenario) throws {
        print("| defect | caught by | first seed | seeds of \(self.seeds) |")
        print("|---|---|---|---|")
        var missed: [String] = []
        for defect in scenario.defects where self.defect.isEmpty || self.defect.contains(defect.rawValue) {
            // Each takes minutes, so results are flushed at once, also to a file.
            fflush(nil)
            var options = ScenarioOptions()
            options.defects = [defect]
            let batch = SeedBatch(scenario, options: options, seeds: self.first..<(self.first + self.seeds))
            let result = batch.run(jobs: self.jobs, minutes: self.minutes, showsTraces: false, isQuiet: true)
            guard let caught = result.failing.first else {
                missed.append(defect.rawValue)
                print("| \(defect.rawValue) | – | – | 0 |")
                continue
            }
            let invariants = result.failing.compactMap(\.violations.first).map(Self.invariant)
            let counts = Dictionary(grouping: invariants, by: { $0 }).mapValues(\.count)
            let most = counts.sorted { ($1.value, $0.key) < ($0.value, $1.key) }
                .prefix(3).map { "\($0.key) (\($0.value))" }
            print("| \(defect.rawValue) | \(most.joined(separator: ", ")) | \(caught.seed) | \(result.failing.count) |")
        }
        if !missed.isEmpty { throw ExitCode(1) }
    }

    /// The name of the invariant in "seed 1, 2 ms: name: what".
    private static func invariant(of violation: String) -> String {
        let parts = violation.split(separator: ": ", maxSplits: 2)
        return parts.count > 1 ? String(parts[1]) : violation
    }
}
