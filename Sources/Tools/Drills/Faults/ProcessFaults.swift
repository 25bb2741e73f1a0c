import Glibc
import ProcessKit

extension FaultInjector {
    /// `kill -9`, at the same moment for all targets.
    func kill(_ plan: FaultPlan, _ targets: [Int], _ record: inout FaultRecord) throws {
        try self.killAtOnce(targets, &record)
        if self.timesAlarms { self.awaitAlarm(about: targets, &record) }
        if self.leavesNoMajority(targets), targets.count < self.nodes { self.quorumChecks.run(self, without: targets) }
        self.last(plan.lasting)
        if self.leavesNoMajority(targets) { self.awaitFromNow(&record) }
        try self.bringBack(targets, &record)
    }

    /// Begins a fault by killing processes.
    func killAtOnce(_ targets: [Int], _ record: inout FaultRecord) throws {
        let processes = try targets.map { try self.running($0) }
        for node in targets { self.cluster.markUnwanted(node) }
        self.begin(&record)
        for process in processes { _ = Glibc.kill(process.identifier, SIGKILL) }
        for (node, process) in zip(targets, processes) {
            let ending = process.waitForEnd(seconds: 10)
            let isGone = Glibc.kill(process.identifier, 0) != 0 && errno == ESRCH
            record.prove(
                "process \(process.identifier) of node \(node + 1) ended by \(ending?.description ?? "nothing")",
                ending == .signaled(SIGKILL) && isGone
            )
        }
    }

    /// Threads that only compute, one for each processor.
    func occupyProcessors(_ plan: FaultPlan, _ record: inout FaultRecord) {
        record.target = "all processors"
        self.begin(&record)
        let (threads, isOver, before) = (ThreadGroup(), Latch(), Self.processorTicks())
        for _ in 0..<sysconf(Int32(_SC_NPROCESSORS_ONLN)) { threads.start("busy") { while !isOver.value {} } }
        self.last(plan.lasting)
        let after = Self.processorTicks()
        isOver.set()
        threads.join(seconds: 10)
        let idle = (after.idle - before.idle) / max(1, after.all - before.all)
        record.prove("the processors were idle for \(Figures.percent(idle)) of the time", idle < 0.05)
    }

    /// Since the machine started, as the first line of `/proc/stat` has them.
    private static func processorTicks() -> (idle: Double, all: Double) {
        let line = (Files.text("/proc/stat") ?? "").prefix { $0 != "\n" }
        let ticks = line.split(separator: " ").compactMap { Double($0) }.prefix(8)
        return (ticks.dropFirst(3).prefix(2).reduce(0, +), ticks.reduce(0, +))
    }

    /// SIGSTOP: the processes exist, but do nothing.
    func pause(_ plan: FaultPlan, _ targets: [Int], _ record: inout FaultRecord) throws {
        let processes = try targets.map { try self.localProcess($0) }
        for process in processes { self.cluster.settings.watchPause(process) }
        self.begin(&record)
        defer { for process in processes { _ = Glibc.kill(process, SIGCONT) } }
        for process in processes { _ = Glibc.kill(process, SIGSTOP) }
        for (node, process) in zip(targets, processes) {
            let isStopped = waitFor(seconds: 2, every: 0.001) { ChildProcess.stateLetter(process) == "T" ? true : nil }
            record.prove("process \(process) of \(self.cluster.name(node)) is in state T", isStopped ?? false)
        }
        if self.timesAlarms { self.awaitAlarm(about: targets, &record) }
        self.last(plan.lasting)
        if self.leavesNoMajority(targets) { self.awaitFromNow(&record) }
        for (node, process) in zip(targets, processes) {
            let state = ChildProcess.stateLetter(process).map { String($0) } ?? "gone"
            record.prove("after \(plan.lasting) s it is still in state \(state)", state == "T")
            _ = Glibc.kill(process, SIGCONT)
            let isRunning = waitFor(seconds: 2, every: 0.001) { ChildProcess.stateLetter(process) != "T" ? true : nil }
            record.prove("\(self.cluster.name(node)) runs again", isRunning ?? false)
        }
        try self.awaitReturn(targets, &record)
    }

    /// The process of a node; one that the drill did not start is found by its port, on this machine.
    private func localProcess(_ node: Int) throws -> pid_t {
        if let process = self.cluster.process(node), process.isRunning { return process.identifier }
        let address = self.cluster.addresses[node]
        guard address.isLocal, let process = ConnectionOwner.listener(port: address.port) else {
            throw DrillFailure("The node at \(address) is not a process of this machine")
        }
        // A tunnel or a proxy may listen there.
        guard Files.text("/proc/\(process)/cmdline")?.contains("\0serve\0") == true else {
            throw DrillFailure("Process \(process) listens at \(address), but is not 'thalweg serve'")
        }
        return process
    }

    /// SIGTERM: the node shuts down gracefully.
    func stop(_ plan: FaultPlan, _ targets: [Int], _ record: inout FaultRecord) throws {
        self.begin(&record)
        for node in targets { try self.stopInOrder(node, &record) }
        self.last(plan.lasting)
        if self.leavesNoMajority(targets) { self.awaitFromNow(&record) }
        try self.bringBack(targets, &record)
    }

    /// One node after the other: shut down gracefully, started, back.
    func rollingRestart(_ record: inout FaultRecord) throws {
        record.nodes = Array(0..<self.nodes)
        record.target = "all nodes, one after the other"
        self.begin(&record)
        for node in 0..<self.nodes where !self.isAborted.value {
            self.note("rolling-restart: node \(node + 1)")
            try self.stopInOrder(node, &record)
            try self.bringBack([node], &record)
        }
    }

    func stopInOrder(_ node: Int, _ record: inout FaultRecord) throws {
        let process = try self.running(node)
        self.cluster.markUnwanted(node)
        let began = self.stopwatch.seconds
        process.signal(SIGTERM)
        let ending = process.waitForEnd(seconds: 60)
        let time = Figures.milliseconds(self.stopwatch.seconds - began)
        record.prove(
            "process \(process.identifier) of node \(node + 1) ended with "
                + "\(ending?.description ?? "nothing") in \(time)",
            ending == .exited(0)
        )
        if ending == nil { process.stop(seconds: 0) }
    }

    /// The process of a node that should be running. Waits for the supervisor to restart one that has exited.
    func running(_ node: Int) throws -> ChildProcess {
        let process: ChildProcess? = waitFor(seconds: 15) {
            self.cluster.process(node).flatMap { $0.isRunning ? $0 : nil }
        }
        guard let process else { throw DrillFailure("Node \(node + 1) is not running") }
        return process
    }
}
