import CommandParsing

struct EngineCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "engine",
        abstract: "Events per second of the process engine, long loops, cancellation and migration of much at once.",
        discussion: """
            EXAMPLES
              thalweg-bench engine --json result.json
              thalweg-bench engine --quick
              thalweg-bench engine --only loops --loops 1000 --loops 1000000
            """
    )

    @Option(help: "Where the states are made; they are removed at the end.")
    var folder = ".build/bench"

    @Option(help: "Write the result as JSON to this file, too.", completion: .file())
    var json: String?

    @Flag(help: "A tenth of the counts, to see that everything works.")
    var quick = false

    @Option(help: "Measure this part alone; may be given several times.")
    var only: [EnginePart] = []

    @Option(help: "Instances in the measurements that make many.")
    var instances = 20_000

    @Option(help: "Items of a loop; may be given several times.")
    var loops = [1_000, 10_000, 100_000]

    @Flag(help: "Let workers begin only when a loop has made all its jobs, as after their outage.")
    var backlog = false

    @Option(help: "Rounds in which the lengths of loops take turns; the median is taken.")
    var turns = 3

    func validate() throws {
        try Self.require("--instances", self.instances, in: 1_000...10_000_000)
        try Self.require("--turns", self.turns, in: 1...100)
        for length in self.loops { try Self.require("--loops", length, in: 10...1_000_000) }
    }

    func run() throws {
        let parts = self.only.isEmpty ? EnginePart.allCases : self.only
        let divisor = self.quick ? 10 : 1
        try BenchOptions.report(folder: self.folder, json: self.json, isQuick: self.quick) { report, folder in
            let loops = self.loops.map { max(1, $0 / divisor) }.sorted()
            try EngineMeasurement(
                instances: self.instances / divisor,
                loops: loops,
                items: loops.last ?? 1,
                hasBacklog: self.backlog,
                turns: self.quick ? 1 : self.turns
            ).run(parts, folder, &report)
        }
    }
}

extension EnginePart: ExpressibleByArgument {}
