import CommandParsing

struct RetentionCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "retention",
        abstract: "The size of the data folder while many instances finish and old ones go.",
        discussion: """
            EXAMPLES
              thalweg-bench retention
              thalweg-bench retention --instances 500000 --retention 60
            """
    )

    @OptionGroup var options: BenchOptions

    @Option(help: "Instances to finish.")
    var instances = 200_000

    @Option(help: "Seconds for which the server keeps finished instances.")
    var retention = 20

    @Option(help: "Seconds between two looks at the folder.")
    var interval = 2.0

    func validate() throws {
        try Self.require("--instances", self.instances, in: 1...100_000_000)
        try Self.require("--retention", self.retention, in: 1...86_400)
        try Self.require("--interval", self.interval, in: 1...3_600)
    }

    func run() throws {
        try self.options.report { report, launcher in
            let measurement = RetentionMeasurement(
                load: InstanceLoad.Settings(
                    creators: self.options.creators,
                    workers: self.options.clients - self.options.creators,
                    openLimit: self.options.openLimit,
                    warmUpSeconds: 0,
                    seconds: 24 * 3600,
                    instanceLimit: self.options.scaled(self.instances)
                ),
                retention: self.options.quick ? max(1, self.retention / 10) : self.retention,
                interval: self.options.quick ? 1 : self.interval
            )
            try measurement.run(launcher, try Model(path: self.options.model), &report)
        }
    }
}
