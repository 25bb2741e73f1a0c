import CommandParsing
import ProcessKit

/// Counts that do not depend on the machine's speed, to judge changes that are too small to be timed.
struct InstructionsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "instructions",
        abstract: "Instructions, allocations, system calls and wake-ups per instance, on a leader and a follower.",
        discussion: """
            EXAMPLES
              thalweg-bench instructions
              thalweg-bench instructions --only one-task --server old/thalweg
              thalweg-bench instructions --profiles profiles && callgrind_annotate profiles/one-task.leader

            Needs Debian's valgrind and binutils.
            """
    )

    enum Process: String, CaseIterable, ExpressibleByArgument {
        case oneTask = "one-task"
        /// With TLS and tokens.
        case typical
    }

    @OptionGroup var options: BenchOptions

    @Option(help: "Measure this process alone.")
    var only: Process?

    @Option(help: "Counted instances with one task; a tenth as many are counted of the typical process.")
    var instances = 2_000

    @Option(help: "Keep callgrind's profiles in this folder.", completion: .directory)
    var profiles: String?

    func validate() throws { try Self.require("--instances", self.instances, in: 100...1_000_000) }

    func run() throws {
        try self.options.report(mayOmit: false) { report, launcher in
            if let missing = Callgrind.missing { return report.omit("instructions", missing) }
            if let profiles = self.profiles { try Files.makeFolder(profiles) }
            let count = self.options.scaled(self.instances, minimum: 100)
            for process in self.only.map({ [$0] }) ?? Process.allCases {
                let isTypical = process == .typical
                let measurement = InstructionMeasurement(
                    name: process.rawValue,
                    model: try isTypical ? TypicalProcess.model : Model(path: self.options.model),
                    load: isTypical ? self.options.typicalLoad(seconds: 1) : self.options.load(seconds: 1),
                    instances: isTypical ? count / TypicalProcess.tasks : count,
                    profiles: self.profiles
                )
                try measurement.run(launcher, &report)
            }
        }
    }
}
