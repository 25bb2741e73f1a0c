import CommandParsing

struct ObjectsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "objects",
        abstract: "A large object in and out, beside the disk's own rate; small objects on three nodes.",
        discussion: """
            It needs curl.

            EXAMPLES
              thalweg-bench objects --json result.json
              thalweg-bench objects --quick
            """
    )

    @OptionGroup var options: BenchOptions

    @Option(help: "The size of the large object, in MiB.")
    var mebibytes = 1_024

    func validate() throws {
        try Self.require("--mebibytes", self.mebibytes, in: 1...5_120)
    }

    func run() throws {
        try self.options.report { report, launcher in
            let measurement = ObjectMeasurement(launcher: launcher)
            let size = self.options.scaled(self.mebibytes)
            try measurement.large(mebibytes: size, rounds: self.options.quick ? 1 : 3, &report)
            let seconds = self.options.scaled(10.0, minimum: 1)
            try measurement.small(clients: self.options.clients, seconds: seconds, &report)
        }
    }
}
