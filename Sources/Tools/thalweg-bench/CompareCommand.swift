import CommandParsing

/// Paired runs, to decide whether a change is an improvement.
struct CompareCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "compare",
        abstract: "Two executables, or two sets of options, take turns on three nodes: rate and processor time.",
        discussion: """
            EXAMPLES
              thalweg-bench compare --server old/thalweg --other new/thalweg
              thalweg-bench compare --other-serve=--without-events --typical --tls
              thalweg-bench compare --other-groups 8 --turns 9

            The ratios are those of the other side to the base. The other side is like the base unless an option says
            otherwise, so a run without options shows the machine's noise.
            """
    )

    @OptionGroup var options: BenchOptions

    @Option(help: "The executable of the other side; --server is that of the base.", completion: .file())
    var other: String?

    @Option(parsing: .unconditional, help: "Further options of 'serve', separated by spaces.")
    var serve = ""

    @Option(parsing: .unconditional, help: "The options that the other side gets instead.")
    var otherServe: String?

    @Option(help: "Groups of instances.")
    var groups = 1

    @Option(help: "Groups of the other side.")
    var otherGroups: Int?

    @Flag(help: "TLS and tokens on both sides.")
    var tls = false

    @Flag(help: "TLS and tokens on the other side.")
    var otherTls = false

    @Flag(help: "The typical process instead of the one with one task.")
    var typical = false

    @Flag(help: "All clients connect to the leader of the first group, instead of to all nodes.")
    var atLeader = false

    @Option(help: "Counted seconds of each turn.")
    var seconds = 5.0

    @Option(help: "Rounds in which both sides take their turns.")
    var turns = 5

    func validate() throws {
        try Self.require("--seconds", self.seconds, in: 1...3_600)
        try Self.require("--turns", self.turns, in: 1...100)
        try Self.require("--groups", self.groups, in: 1...1_024)
        try Self.require("--other-groups", self.otherGroups ?? 1, in: 1...1_024)
    }

    func run() throws {
        try self.options.report { report, launcher in
            let base = PairedRuns.Side(
                name: "base",
                executable: launcher.executable,
                options: Self.words(self.serve),
                groups: self.groups,
                isSecured: self.tls
            )
            let other = PairedRuns.Side(
                name: "other",
                executable: self.other ?? launcher.executable,
                options: Self.words(self.otherServe ?? self.serve),
                groups: self.otherGroups ?? self.groups,
                isSecured: self.tls || self.otherTls
            )
            let model = try self.typical ? TypicalProcess.model : Model(path: self.options.model)
            let load =
                self.typical
                ? self.options.typicalLoad(seconds: self.seconds) : self.options.load(seconds: self.seconds, minimum: 2)
            let runs = PairedRuns(
                id: "compare",
                base: base,
                other: other,
                model: model,
                load: load,
                rounds: self.options.quick ? 1 : self.turns,
                isAtLeader: self.atLeader
            )
            try runs.run(launcher, &report)
        }
    }

    private static func words(_ text: String) -> [String] { text.split(separator: " ").map { String($0) } }
}
