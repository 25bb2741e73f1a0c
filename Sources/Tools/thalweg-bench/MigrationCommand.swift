import ArgumentParser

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
        guard (100...100_000).contains(self.instances), self.seconds >= 1, self.seconds <= 3600 else {
            throw ValidationError("An option is out of range. Use 100 to 100,000 instances and 1 to 3,600 seconds")
        }
    }

    func run() throws {
        try self.options.report { report, folder, launcher in
            let server = try launcher.start(data: folder.newPath("migration"))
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
