import CommandParsing

struct MigrationCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "migration",
        abstract: "How fast a server migrates many instances, and what that costs the load beside it.",
        discussion: """
            EXAMPLES
              thalweg-bench migration --json result.json
              thalweg-bench migration --quick
            """
    )

    @OptionGroup var options: BenchOptions

    @Option(help: "Waiting instances that are migrated.")
    var instances = 100_000

    @Option(help: "Counted seconds of the load alone, before and after the migration.")
    var seconds = 10.0

    func validate() throws {
        try Self.require("--instances", self.instances, in: 100...100_000)
        try Self.require("--seconds", self.seconds, in: 1...3_600)
    }

    func run() throws {
        try self.options.report { report, launcher in
            let server = try launcher.start()
            defer { server.stop() }
            let measurement = MigrationMeasurement(
                load: self.options.load(seconds: self.seconds),
                instances: self.options.scaled(self.instances),
                model: try Model(path: self.options.model),
                server: server
            )
            try measurement.run(&report)
        }
    }
}
