import Glibc
import JSON
import ProcessKit
import Synchronization

/// The nodes of a drill: real processes with folders, certificates and addresses. Nodes are counted from 0; the ids
/// that the cluster knows them by begin with 1 and change when a node is replaced.
final class DrillCluster: Sendable {
    struct Settings: Sendable {
        /// Path of the executable `thalweg`.
        var executable: String
        /// What nodes run until they are upgraded; nil for the same.
        var olderExecutable: String?
        /// Holds the drill's temporary files.
        var folder: String
        var serveOptions: [String] = []
        /// Whether the console may be open in a browser, and should fail over when its node is killed.
        var isWatched = false
        /// Changes to every node's environment, by node.
        var environment: [Int: [String: String]] = [:]
        /// The lifetime of node certificates in seconds; nil for the command's default.
        var certificateSeconds: Double?
        /// Called for every process, so that none outlives the drill.
        var watch: @Sendable (Int32) -> Void = { _ in }
        /// Called before a process is stopped by a signal, so that it goes on if the drill dies.
        var watchPause: @Sendable (Int32) -> Void = { _ in }
        /// The ids of a running cluster's nodes.
        var ids: [Int]?
        /// Whether the nodes form a cluster; one that does not is a single server.
        var isCluster = true
        /// How many groups of instances it is founded with.
        var groups = 1
        /// By node; empty without sites.
        var sites: [SitePlan] = []
        /// Where the first node keeps backups; nil for none.
        var backups: String?
        /// In megabytes a second.
        var backupRate = 1_000
    }

    struct Member: Sendable {
        /// The id in the cluster.
        var id: Int
        var process: ChildProcess?
        var data: String
        var certificates: String
        var launches = 0
        /// False before it has joined, and after it has left permanently.
        var isInCluster = true
        /// Whether it is meant to stay a learner.
        var isStandby = false
        /// Whether it runs as the next release.
        var isUpgraded = false
        /// Whether the drill wants it to run. If so, the supervisor restarts it when it exits.
        var isWanted = false
        /// Exits that the drill did not cause.
        var crashes: [ChildProcess.Ending] = []
    }

    static let startLimit = 60.0

    let settings: Settings
    let network: any DrillNetwork
    let addresses: AddressBook
    private let members: Mutex<[Member]>
    /// How often the cluster has been replaced by a new one.
    private let foundings = Mutex(0)

    init(nodes: Int, settings: Settings, network: any DrillNetwork) {
        self.settings = settings
        self.network = network
        self.addresses = AddressBook((0..<nodes).map { network.clientAddress($0) })
        self.members = Mutex(
            (0..<nodes).map { node in
                Member(
                    id: settings.ids?[node] ?? node + 1,
                    data: "\(settings.folder)/node-\(node + 1)/data",
                    certificates: "\(settings.folder)/node-\(node + 1)/certificates"
                )
            }
        )
    }

    var count: Int { self.members.withLock { $0.count } }
    /// The nodes that belong to the cluster now.
    var present: [Int] { (0..<self.count).filter { self.member($0).isInCluster } }
    func member(_ node: Int) -> Member { self.members.withLock { $0[node] } }
    func name(_ node: Int) -> String { "node \(self.settings.ids?[node] ?? node + 1)" }
    func process(_ node: Int) -> ChildProcess? { self.member(node).process }
    func change(_ node: Int, _ body: (inout Member) -> Void) { self.members.withLock { body(&$0[node]) } }

    private var firstExecutable: String { self.settings.olderExecutable ?? self.settings.executable }

    /// The log of a node: standard error of all its processes.
    func logPath(_ node: Int) -> String { "\(self.settings.folder)/node-\(node + 1)/log" }

    var certificateAuthority: String { "\(self.settings.folder)/authority-\(self.foundings.withLock { $0 })" }

    /// Switches to the certificates of a new cluster, whose authority is yet to be created.
    func giveUpAuthority() { self.foundings.withLock { $0 += 1 } }

    // MARK: Founding

    /// Makes certificates and formats the data folders.
    func found() throws {
        for node in 0..<self.count { try Files.makeFolder("\(self.settings.folder)/node-\(node + 1)") }
        guard self.settings.isCluster else { return }
        try self.launcher.createAuthority()
        for node in 0..<self.count { try self.certify(node, id: node + 1, into: self.member(node).certificates) }
        let founder = ClusterLauncher(executable: self.firstExecutable, authority: self.certificateAuthority)
        for node in self.present {
            try founder.format(
                self.member(node).data,
                certificates: self.member(node).certificates,
                members: self.present.map { "\($0 + 1)=\(self.network.peerAddress($0))" },
                groups: self.settings.groups,
                options: self.listenOptions(node)
            )
        }
    }

    private var launcher: ClusterLauncher {
        ClusterLauncher(executable: self.settings.executable, authority: self.certificateAuthority)
    }

    /// Gives a node a new id, and a folder for its new certificates.
    func rename(_ node: Int, id: Int) {
        let folder = "\(self.settings.folder)/node-\(node + 1)/certificates-\(self.foundings.withLock { $0 })-\(id)"
        self.change(node) { ($0.id, $0.certificates) = (id, folder) }
    }

    /// A node's options for `cluster join`, `cluster replace`, `restore` and `recover`.
    func formatOptions(_ node: Int) -> [String] {
        let member = self.member(node)
        let address = self.network.peerAddress(node)
        return ["--data", member.data, "--certs", member.certificates, "--address", address] + self.listenOptions(node)
    }

    /// The option for a node's peer listen address, if that differs from its advertised one.
    func listenOptions(_ node: Int) -> [String] {
        self.network.peerListenAddress(node).map { ["--listen", $0] } ?? []
    }

    /// Creates a node's certificate, short-lived if the scenario asks for that.
    func certify(_ node: Int, id: Int, into folder: String) throws {
        let options = self.settings.certificateSeconds.map { ["--not-after", String(Int($0))] } ?? []
        try self.launcher.certify(node: id, hosts: self.network.certificateHosts(node), into: folder, options: options)
    }

    /// Runs a command of the executable that has to succeed.
    @discardableResult
    func run(_ arguments: [String], environment: [String: String] = [:]) throws -> CommandResult {
        try CommandResult.require([self.settings.executable] + arguments, environment: environment)
    }

    // MARK: Starting and stopping

    /// Starts a node and waits until it listens.
    func start(_ node: Int) throws {
        _ = try ClusterLauncher.port(of: self.launch(node), log: self.logPath(node), seconds: Self.startLimit)
        // Set only now, so that a failed start is reported to the caller, not to the supervisor.
        self.change(node) { $0.isWanted = true }
    }

    /// Starts the process of a node, and does not wait for it.
    func launch(_ node: Int) throws -> ChildProcess {
        let address = self.network.clientAddress(node)
        var command = self.network.commandPrefix(node)
        command +=
            self.member(node).isUpgraded
            ? [self.settings.executable, "serve", "--act-as-next-release"] : [self.firstExecutable, "serve"]
        command += ["--data", self.member(node).data]
        command += ["--host", address.host, "--port", String(address.port)]
        if !["127.0.0.1", "localhost"].contains(address.host) { command.append("--insecure") }
        if let site = self.settings.sites.dropFirst(node).first {
            command += ["--site", site.name, "--election-priority", String(site.electionPriority)]
        }
        if self.settings.isWatched { command += self.addresses.all.flatMap { ["--console-url", "\($0)"] } }
        if node == 0, let backups = self.settings.backups {
            command += ["--backup-dir", backups, "--backup-every", "never", "--backup-log-every", "1s"]
            command += ["--backup-rate", String(self.settings.backupRate)]
        }
        let process = try ClusterLauncher.launch(
            command + self.settings.serveOptions,
            log: self.logPath(node),
            input: .pipe,
            environment: self.settings.environment[node] ?? [:]
        )
        self.change(node) { ($0.process, $0.launches) = (process, $0.launches + 1) }
        self.settings.watch(process.identifier)
        self.network.node(node, runsAs: process.identifier)
        return process
    }

    func startAll() throws {
        for node in self.present { try self.start(node) }
    }

    /// Lets the nodes of standby sites join the running founders.
    func startStandbys() throws {
        for node in 0..<self.count where self.member(node).isStandby {
            try self.operate(["join", "--standby"] + self.formatOptions(node), at: 0)
            try self.start(node)
            self.change(node) { $0.isInCluster = true }
        }
    }

    /// Runs `thalweg cluster …` against a node. These commands are idempotent, and are retried because the leader may
    /// change. The last attempt reports the error.
    func operate(_ arguments: [String], at server: Int) throws {
        let command = ["cluster"] + arguments + ["--server", self.addresses[server].description]
        for _ in 0..<5 where !Interruption.signal.value {
            if (try? self.run(command)) != nil { return }
            MonotonicClock.sleep(seconds: 2)
        }
        try self.run(command)
    }

    /// Runs a command that may copy much data, and returns its report.
    func report(_ arguments: [String]) throws -> JSONValue {
        let result = try CommandResult.require([self.settings.executable] + arguments + ["--json"], seconds: 1_800)
        return try JSONParser.parse(Array(result.output.utf8))
    }

    /// A node's response to a GET; null if it does not respond.
    func ask(_ path: String, of node: Int) -> JSONValue {
        (try? HTTPConnection.send(.get(path), to: self.addresses[node], timeoutSeconds: 5))?.json ?? .null
    }

    /// Waits until these nodes (all by default) take commands; nil when they do.
    func notReady(_ nodes: [Int]? = nil, seconds: Double) -> String? {
        for node in nodes ?? self.present {
            var last = "no answer"
            let isReady: Bool? = waitFor(seconds: seconds, every: 0.02) {
                guard
                    let reply = try? HTTPConnection.send(
                        .get("/thalweg/v1/ready"),
                        to: self.addresses[node],
                        timeoutSeconds: 2
                    )
                else { return nil }
                last = reply.text
                return reply.status == 200 ? true : nil
            }
            if isReady != true { return "\(self.name(node)) is not ready after \(seconds) s: \(last)" }
        }
        return nil
    }

    /// Tells the supervisor not to restart a node.
    func markUnwanted(_ node: Int) { self.change(node) { $0.isWanted = false } }

    func stopAll() {
        for node in 0..<self.count {
            self.markUnwanted(node)
            self.process(node)?.signal(SIGCONT)
            self.process(node)?.signal(SIGTERM)
        }
        for node in 0..<self.count { self.process(node)?.stop(seconds: 15) }
    }

    /// Restarts nodes that exited unexpectedly, and records how. Runs until `isOver`.
    func supervise(isOver: Latch, onCrash: (Int, ChildProcess.Ending) -> Void) {
        while !isOver.value {
            for node in 0..<self.count {
                let member = self.member(node)
                guard member.isWanted, let ending = member.process?.ending else { continue }
                self.change(node) { $0.crashes.append(ending) }
                onCrash(node, ending)
                MonotonicClock.sleep(seconds: 0.5)
                if self.member(node).isWanted { try? self.start(node) }
            }
            MonotonicClock.sleep(seconds: 0.05)
        }
    }

    /// Describes how a node's process exited, with its last critical log line.
    func ending(_ node: Int, _ ending: ChildProcess.Ending) -> String {
        let lines = (Files.text(self.logPath(node)) ?? "").split(separator: "\n")
        guard let line = lines.last(where: { $0.contains(" critical ") || $0.contains("Fatal error") }) else {
            return "\(ending)"
        }
        return "\(ending): \(line.prefix(300))"
    }

    /// The end of a node's log.
    func logTail(_ node: Int, lines: Int = 8) -> String {
        (Files.text(self.logPath(node)) ?? "").split(separator: "\n").suffix(lines).joined(separator: "\n")
    }
}
