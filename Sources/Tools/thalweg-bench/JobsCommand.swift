import CommandParsing

struct JobsCommand: ParsableCommand {
    /// The parts that can be measured separately.
    enum Part: String, CaseIterable, ExpressibleByArgument {
        case shell, rows, transform, burst, idle
    }

    static let configuration = CommandConfiguration(
        commandName: "jobs",
        abstract: "Shell jobs, a loop over rows, a transform beside Miller, and due and idle schedules.",
        discussion: """
            EXAMPLES
              thalweg-bench jobs --json result.json
              thalweg-bench jobs --only shell --quick
            """
    )

    @OptionGroup var options: BenchOptions

    @Option(help: "Measure only this; repeatable.")
    var only: [Part] = []

    func run() throws {
        try self.options.report { report, launcher in
            let jobs = JobsMeasurement(options: self.options, launcher: launcher)
            let schedules = SchedulesMeasurement(options: self.options, launcher: launcher)
            for part in self.only.isEmpty ? Part.allCases : self.only {
                Progress.line("measuring \(part.rawValue)")
                switch part {
                case .shell: try jobs.shell(&report)
                case .rows: try jobs.rows(&report)
                case .transform: try jobs.transform(&report)
                case .burst: try schedules.burst(&report)
                case .idle: try schedules.idle(&report)
                }
            }
        }
    }
}
