import ArgumentParser

extension LoopKind: ExpressibleByArgument {}

/// Long multi-instance loops on a running server.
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

    func validate() throws {
        guard self.loops.allSatisfy({ (10...500_000).contains($0) }) else {
            throw ValidationError("Expected loops of 10 to 500,000 items")
        }
    }

    func run() throws {
        let lengths = self.loops.map { self.options.scaled($0) }.sorted()
        try self.options.report { report, folder, launcher in
            for kind in LoopKind.allCases where self.only.isEmpty || self.only.contains(kind) {
                var costs: [Double] = []
                for length in lengths {
                    Progress.line("loops of \(length) \(kind.title)")
                    let server = try launcher.start(data: folder.newPath("loops"))
                    defer { server.stop() }
                    let load = try LoopLoad(kind, length: length, rounds: (lengths.last ?? 0) / length, server: server)
                    costs.append(try load.run(&report))
                }
                LoopKind.addGrowth(of: costs, id: "loops.\(kind).growth", to: &report)
            }
        }
    }
}
