import CommandParsing
import Glibc

/// The parts of the other commands that the aims for speed and size are about, in one run.
struct SpeedCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "speed",
        abstract: "The aims for speed and size in one run, each judged by its aim and its floor.",
        discussion: """
            EXAMPLES
              thalweg-bench speed --json result.json
              thalweg-bench speed --tls --waiting 1000000
              thalweg-bench speed --quick
              thalweg-bench speed --only throughput --only latency --turns 5
              thalweg-bench speed --only waiting --waiting 1000000

            Needs what 'cluster' needs. When a part fails, the others go on.
            """
    )

    /// The parts of a run, in their order.
    enum Part: String, CaseIterable, ExpressibleByArgument {
        /// Many clients of three nodes, compared with etcd: rate, processor time and bytes.
        case throughput
        /// The typical process with TLS and tokens, compared with etcd.
        case typical
        /// With TLS and tokens, compared with neither.
        case tls
        /// Eight groups compared with one, on saturated cores.
        case groups
        /// One client of three nodes, compared with etcd.
        case sequence
        /// Many clients over delayed links, compared with etcd.
        case delay
        /// The leader is killed.
        case failover
        /// One command on one node, compared with its budget.
        case latency
        /// Searches under full load.
        case reads
        /// The memory of an idle server.
        case idle
        /// Ten million waiting instances.
        case waiting

        /// The parts that `--tls` applies to.
        static let headline: [Part] = [.throughput, .typical, .failover, .waiting]
    }

    @OptionGroup var options: BenchOptions

    @Option(help: "Measure this part alone; may be given several times.")
    var only: [Part] = []

    @Option(help: "Counted seconds of each turn; half in 'sequence', 'delay' and 'reads'.")
    var seconds = 30.0

    @Flag(help: "The headline: 'throughput', 'typical', 'failover' and 'waiting', all with TLS and tokens.")
    var tls = false

    @Option(help: "Rounds in which what is compared takes turns; three times as many in 'latency' and 'reads'.")
    var turns = 3

    @Option(help: "Instances that wait in 'waiting'. Ten million take about half an hour and up to 8 GB of disk.")
    var waiting = 10_000_000

    func validate() throws {
        try Self.require("--waiting", self.waiting, in: 1...10_000_000)
        try Self.require("--seconds", self.seconds, in: 2...1_800)
        try Self.require("--turns", self.turns, in: 1...100)
        if self.tls, let part = self.only.first(where: { !Part.headline.contains($0) }) {
            throw ValidationError("'\(part.rawValue)' cannot be measured with --tls.")
        }
    }

    /// Those that were asked for, each once.
    var parts: [Part] {
        (self.tls ? Part.headline : Part.allCases).filter { self.only.isEmpty || self.only.contains($0) }
    }

    func run() throws {
        var failed: [Part] = []
        var summary = ""
        var isComplete = true
        try self.options.report { report, launcher in
            failed = try Self.attempt(self.parts, &report) { part, report in
                // What one part leaves behind must not be written to the disk at the expense of the next.
                var own = launcher
                own.folder = try TemporaryFolder(in: launcher.newPath(part.rawValue))
                defer { own.folder.remove() }
                sync()
                try self.measure(part, &report, own)
            }
            summary = SpeedSummary.text(of: report)
            isComplete = report.omissions.isEmpty
        }
        print("\n" + summary)
        guard failed.isEmpty else {
            let names = failed.map(\.rawValue).joined(separator: ", ")
            throw BenchError("These parts failed: \(names). See NOT MEASURED above")
        }
        if !isComplete { throw ExitCode(3) }
    }

    /// Measures one part after the other, and notes in the report why one failed.
    /// - Returns: the parts that failed.
    /// - Throws: when the program is interrupted.
    static func attempt(
        _ parts: [Part],
        _ report: inout Report,
        _ measure: (Part, inout Report) throws -> Void
    ) throws -> [Part] {
        var failed: [Part] = []
        for part in parts {
            let start = monotonicNanoseconds()
            do {
                try measure(part, &report)
            } catch {
                try Interruption.check()
                report.omit(part.rawValue, "\(error)")
                failed.append(part)
            }
            Progress.line("'\(part.rawValue)' took \(Unit.seconds.text((monotonicNanoseconds() - start).seconds))")
        }
        return failed
    }

    /// Delegates to the command that a part comes from, with that command's defaults.
    private func measure(_ part: Part, _ report: inout Report, _ launcher: ServerLauncher) throws {
        switch part {
        case .throughput: try self.cluster(.throughput).measure(&report, launcher)
        case .typical: try self.cluster(.typical).measure(&report, launcher)
        case .tls: try self.measureTLS(&report, launcher)
        case .groups:
            var command = try GroupsCommand.parse([])
            command.options = self.options
            command.only = [.unlimited]
            command.seconds = self.seconds
            command.turns = self.turns
            try command.measure(&report, launcher)
        case .sequence: try self.cluster(.sequence).measure(&report, launcher)
        case .delay: try self.cluster(.delay).measure(&report, launcher)
        case .failover: try self.cluster(.failover).measure(&report, launcher)
        case .latency:
            var command = try RunCommand.parse([])
            command.options = self.options
            command.only = [.latency]
            command.turns = 3 * self.turns
            try command.measure(&report, launcher)
        case .reads:
            var command = try ReadsCommand.parse([])
            command.options = self.options
            command.besideLoadOnly = true
            // The cost is a small difference between two rates, so it takes more rounds.
            command.seconds = self.seconds / 2
            command.turns = 3 * self.turns
            try command.measure(&report, launcher)
        case .idle: report.add(try StartMeasurement.idleMemory(launcher))
        case .waiting:
            var command = try WaitingCommand.parse([])
            command.options = self.options
            command.seconds = self.seconds
            command.tls = self.tls
            command.waiting = self.waiting
            try command.measure(&report, launcher)
        }
    }

    /// Creations on one server, where TLS and tokens weigh most, then the standard load on three nodes.
    private func measureTLS(_ report: inout Report, _ launcher: ServerLauncher) throws {
        let login = LoginMeasurement(
            launcher: launcher,
            modelPath: self.options.model,
            clients: self.options.clients,
            seconds: self.options.scaled(Int(self.seconds))
        )
        try login.run(rounds: self.options.quick ? 1 : self.turns, &report)
        let runs = PairedRuns(
            id: "cluster.tls",
            base: PairedRuns.Side(name: "plain", executable: launcher.executable),
            other: PairedRuns.Side(name: "secured", executable: launcher.executable, isSecured: true),
            model: try Model(path: self.options.model),
            load: self.options.load(seconds: self.seconds, minimum: 2),
            rounds: self.options.quick ? 1 : self.turns
        )
        try runs.run(launcher, &report)
    }

    private func cluster(_ part: ClusterCommand.Part) throws -> ClusterCommand {
        var command = try ClusterCommand.parse([])
        command.options = self.options
        command.only = [part]
        command.killsOnly = true
        command.tls = self.tls
        // Delayed links are measured with two loads, in the time of one.
        command.seconds = part == .delay ? self.seconds / 2 : self.seconds
        command.turns = self.turns
        return command
    }
}
