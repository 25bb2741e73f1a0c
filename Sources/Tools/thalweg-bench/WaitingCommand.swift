import CommandParsing

struct WaitingCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "waiting",
        abstract: "A million waiting instances: the rate beside them, memory, data folder and restart.",
        discussion: """
            EXAMPLES
              thalweg-bench waiting --json result.json
              thalweg-bench waiting --quick
              thalweg-bench waiting --waiting 5000000
            """
    )

    @OptionGroup var options: BenchOptions

    @Option(help: "Instances that wait.")
    var waiting = 1_000_000

    @Option(help: "Counted seconds of each turn.")
    var seconds = 30.0

    @Flag(help: "Clients use TLS and a token.")
    var tls = false

    @Option(help: "Starts of which the median is taken.")
    var starts = 5

    func validate() throws {
        try Self.require("--waiting", self.waiting, in: 1...10_000_000)
        try Self.require("--seconds", self.seconds, in: 0.001...3_600)
        try Self.require("--starts", self.starts, in: 1...1_000)
    }

    func run() throws { try self.options.report(self.measure) }

    /// Adds what the options ask for to a report.
    func measure(_ report: inout Report, _ launcher: ServerLauncher) throws {
        let measurement = WaitingMeasurement(
            load: self.options.load(seconds: self.seconds),
            waiting: self.options.scaled(self.waiting),
            starts: self.starts
        )
        try measurement.run(self.tls ? launcher.secured() : launcher, try Model(path: self.options.model), &report)
    }
}
