import Basics
import JSON
import ProcessKit

/// Everything a drill needs before its load begins: network, disks, nodes, models. Taken down at the end.
final class DrillStage: Sendable {
    let scenario: Scenario
    let options: DrillOptions
    /// For data, logs and sockets; removed at the end.
    let folder: String
    let network: any DrillNetwork
    let cluster: DrillCluster
    let shims: [ShimControl]
    let deadMan: DeadManSwitch?
    private let guardian: ProcessGuard
    private let smallDisks: [String]

    var isForeign: Bool { self.options.rehearsal != nil }
    var names: LoadNames { self.options.rehearsal?.names ?? .plain }

    /// Prepares the machine; starts nothing yet.
    init(_ scenario: Scenario, _ options: DrillOptions, narrator: any DrillNarrator) throws {
        self.scenario = scenario
        self.options = options
        self.folder = try Files.makeTemporaryFolder()
        let kinds = Set(scenario.faults.map { $0.kind })
        var disks: [String] = []
        var controls: [ShimControl] = []
        var opened: (any DrillNetwork)?
        var deadMan: DeadManSwitch?
        do {
            let network = try Self.network(scenario, options, narrator)
            opened = network
            self.network = network
            var settings = try Self.settings(scenario, options, in: self.folder)
            if kinds.contains(.restore) {
                let receiver = try DeadManSwitch()
                deadMan = receiver
                try Files.write(receiver.settings.utf8, to: "\(self.folder)/alarms.json")
                settings.serveOptions += ["--alarms", "\(self.folder)/alarms.json"]
            }
            if !kinds.isDisjoint(with: [.slowDisk, .clockJump, .powerCutAfterKill]) {
                let shim = try ProcessShim.build(in: self.folder)
                for node in 0..<scenario.nodes {
                    let control = try shim.control(named: "node-\(node + 1)")
                    if kinds.contains(.powerCutAfterKill) { try WriteJournal.begin(control.journal) }
                    controls.append(control)
                    settings.environment[node] = control.environment
                }
            }
            let guardian = try ProcessGuard(executable: options.ownExecutable, folder: self.folder)
            self.guardian = guardian
            settings.watch = { guardian.watch($0) }
            settings.watchPause = { guardian.watchPause(of: $0) }
            settings.ids = options.rehearsal?.cluster.members.map(\.id)
            self.cluster = DrillCluster(nodes: scenario.nodes, settings: settings, network: network)
            if kinds.contains(.fillDisk) {
                for node in 0..<scenario.nodes {
                    let disk = SmallDisk.folder(of: node, in: self.folder)
                    try SmallDisk.mount(disk, mebibytes: 96)
                    disks.append(disk)
                    self.cluster.change(node) { $0.data = "\(disk)/data" }
                }
            }
        } catch {
            opened?.close()
            deadMan?.stop()
            for disk in disks { SmallDisk.unmount(disk) }
            Files.removeTree(self.folder)
            throw error
        }
        self.shims = controls
        self.smallDisks = disks
        self.deadMan = deadMan
    }

    private static func settings(
        _ scenario: Scenario,
        _ options: DrillOptions,
        in folder: String
    ) throws -> DrillCluster.Settings {
        let kinds = Set(scenario.faults.map { $0.kind })
        var settings = DrillCluster.Settings(executable: options.executable, folder: folder)
        settings.isCluster = scenario.nodes > 1 && !kinds.contains(.grow)
        settings.olderExecutable = options.olderExecutable
        settings.serveOptions = scenario.serveOptions
        settings.isWatched = options.stays
        settings.groups = scenario.groups
        settings.sites = scenario.sitesOfNodes
        if !settings.isCluster, scenario.groups > 1 { settings.serveOptions += ["--groups", "\(scenario.groups)"] }
        if kinds.contains(.trap) { settings.serveOptions += ["--trap-element", LoadModels.trapElement] }
        if kinds.contains(.expireCertificate) { settings.certificateSeconds = 45 }
        // A new backup must not be complete in time to hide a gap in the archived log.
        if kinds.contains(.addGroupsThenRestore) { settings.backupRate = 1 }
        if kinds.contains(where: \.needsBackup) {
            try Files.makeFolder("\(folder)/backups")
            settings.backups = "\(folder)/backups"
        }
        return settings
    }

    private static func network(
        _ scenario: Scenario,
        _ options: DrillOptions,
        _ narrator: any DrillNarrator
    ) throws -> any DrillNetwork {
        if let running = options.rehearsal?.cluster { return ForeignNetwork(running.members.map(\.address)) }
        switch scenario.network {
        case .plain: return try PlainNetwork(nodes: scenario.nodes, firstPort: options.firstPort)
        case .relays: return try RelayNetwork(nodes: scenario.nodes)
        case .namespaces: return try NamespaceNetwork(nodes: scenario.nodes, probe: options.ownExecutable)
        case .links:
            do {
                return try NamespaceNetwork(nodes: scenario.nodes, probe: options.ownExecutable)
            } catch {
                narrator.report(.note("no network namespaces here (\(error)); relays take their place"))
                return try RelayNetwork(nodes: scenario.nodes)
            }
        }
    }

    /// Founds and starts the cluster and waits until it takes commands.
    func start() throws {
        if !self.isForeign {
            for node in self.scenario.latecomers { self.cluster.change(node) { $0.isInCluster = false } }
            for (node, site) in self.scenario.sitesOfNodes.enumerated() where site.isStandby {
                self.cluster.change(node) { ($0.isInCluster, $0.isStandby) = (false, true) }
            }
            try self.cluster.found()
            try self.cluster.startAll()
            try self.cluster.startStandbys()
        }
        if let reason = self.cluster.notReady(seconds: 60) {
            throw DrillFailure("The cluster does not accept commands: \(reason)")
        }
    }

    /// Each node's process, address and data folder.
    var introductions: [DrillEvent.NodeIntroduction] {
        (0..<self.cluster.count).map { node in
            DrillEvent.NodeIntroduction(
                node: node,
                name: self.cluster.name(node),
                process: self.cluster.process(node)?.identifier,
                address: self.cluster.addresses[node],
                data: self.cluster.member(node).data
            )
        }
    }

    /// Deploys the models, and starts the instance whose variables are the registers.
    /// - Returns: its key; nil when the scenario has no registers.
    func prepare(run: String, stopwatch: Stopwatch) throws -> String? {
        var client = RetryingClient(
            addresses: self.cluster.addresses,
            node: 0,
            stopwatch: stopwatch,
            ledger: Ledger()
        )
        for model in LoadModel.allCases where self.scenario.load.instancesPerSecond[model] != nil {
            let request = HTTPRequest.deployment("\(model.rawValue).bpmn", self.names.model(LoadModels.xml(model)))
            _ = try Self.require(&client, request, "the deployment of the model \(model.rawValue)")
        }
        try Self.addBallast(self.ballastCount, names: self.names, run: run, &client)
        if self.cluster.settings.backups != nil {
            _ = try self.cluster.report(["backup", "--server", self.cluster.addresses[0].description])
        }
        guard self.scenario.load.registers > 0 else { return nil }
        _ = try Self.require(
            &client,
            .deployment("register.bpmn", self.names.model(LoadModels.registerXML)),
            "the deployment of registers"
        )
        var variables = JSONObject()
        variables.set("drillId", .string("registers-\(run)"))
        for register in 0..<self.scenario.load.registers { variables.set(RegisterLoad.variable(register), .int(0)) }
        let body = JSONValue(members: [
            "processDefinitionId": .string(self.names[LoadModels.registerProcess]), "variables": .object(variables),
        ])
        let creation = HTTPRequest.post("/v2/process-instances", body, idempotencyKey: "drill-registers-\(run)")
        return try Self.require(&client, creation, "the instance with the registers").text("processInstanceKey")
    }

    /// How many instances make the ballast, each with a quarter of a megabyte.
    var ballastCount: Int { 4 * self.scenario.load.ballastMegabytes }

    static func addBallast(_ count: Int, names: LoadNames, run: String, _ client: inout RetryingClient) throws {
        guard count > 0 else { return }
        let model = names.model(LoadModels.ballastXML)
        _ = try Self.require(&client, .deployment("ballast.bpmn", model), "the deployment of ballast")
        // Text that compresses poorly.
        var random = SplitMix64(seed: 1)
        let text = String(decoding: (0..<250_000).map { _ in UInt8(48 + random.next(below: 43)) }, as: UTF8.self)
        let body = JSONValue(members: [
            "processDefinitionId": .string(names[LoadModels.ballastProcess]),
            "variables": JSONValue(members: ["drillId": .string("ballast"), "text": .string(text)]),
        ])
        var creation = HTTPRequest.post("/v2/process-instances", body)
        for number in 0..<count where !Interruption.signal.value {
            creation.idempotencyKey = "drill-ballast-\(run)-\(number)"
            _ = try Self.require(&client, creation, "an instance of the ballast")
        }
    }

    private static func require(
        _ client: inout RetryingClient,
        _ request: HTTPRequest,
        _ what: String
    ) throws -> JSONValue {
        let deadline = MonotonicClock.nanoseconds() + 30_000_000_000
        let isOver = { MonotonicClock.nanoseconds() > deadline || Interruption.signal.value }
        switch client.settle(request, isOver: isOver) {
        case .answered(let reply, _) where reply.isSuccess: return reply.json
        case .answered(let reply, _): throw DrillFailure("Failed to get \(what): \(reply)")
        case .notExecuted, .unknown: throw DrillFailure("Failed to get \(what): no node responded")
        }
    }

    func startWorkers() throws -> [(process: ChildProcess, log: String)] {
        var workers: [(process: ChildProcess, log: String)] = []
        for node in 0..<self.cluster.count where !self.isForeign {
            for number in 0..<self.scenario.load.workersPerNode {
                let name = "node-\(node + 1)-worker-\(number + 1)"
                let log = "\(self.folder)/\(name).jsonl"
                // Its own node first, then the others.
                let addresses = (0..<self.cluster.count).map { self.cluster.addresses[node + $0].description }
                let command = [self.options.ownExecutable, "drill-worker", "--name", name, "--log", log]
                let process = try ChildProcess(
                    command + addresses,
                    input: .pipe,
                    output: .file("\(self.folder)/\(name).output"),
                    errors: "\(self.folder)/\(name).errors"
                )
                workers.append((process, log))
                guard self.scenario.load.instancesPerSecond[.command] != nil else { continue }
                let files = "\(self.folder)/\(name)-command"
                let real = try CommandWorkers.start(self.options.ownExecutable, addresses: addresses, files: files)
                // The audit finds its completions in the cluster.
                workers.append((real, "/dev/null"))
            }
        }
        return workers
    }

    /// For a running cluster. They are threads, so that no login has to be handed to another process.
    ///
    /// - Returns: their logs.
    func startWorkerThreads(in threads: ThreadGroup, until isOver: Latch) throws -> [String] {
        guard self.isForeign else { return [] }
        return try (0..<self.cluster.count * self.scenario.load.workersPerNode).map { number in
            let addresses = (0..<self.cluster.count).map { self.cluster.addresses[number + $0] }
            let name = "drill-worker-\(number + 1)"
            var worker = WorkerProcess(addresses: addresses, name: name, log: "\(self.folder)/\(name).jsonl")
            worker.names = self.names
            try worker.start(in: threads, until: isOver)
            return worker.log
        }
    }

    /// Stops everything and leaves the machine as it was.
    func takeDown() {
        if !self.isForeign { self.cluster.stopAll() }
        self.network.close()
        self.deadMan?.stop()
        self.guardian.dismiss()
        for disk in self.smallDisks { SmallDisk.unmount(disk) }
        if !self.options.keepsFolder || self.isForeign { Files.removeTree(self.folder) }
    }
}
