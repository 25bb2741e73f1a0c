import CommandParsing

struct SoakCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "soak",
        abstract: "Whether memory, data folder or times grow under a steady load that goes on for long.",
        discussion: """
            Finished instances are kept for a tenth of the time.

            EXAMPLES
              thalweg-bench soak --json result.json
              thalweg-bench soak --quick
              thalweg-bench soak --minutes 600 --rate 1000
            """
    )

    @OptionGroup var options: BenchOptions

    @Option(help: "Instances created each second.")
    var rate = 500

    @Option(help: "Minutes of load; a quick run takes one.")
    var minutes = 60

    func validate() throws {
        try Self.require("--rate", self.rate, in: 1...100_000)
        try Self.require("--minutes", self.minutes, in: 1...10_000)
    }

    func run() throws {
        try self.options.report { report, launcher in
            let seconds = 60 * Double(self.options.quick ? 1 : self.minutes)
            var load = self.options.load(seconds: seconds, minimum: seconds)
            load.instancesPerSecond = self.rate
            let measurement = SoakMeasurement(load: load, retention: Int(seconds / 10), interval: min(10, seconds / 40))
            try measurement.run(launcher, try Model(path: self.options.model), &report)
        }
    }
}
