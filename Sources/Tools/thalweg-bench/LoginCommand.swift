import CommandParsing
import ProcessKit

struct LoginCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "login",
        abstract: "What TLS, login and idle connections cost; a client beside wrong logins and beside a noisy tenant.",
        discussion: """
            It needs h2load (Debian: nghttp2-client) and python3.

            EXAMPLES
              thalweg-bench login --json result.json
              thalweg-bench login --quick
            """
    )

    @OptionGroup var options: BenchOptions

    @Option(help: "Seconds of each load.")
    var seconds = 10

    @Option(help: "Rounds of which the median is taken; 0 measures only idle connections.")
    var turns = 3

    @Flag(help: "Only what TLS and a token cost: no idle connections and no unwelcome requests.")
    var costOnly = false

    func validate() throws {
        try Self.require("--seconds", self.seconds, in: 1...3_600)
        try Self.require("--turns", self.turns, in: 0...100)
    }

    func run() throws { try self.options.report(self.measure) }

    /// Adds what the options ask for to a report.
    func measure(_ report: inout Report, _ launcher: ServerLauncher) throws {
        guard SystemText.tool("h2load") != nil else {
            return report.omit("login", "h2load is not installed (Debian: nghttp2-client)")
        }
        let measurement = LoginMeasurement(
            launcher: launcher,
            modelPath: self.options.model,
            clients: self.options.clients,
            seconds: self.options.scaled(self.seconds),
            costOnly: self.costOnly
        )
        let rounds = self.options.quick ? min(1, self.turns) : self.turns
        try measurement.run(rounds: rounds, idleCount: self.options.scaled(10_000), &report)
    }
}
