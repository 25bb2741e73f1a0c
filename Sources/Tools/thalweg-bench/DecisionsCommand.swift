import CommandParsing

struct DecisionsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "decisions",
        abstract: "Evaluations per second of a decision table with 1,000 rules and five inputs, on one core.",
        discussion: """
            EXAMPLES
              thalweg-bench decisions
              thalweg-bench decisions --python venv/bin/python
            """
    )

    @Option(help: "Where temporary files are made; they are removed at the end.")
    var folder = ".build/bench"

    @Option(help: "Write the result as JSON to this file, too.", completion: .file())
    var json: String?

    @Flag(help: "A tenth of the counts, to see that everything works.")
    var quick = false

    @Option(help: "A Python with the package zen-engine, to compare with.")
    var python = "python3"

    func run() throws {
        try BenchOptions.report(folder: self.folder, json: self.json, isQuick: self.quick) { report, folder in
            try DecisionMeasurement(passes: self.quick ? 10 : 100, python: self.python).run(folder, &report)
        }
    }
}
