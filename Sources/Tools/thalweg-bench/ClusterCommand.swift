import CommandParsing
import Glibc

struct ClusterCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cluster",
        abstract: "Three nodes on this machine: rates beside etcd's, fail-over, delayed links.",
        discussion: """
            EXAMPLES
              thalweg-bench cluster --json result.json
              thalweg-bench cluster --quick
              thalweg-bench cluster --only failover --kills 10

            Needs Debian's etcd-server and nghttp2-client for the comparisons, and root for 'delay';
            what is missing is left out and named.
            """
    )

    enum Part: String, CaseIterable, ExpressibleByArgument {
        /// Many clients, compared with etcd.
        case throughput
        /// The same with the typical process, TLS and tokens; then at half that rate.
        case typical
        /// One client, compared with etcd.
        case sequence
        /// The leader is killed, stopped, or hands over.
        case failover
        /// Many clients, compared with etcd, with delayed packets between the nodes.
        case delay
    }

    @OptionGroup var options: BenchOptions

    @Option(help: "Measure this part alone; may be given several times.")
    var only: [Part] = []

    @Option(help: "Counted seconds of each turn.")
    var seconds = 30.0

    @Flag(help: "Thalweg's clients use TLS and a token, as they always do in 'typical'. Leaves out 'delay'.")
    var tls = false

    @Option(help: "Rounds in which Thalweg and etcd take their turns.")
    var turns = 3

    @Option(help: "How often the leader is killed; a fifth as often it is stopped, and asked to hand over.")
    var kills = 50

    @Flag(help: "The leader is only killed, neither stopped nor asked to hand over.")
    var killsOnly = false

    @Option(help: "Milliseconds by which packets between two nodes are delayed, each way.")
    var delay = 10

    func validate() throws {
        try Self.require("--seconds", self.seconds, in: 1...3_600)
        try Self.require("--turns", self.turns, in: 1...100)
        try Self.require("--kills", self.kills, in: 1...10_000)
        try Self.require("--delay", self.delay, in: 1...1_000)
        if self.tls, self.only.contains(.delay) { throw ValidationError("'delay' cannot be measured with --tls.") }
    }

    func run() throws {
        try self.options.report(mayOmit: self.only.isEmpty, self.measure)
    }

    /// Adds what the options ask for to a report.
    func measure(_ report: inout Report, _ launcher: ServerLauncher) throws {
        let parts = self.only.isEmpty ? Part.allCases : self.only
        let model = try Model(path: self.options.model)
        if parts.contains(.throughput) || parts.contains(.sequence) {
            try self.compare(parts, launcher, model, &report)
        }
        if parts.contains(.typical) { try self.compareTypical(launcher, &report) }
        if parts.contains(.failover) {
            let kills = self.options.scaled(self.kills, minimum: min(self.kills, 5))
            try FailoverMeasurement(
                kills: kills,
                orders: max(3, kills / 5),
                killsOnly: self.killsOnly,
                isSecured: self.tls
            )
            .run(launcher, model, &report)
        }
        if parts.contains(.delay), !self.tls { try self.compareDelayed(launcher, model, &report) }
    }

    private func compare(_ parts: [Part], _ launcher: ServerLauncher, _ model: Model, _ report: inout Report) throws {
        let cluster = try ThalwegCluster(launcher, at: GroupsSetup.places(3), isSecured: self.tls)
        defer { cluster.stop() }
        let etcd = try self.etcd(beside: cluster, launcher, "cluster.*.etcd", &report)
        defer { etcd?.stop() }
        if parts.contains(.throughput) {
            let measurement = ComparedThroughput(
                id: "cluster.throughput",
                condition: self.tls ? ", TLS and tokens for Thalweg" : "",
                load: self.load,
                rounds: self.turnCount,
                aim: .throughput
            )
            try measurement.run(cluster, etcd, model, &report)
        }
        if parts.contains(.sequence) {
            let seconds = self.options.scaled(self.seconds / 2, minimum: 1)
            try ComparedSequence(seconds: seconds, rounds: self.turnCount)
                .run(cluster, etcd, model.copy(named: "sequence"), &report)
        }
    }

    private func compareTypical(_ launcher: ServerLauncher, _ report: inout Report) throws {
        let cluster = try ThalwegCluster(launcher, at: GroupsSetup.places(3), isSecured: true)
        defer { cluster.stop() }
        let etcd = try self.etcd(beside: cluster, launcher, "cluster.typical.etcd", &report)
        defer { etcd?.stop() }
        try TypicalMeasurement(load: self.options.typicalLoad(seconds: self.seconds), rounds: self.turnCount)
            .run(cluster, etcd, &report)
    }

    /// Starts etcd members alongside the nodes. If etcd is not installed, returns nil and reports `id` as omitted.
    private func etcd(
        beside cluster: ThalwegCluster,
        _ launcher: ServerLauncher,
        _ id: String,
        _ report: inout Report
    ) throws -> EtcdCluster? {
        if let missing = EtcdCluster.missing {
            report.omit(id, missing)
            return nil
        }
        return try EtcdCluster(in: launcher.folder, like: cluster.nodes)
    }

    private func compareDelayed(_ launcher: ServerLauncher, _ model: Model, _ report: inout Report) throws {
        let id = "cluster.delay"
        guard let network = try DelayedNetwork.make(id, delay: self.delay, in: launcher.folder, &report) else { return }
        try network.hub.within {
            let cluster = try ThalwegCluster(launcher, at: network.places)
            defer { cluster.stop() }
            let etcd = try self.etcd(beside: cluster, launcher, "cluster.delay.etcd", &report)
            defer { etcd?.stop() }
            let measurement = ComparedThroughput(
                id: id,
                condition: ", \(self.delay) ms between nodes",
                load: self.load,
                rounds: self.turnCount,
                aim: .delayedThroughput,
                network: network
            )
            try measurement.run(cluster, etcd, model, &report)
            var load = self.load
            load.workers = max(1, self.options.clients / 8)
            load.creators = self.options.clients - load.workers
            load.jobsAtOnce = load.activationSize
            let busyWorkers = ComparedThroughput(
                id: "cluster.delay.workers",
                condition: ", \(self.delay) ms between nodes, workers with \(load.jobsAtOnce) jobs at once",
                load: load,
                rounds: self.turnCount,
                aim: .delayedThroughput,
                network: network
            )
            try busyWorkers.run(cluster, etcd, model.copy(named: "workers"), &report)
        }
    }

    private var turnCount: Int { self.options.quick ? 1 : self.turns }

    private var load: InstanceLoad.Settings {
        self.options.load(seconds: self.seconds, minimum: 2)
    }
}
