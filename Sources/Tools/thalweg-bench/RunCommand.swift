import CommandParsing

struct RunCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Disk, latency, throughput, memory and start-up time in one run.",
        discussion: """
            EXAMPLES
              thalweg-bench run --json result.json
              thalweg-bench run --quick
              thalweg-bench run --only throughput --seconds 60
            """
    )

    enum Part: String, CaseIterable, ExpressibleByArgument {
        /// The disk, an empty request and one client in sequence.
        case latency
        /// Many clients, then the same with waiting instances, and the peak memory.
        case throughput
        /// Start-up time and idle memory.
        case start
    }

    @OptionGroup var options: BenchOptions

    @Option(help: "Measure this part alone; may be given several times.")
    var only: [Part] = []

    @Option(help: "Counted seconds of each measurement of throughput.")
    var seconds = 10.0

    @Option(help: "Instances that wait beside the load in the second measurement of throughput; 0 leaves it out.")
    var waiting = 200_000

    @Option(help: "Requests of the client in sequence, in each turn.")
    var requests = 2_000

    @Option(help: "Rounds in which the disk, the empty request and the creation take their turns.")
    var turns = 9

    @Option(help: "Starts of which the median is taken.")
    var starts = 10

    func validate() throws {
        try Self.require("--seconds", self.seconds, in: 0.001...3_600)
        try Self.require("--waiting", self.waiting, in: 0...10_000_000)
        try Self.require("--requests", self.requests, in: 1...1_000_000)
        try Self.require("--starts", self.starts, in: 1...1_000)
        try Self.require("--turns", self.turns, in: 1...1_000)
    }

    func run() throws { try self.options.report(self.measure) }

    /// Adds what the options ask for to a report.
    func measure(_ report: inout Report, _ launcher: ServerLauncher) throws {
        let parts = self.only.isEmpty ? Part.allCases : self.only
        let model = try Model(path: self.options.model)
        if parts.contains(.latency) {
            let measurement = LatencyMeasurement(
                diskSeconds: 0.5,
                requests: self.options.scaled(self.requests, minimum: 100),
                rounds: self.options.quick ? 1 : self.turns
            )
            try measurement.run(launcher, model, &report)
        }
        var filledFolder: String?
        if parts.contains(.throughput) {
            let measurement = ThroughputMeasurement(
                load: self.options.load(seconds: self.seconds),
                waiting: self.options.scaled(self.waiting, minimum: min(self.waiting, 1))
            )
            filledFolder = try measurement.run(launcher, model, &report)
        }
        if parts.contains(.start) {
            let measurement = StartMeasurement(count: self.options.scaled(self.starts, minimum: min(self.starts, 3)))
            try measurement.run(launcher, filledFolder, &report)
        }
    }
}
