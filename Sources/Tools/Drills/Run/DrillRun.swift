import JSON
import ProcessKit

/// Runs one drill from beginning to end.
final class DrillRun: Sendable {
    let stage: DrillStage
    let narrator: any DrillNarrator
    let run: String
    let stopwatch = Stopwatch()
    let ledger = Ledger()
    let recorder = RegisterRecorder()
    /// Set to stop starting new work.
    let isClosing = Latch()
    /// Set to abandon pending requests.
    let isOver = Latch()
    let quorumChecks = QuorumChecks()

    private var scenario: Scenario { self.stage.scenario }
    private var cluster: DrillCluster { self.stage.cluster }
    /// Longest time that faults may continue after the planned end of the load, in seconds.
    private static let overtime = 3_600.0
    /// A drill with fewer acknowledged commands proves little, so its load continues for up to `catchUpTime` seconds.
    private static let fewestCommands = 60
    private static let catchUpTime = 30.0

    private init(_ stage: DrillStage, narrator: any DrillNarrator) {
        self.stage = stage
        self.narrator = narrator
        // Unique, also on a cluster that has run other drills.
        self.run = "drill\(UInt64.random(in: 0..<1_000_000_000_000))"
    }

    /// Runs a scenario and returns what happened.
    /// - Parameter use: called with the result while the cluster is still there.
    /// - Throws: `DrillFailure` when the drill could not be run.
    static func perform<Value>(
        _ scenario: Scenario,
        _ options: DrillOptions,
        narrator: any DrillNarrator,
        use: (DrillRecord, RegisterHistory, DrillStage) throws -> Value
    ) throws -> Value {
        let stage = try DrillStage(scenario, options, narrator: narrator)
        defer { stage.takeDown() }
        let drill = DrillRun(stage, narrator: narrator)
        narrator.begin(drill.stopwatch)
        do {
            let (record, history) = try drill.perform()
            return try use(record, history, stage)
        } catch {
            if !stage.isForeign {
                for node in 0..<stage.cluster.count {
                    let tail = stage.cluster.logTail(node)
                    if !tail.isEmpty { StandardError.line("the log of node \(node + 1) ends with:\n\(tail)") }
                }
            }
            throw error
        }
    }

    private func perform() throws -> (DrillRecord, RegisterHistory) {
        self.note("\(self.scenario.name): \(self.scenario.nodes) nodes over \(self.stage.network.summary)")
        try self.stage.start()
        self.narrator.report(.ready(self.stage.introductions))
        let instance = try self.stage.prepare(run: self.run, stopwatch: self.stopwatch)
        let observer = ClusterObserver(addresses: self.cluster.addresses, stopwatch: self.stopwatch) {
            [narrator] change in
            narrator.report(.role(change))
        }
        let workers = try self.stage.startWorkers()
        var record = DrillRecord(scenario: self.scenario)
        record.network = self.stage.network.summary
        record.nodeNames = (0..<self.cluster.count).map(self.cluster.name)
        record.isOfRunningCluster = self.stage.isForeign
        let about = self.cluster.ask("/thalweg/v1/about", of: 0)
        record.origin = DrillOrigin(about: about, key: self.stage.options.rehearsal?.key)
        let helpers = ThreadGroup()
        let metrics = MetricMonitor(self.scenario, self.cluster.addresses)
        let helpersEnd = Latch()
        let logs = try self.stage.startWorkerThreads(in: helpers, until: helpersEnd)
        helpers.start("metrics") { metrics.run(isOver: helpersEnd) }
        if !self.stage.isForeign {
            helpers.start("supervisor") { [self] in
                self.cluster.supervise(isOver: helpersEnd) { node, ending in
                    self.narrator.report(.crashed(node, self.cluster.ending(node, ending)))
                }
            }
        }
        record.loadBegan = self.stopwatch.seconds
        let schedule = self.load(instance, began: record.loadBegan)
        record.loadEnded = self.stopwatch.seconds
        record.faults = schedule.all
        self.awaitEnd()
        helpersEnd.set()
        helpers.join(seconds: 10)
        for log in logs { self.ledger.add(WorkerLog.read(log, stopwatch: self.stopwatch)) }
        for worker in workers { worker.process.closeInput() }
        for worker in workers {
            if worker.process.waitForEnd(seconds: 25) == nil { worker.process.stop(seconds: 1) }
            self.ledger.add(WorkerLog.read(worker.log, stopwatch: self.stopwatch))
        }
        if let instance { self.endRegisters(instance) }
        record.roles = observer.stop()
        try self.audit(&record, metrics)
        return (record, self.recorder.history)
    }

    // MARK: Load

    /// Runs load and faults until both are over.
    private func load(_ instance: String?, began: Double) -> FaultSchedule {
        let clients = ThreadGroup()
        let pace = LoadSchedule(self.scenario.load.instancesPerSecond, start: began)
        let load = InstanceLoad(
            run: self.run,
            names: self.stage.names,
            addresses: self.cluster.addresses,
            stopwatch: self.stopwatch,
            ledger: self.ledger,
            pace: pace,
            isClosing: self.isClosing,
            isOver: self.isOver
        )
        for client in 0..<self.scenario.load.clients { clients.start("client \(client)") { load.run(client: client) } }
        if let instance { self.startRegisters(instance, clients) }
        self.note("load: \(Self.describe(self.scenario.load))")
        let injector = FaultInjector(
            cluster: self.cluster,
            stopwatch: self.stopwatch,
            ledger: self.ledger,
            shims: self.stage.shims,
            probe: self.stage.options.ownExecutable,
            isAborted: Interruption.signal,
            narrator: RecoveryMonitor(self.narrator, ledger: self.ledger, isOver: self.isClosing),
            quorumChecks: self.quorumChecks,
            timesAlarms: self.scenario.expectations.detectionMaximum != nil,
            deadMan: self.stage.deadMan,
            rehearsal: self.stage.options.rehearsal,
            checksAlarms: self.scenario.expectations.alarmDelivered != false
        )
        let schedule = FaultSchedule(self.scenario.faults, injector: injector, loadBegan: began) { [ledger] in
            ledger.acknowledgedCount
        }
        let end = began + self.scenario.duration
        while !Interruption.signal.value {
            let isDone = schedule.isOver(seconds: 0.25)
            self.narrator.report(.standing(self.standing))
            if isDone {
                let due = self.hasDoneLittle ? end + Self.catchUpTime : end
                if self.stopwatch.seconds >= due { break }
                MonotonicClock.sleep(seconds: min(0.25, max(0, due - self.stopwatch.seconds)))
            } else if self.stopwatch.seconds > end + Self.overtime {
                self.note("the faults take too long and are broken off")
                Interruption.signal.set()
            }
        }
        _ = schedule.isOver(seconds: 120)
        self.isClosing.set()
        if !clients.join(seconds: 60) { self.isOver.set() }
        clients.join(seconds: 30)
        return schedule
    }

    private var hasDoneLittle: Bool {
        !self.scenario.load.instancesPerSecond.isEmpty && self.ledger.acknowledgedCount < Self.fewestCommands
    }

    private func startRegisters(_ instance: String, _ clients: ThreadGroup) {
        let load = RegisterLoad(
            instance: instance,
            registers: self.scenario.load.registers,
            pause: self.scenario.load.registerPause,
            addresses: self.cluster.addresses,
            stopwatch: self.stopwatch,
            ledger: self.ledger,
            recorder: self.recorder,
            isClosing: self.isClosing,
            isOver: self.isOver,
            plant: self.stage.options.plantsStaleRead ? StaleReadPlant() : nil
        )
        for client in 0..<(self.cluster.count * self.scenario.load.registerClientsPerNode) {
            clients.start("register client \(client)") { load.run(client: client) }
        }
    }

    private static func describe(_ load: LoadPlan) -> String {
        let rates = LoadModel.allCases.compactMap { model in
            load.instancesPerSecond[model].map { "\(Int($0)) \(model.rawValue)" }
        }
        let text = "per second \(rates.joined(separator: ", "))"
        return load.registers > 0 ? "\(text); \(load.registers) registers" : text
    }

    private func note(_ text: String) { self.narrator.report(.note(text)) }

    private var standing: DrillEvent.Standing {
        DrillEvent.Standing(
            leader: ClusterObserver.leader(self.cluster.addresses),
            acknowledgedCommands: self.ledger.acknowledgedCount,
            instancesBegun: self.ledger.acknowledgedInstances.count,
            instancesActive: self.narrator.countsInstances
                ? self.activeInstances { self.ledger.acknowledgedInstances } : nil
        )
    }

    // MARK: End

    /// Waits until no instance of the drill is active any more.
    private func awaitEnd() {
        let limit = self.scenario.expectations.finishAll
        self.narrator.report(.loadIsOver(self.standing))
        let contents = self.ledger.snapshot
        let keys = Set(contents.instances.values.filter { !contents.mayLackMessage($0) }.compactMap { $0.key })
        let left: Int? = waitFor(seconds: limit, every: 0.25) { self.activeInstances { keys } == 0 ? 0 : nil }
        if left == nil { self.note("some instances have not ended within \(Figures.seconds(limit))") }
    }

    /// How many of the drill's instances are active; nil when no node can say.
    /// - Parameter keys: called after the search, so that nothing found is too new to be known.
    private func activeInstances(of keys: () -> Set<String>) -> Int? {
        let filter = [
            "state": JSONValue.string("ACTIVE"), "processDefinitionId": .oneOf(self.stage.names.loadProcesses),
        ]
        for address in self.cluster.addresses.all {
            let reader = SearchReader(address: address, patience: 0.1)
            guard let items = try? reader.all("process-instances", filter: filter, sort: "processInstanceKey") else {
                continue
            }
            let known = keys()
            return items.count { known.contains($0.text("processInstanceKey")) }
        }
        return nil
    }

    private func endRegisters(_ instance: String) {
        var client = RetryingClient(
            addresses: self.cluster.addresses,
            node: 0,
            stopwatch: self.stopwatch,
            ledger: Ledger()
        )
        let message = JSONValue(members: [
            "name": .string(self.stage.names[LoadModels.registerEndName]),
            "correlationKey": .string("registers-\(self.run)"),
            "timeToLive": .int(60_000),
        ])
        let deadline = self.stopwatch.seconds + 10
        let request = HTTPRequest.post(
            "/v2/messages/publication",
            message,
            idempotencyKey: "drill-registers-end-\(self.run)"
        )
        _ = client.settle(request) { self.stopwatch.seconds > deadline }
    }

    /// Compares what was acknowledged with what every node shows.
    private func audit(_ record: inout DrillRecord, _ metrics: MetricMonitor) throws {
        self.note("audit of every node")
        var contents = self.ledger.snapshot
        record.acknowledgements = contents.acknowledgements
        record.repeats = contents.repeats
        for instance in contents.instances.values where instance.key != nil {
            record.instances[instance.model, default: 0] += 1
        }
        record.messagesPublished = contents.instances.values.count { $0.messageKey != nil }
        record.jobsCompleted = contents.jobs.count { $0.outcome == .completed }
        var shown: [(node: String, records: NodeRecords)] = []
        for node in self.cluster.present {
            let (name, address) = (record.nodeNames[node], self.cluster.addresses[node])
            do {
                shown.append((name, try NodeRecords.read(from: address, run: self.run, names: self.stage.names)))
            } catch {
                record.findings.append(Finding(.wrong, "\(name) cannot be audited: \(error)"))
            }
        }
        if let records = shown.first?.records { record.excused = contents.excuseLosses(shownBy: records) }
        record.findings += contents.violations.prefix(100).map { Finding(.wrong, $0) }
        for (name, records) in shown { record.findings += Audit(ledger: contents).findings(records, on: name) }
        if !record.findings.isEmpty {
            record.lost = shown.map { Audit(ledger: contents).count(.lost, in: $0.records) }.max() ?? 0
            record.doubled = shown.map { Audit(ledger: contents).count(.doubled, in: $0.records) }.max() ?? 0
        }
        record.findings += self.ballastFindings()
        if self.scenario.load.instancesPerSecond[.command] != nil, let node = self.cluster.present.first {
            record.jobDelays = (try? CommandWorkers.delays(at: self.cluster.addresses[node])) ?? []
        }
        record.findings += Audit.differences(shown)
        let history = self.recorder.history
        record.registerOperations = history.operations.count
        if !history.operations.isEmpty { record.registers = RegisterCheck.verdict(history) }
        record.digests = self.digests()
        metrics.sample()
        // The counters of a cluster that was running already may have risen long before the drill.
        if !self.stage.isForeign {
            record.findings += ForbiddenMetric.findings(under: self.scenario.faults.map(\.kind), nodes: metrics.nodes)
        }
        record.falseAlarms = self.falseAlarms(metrics)
        record.absentNodes = self.cluster.count - self.cluster.present.count
        record.alarms = self.alarms(metrics)
        record.quorum = self.quorumChecks.all
        record.crashes = self.crashes()
        record.finished = self.stopwatch.seconds
        if Interruption.signal.value { record.aborted = "broken off by a signal" }
    }

    private func ballastFindings() -> [Finding] {
        guard self.stage.ballastCount > 0 else { return [] }
        let filter = ["processDefinitionId": JSONValue.string(self.stage.names[LoadModels.ballastProcess])]
        return self.cluster.present.compactMap { node in
            let reader = SearchReader(address: self.cluster.addresses[node])
            let count = (try? reader.all("process-instances", filter: filter, sort: "processInstanceKey"))?.count ?? 0
            let text = "\(self.cluster.name(node)) has \(count) of \(self.stage.ballastCount) instances of the ballast"
            return count == self.stage.ballastCount ? nil : Finding(.lost, text)
        }
    }

    /// Every node shows every alarm, also those that it raised without a quorum.
    private func falseAlarms(_ metrics: MetricMonitor) -> [String] {
        self.scenario.expectations.noAlarms.flatMap { kind in
            metrics.nodes(showing: MetricMonitor.alarm(ofKind: kind)).map {
                "\(self.cluster.name($0)) showed the alarm \(kind)"
            }
        }
    }

    /// Each node's state digest, once all report the same entry and that entry is later than the whole load.
    private func digests() -> [String?] {
        var comparison = DigestComparison(hasOtherTraffic: self.stage.isForeign)
        _ = waitFor(seconds: 10, every: 0.1) {
            comparison.update(at: self.cluster.present.map { NodeView.ask(self.cluster.addresses[$0]) }) ? true : nil
        }
        return comparison.digests
    }

    private func alarms(_ metrics: MetricMonitor) -> [FaultRecord.Proof] {
        self.scenario.expectations.alarms.map { sign in
            switch sign {
            case .metric(let selector):
                return FaultRecord.Proof("\(sign)", holds: !metrics.nodes(showing: selector).isEmpty)
            case .log(let text):
                let isThere = (0..<self.cluster.count).contains { node in
                    (Files.text(self.cluster.logPath(node)) ?? "").contains(text)
                }
                return FaultRecord.Proof("\(sign)", holds: isThere)
            }
        }
    }

    /// Unexpected exits. A trapping element is meant to crash processes, and a full disk may shut them down gracefully.
    private func crashes() -> [String] {
        let kinds = Set(self.scenario.faults.map { $0.kind })
        if kinds.contains(.trap) { return [] }
        return (0..<self.cluster.count).flatMap { node in
            self.cluster.member(node).crashes.filter { ending in
                if case .exited = ending { !kinds.contains(.fillDisk) } else { true }
            }.map { "node \(node + 1) by \(self.cluster.ending(node, $0))" }
        }
    }
}
