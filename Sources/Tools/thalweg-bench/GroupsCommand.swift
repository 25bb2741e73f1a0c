import CommandParsing

struct GroupsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "groups",
        abstract: "How throughput scales with several groups of instances.",
        discussion: """
            EXAMPLES
              thalweg-bench groups --json result.json
              thalweg-bench groups --only latency-bound --delay 30
              thalweg-bench groups --only node-bound --seconds 5

            'latency-bound' needs root. 'node-bound' and 'typical' use control groups where they may, and signals \
            elsewhere.
            """
    )

    enum Part: String, CaseIterable, ExpressibleByArgument {
        case latencyBound = "latency-bound"
        case nodeBound = "node-bound"
        /// The same with the typical process, whose message mostly has its slot in another group.
        case typical
        case unlimited
    }

    @OptionGroup var options: BenchOptions

    @Option(help: "Measure this part alone; may be given several times.")
    var only: [Part] = []

    @Option(help: "Counted seconds of each turn.")
    var seconds = 30.0

    @Option(help: "Rounds in which the sides of a comparison take their turns.")
    var turns = 1

    @Option(help: "Milliseconds from one node to another in 'latency-bound'.")
    var delay = 10

    @Option(help: "Percent of one processor that each node gets in 'node-bound' and 'typical'.")
    var share = 15

    func validate() throws {
        try Self.require("--seconds", self.seconds, in: 1...3_600)
        try Self.require("--turns", self.turns, in: 1...100)
        try Self.require("--delay", self.delay, in: 1...1_000)
        try Self.require("--share", self.share, in: 5...100)
    }

    func run() throws {
        try self.options.report(mayOmit: self.only.isEmpty, self.measure)
    }

    /// Adds what the options ask for to a report.
    func measure(_ report: inout Report, _ launcher: ServerLauncher) throws {
        let parts = self.only.isEmpty ? Part.allCases : self.only
        let setup = GroupsSetup(
            launcher: launcher,
            model: try Model(path: self.options.model),
            load: self.options.load(seconds: self.seconds, minimum: 2),
            turns: self.options.quick ? 1 : self.turns
        )
        let scaling = ScalingMeasurement(setup: setup)
        if parts.contains(.latencyBound) { try scaling.latencyBound(delay: self.delay, &report) }
        if parts.contains(.nodeBound) { try scaling.nodeBound(percent: self.share, &report) }
        if parts.contains(.typical) {
            var load = self.options.typicalLoad(seconds: self.seconds)
            // On limited nodes the first instances take many seconds to reach their messages.
            load.warmUpInstances = load.openLimit
            let typical = GroupsSetup(launcher: launcher, model: TypicalProcess.model, load: load, turns: setup.turns)
            try ScalingMeasurement(setup: typical).nodeBound(percent: self.share, &report)
        }
        if parts.contains(.unlimited) { try scaling.unlimited(&report) }
    }
}
