import CommandParsing

struct JobsCommand: ParsableCommand {
    /// The parts that can be measured separately.
    enum Part: String, CaseIterable, ExpressibleByArgument {
        case shell, transform, lookup
    }

    static let configuration = CommandConfiguration(
        commandName: "jobs",
        abstract: "Shell jobs, and a transform and a lookup beside Miller.",
        discussion: """
            EXAMPLES
              thalweg-bench jobs --json result.json
              thalweg-bench jobs --only shell --quick
            """
    )

    @OptionGroup var options: BenchOptions

    @Option(help: "Measure only this; repeatable.")
    var only: [Part] = []

    @Option(help: "The rows of the transform and the lookup; memory is compared with ten times as many.")
    var rows = 1_000_000

    func validate() throws { try Self.require("--rows", self.rows, in: 1_000...100_000_000) }

    func run() throws {
        try self.options.report { report, launcher in
            let jobs = JobsMeasurement(options: self.options, launcher: launcher)
            for part in self.only.isEmpty ? Part.allCases : self.only {
                Progress.line("measuring \(part.rawValue)")
                switch part {
                case .shell: try jobs.shell(&report)
                case .transform: try jobs.transform(rows: self.rows, &report)
                case .lookup: try jobs.lookup(rows: self.rows, &report)
                }
            }
        }
    }
}
