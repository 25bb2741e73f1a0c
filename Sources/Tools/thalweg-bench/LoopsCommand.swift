import CommandParsing

extension LoopKind: ExpressibleByArgument {}

struct LoopsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "loops",
        abstract: "What an item of a loop costs a server, by the loop's length, and how long others wait meanwhile.",
        discussion: """
            EXAMPLES
              thalweg-bench loops --json result.json
              thalweg-bench loops --only tasks --loops 1000 --loops 100000
            """
    )

    @OptionGroup var options: BenchOptions

    @Option(help: "Measure this kind of loop alone; may be given several times.")
    var only: [LoopKind] = []

    @Option(help: "Items of a loop; may be given several times.")
    var loops = [1_000, 10_000, 100_000]

    @Option(help: "Rounds in which the lengths take turns; the median is taken.")
    var turns = 3

    func validate() throws {
        try Self.require("--turns", self.turns, in: 1...100)
        for length in self.loops { try Self.require("--loops", length, in: 10...500_000) }
    }

    func run() throws {
        let lengths = self.loops.map { self.options.scaled($0) }.sorted()
        try self.options.report { report, launcher in
            for kind in LoopKind.allCases where self.only.isEmpty || self.only.contains(kind) {
                let turns = try (0..<(self.options.quick ? 1 : self.turns)).map { _ in
                    try lengths.map { length in
                        Progress.line("loops of \(length) \(kind.title)")
                        let server = try launcher.start()
                        defer { server.stop() }
                        let rounds = (lengths.last ?? 0) / length
                        return try LoopLoad(kind, length: length, rounds: rounds, server: server).run()
                    }
                }
                for (place, length) in lengths.enumerated() { Self.add(turns.map { $0[place] }, kind, length, &report) }
                LoopKind.addGrowth(of: turns.map { $0.map(\.cost) }, id: "loops.\(kind).growth", to: &report)
            }
        }
    }

    private static func add(_ results: [LoopLoad.Result], _ kind: LoopKind, _ length: Int, _ report: inout Report) {
        let (id, title) = ("loops.\(kind).\(length)", "an item of a loop of \(length) \(kind.title)")
        var item = Measurement(id: id, title: title, medianOf: results.map(\.cost), unit: .microseconds)
        item.add("items", results.map(\.rate).reduce(0, +) / Double(results.count), .perSecond)
        report.add(item)
        let waits = results.map { Double($0.others.max) / 1e6 }
        var wait = Measurement(
            id: id + ".longest",
            title: "longest wait of others",
            medianOf: waits,
            unit: .milliseconds
        )
        wait.aim = Aim(direction: .atMost, limit: EngineMeasurement.longestMilliseconds)
        wait.add("p99, worst turn", Double(results.map(\.others.p99).max() ?? 0) / 1e6, .milliseconds)
        report.add(wait)
    }
}
