import CommandParsing

struct GroupsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "groups",
        abstract: "Several groups of instances: scaling, idle groups, messages, moves, the loss of a node.",
        discussion: """
            EXAMPLES
              thalweg-bench groups --json result.json
              thalweg-bench groups --only latency-bound --delay 30
              thalweg-bench groups --only messages --only slot-move --seconds 5

            'latency-bound' needs root. 'node-bound' uses control groups where it may, and signals elsewhere.
            """
    )

    enum Part: String, CaseIterable, ExpressibleByArgument {
        case latencyBound = "latency-bound"
        case nodeBound = "node-bound"
        case unlimited
        case search
        case idle
        case messages
        case slotMove = "slot-move"
        case replicaMove = "replica-move"
        case kill
    }

    private static let backlog = 10_000

    @OptionGroup var options: BenchOptions

    @Option(help: "Measure this part alone; may be given several times.")
    var only: [Part] = []

    @Option(help: "Counted seconds of each turn.")
    var seconds = 10.0

    @Option(help: "Rounds in which the sides of a comparison take their turns.")
    var turns = 1

    @Option(help: "Milliseconds from one node to another in 'latency-bound'.")
    var delay = 10

    @Option(help: "Percent of one processor that each node gets in 'node-bound'.")
    var share = 15

    @Option(help: "Groups without any load in 'idle'.")
    var idleGroups = 1_000

    @Option(help: "Size of the replica that moves in 'replica-move'.")
    var megabytes = 1_000

    @Option(help: "How often a node is killed in 'kill'.")
    var kills = 50

    func validate() throws {
        try Self.require("--seconds", self.seconds, in: 1...3_600)
        try Self.require("--turns", self.turns, in: 1...100)
        try Self.require("--delay", self.delay, in: 1...1_000)
        try Self.require("--share", self.share, in: 5...100)
        try Self.require("--idle-groups", self.idleGroups, in: 2...1_024)
        try Self.require("--megabytes", self.megabytes, in: 1...100_000)
        try Self.require("--kills", self.kills, in: 1...10_000)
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
        let (rates, searches) = (parts.contains(.unlimited), parts.contains(.search))
        if rates || searches { try scaling.unlimited(showsRates: rates, showsSearches: searches, &report) }
        if parts.contains(.idle) {
            let groups = self.options.scaled(self.idleGroups, minimum: 2)
            try IdleGroupsMeasurement(setup: setup, idleGroups: groups).run(&report)
        }
        if parts.contains(.messages) { try MessagesMeasurement(setup: setup).run(&report) }
        if parts.contains(.slotMove) {
            try SlotMoveMeasurement(setup: setup, backlog: self.options.scaled(Self.backlog)).run(&report)
        }
        if parts.contains(.replicaMove) {
            try ReplicaMoveMeasurement(setup: setup, megabytes: self.options.scaled(self.megabytes)).run(&report)
        }
        if parts.contains(.kill) {
            try NodeKillMeasurement(setup: setup, kills: self.options.scaled(self.kills)).run(&report)
        }
    }
}
