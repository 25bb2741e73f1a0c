import CommandParsing

struct ReadsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reads",
        abstract: "Gets and searches a second, and what searches cost the instances that run meanwhile.",
        discussion: """
            EXAMPLES
              thalweg-bench reads --json result.json
              thalweg-bench reads --quick
              thalweg-bench reads --instances 200000 --turns 5
            """
    )

    @OptionGroup var options: BenchOptions

    @Option(help: "Instances that have ended before anything is read; as many wait.")
    var instances = 20_000

    @Option(help: "Counted seconds of each turn.")
    var seconds = 10.0

    @Option(help: "Rounds in which the load takes its turns, alone and beside searches.")
    var turns = 3

    @Flag(help: "Leave out the gets and searches that run alone.")
    var besideLoadOnly = false

    func validate() throws {
        // A search has to find a full page, also in a quick run.
        try Self.require("--instances", self.instances, in: 1_000...10_000_000)
        try Self.require("--seconds", self.seconds, in: 1...3_600)
        try Self.require("--turns", self.turns, in: 1...100)
    }

    func run() throws { try self.options.report(self.measure) }

    /// Adds what the options ask for to a report.
    func measure(_ report: inout Report, _ launcher: ServerLauncher) throws {
        let measurement = ReadsMeasurement(
            load: self.options.load(seconds: self.seconds),
            instances: self.options.scaled(self.instances),
            seconds: self.besideLoadOnly ? nil : self.options.scaled(self.seconds, minimum: 1),
            rounds: self.options.quick ? 1 : self.turns
        )
        try measurement.run(launcher, try Model(path: self.options.model), &report)
    }
}
