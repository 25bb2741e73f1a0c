import Glibc
import ProcessKit

extension FaultInjector {
    /// A follower is killed during a sync and restarted immediately; then it and the leader lose power. The other nodes
    /// are killed meanwhile (not just paused, since data in their sockets would reach them later), so that acknowledged
    /// writes depend on the leader and the victim alone. The leader stays down until the others have continued without
    /// it. Everything that the victim had acknowledged must survive.
    func cutPowerAfterKill(_ plan: FaultPlan, _ targets: [Int], _ record: inout FaultRecord) throws {
        let victim = targets[0]
        let control = try self.shim(victim)
        guard let leader = ClusterObserver.leader(self.cluster.addresses), leader != victim else {
            throw DrillFailure("No node has taken over as leader from node \(victim + 1)")
        }
        let others = (0..<self.nodes).filter { $0 != victim && $0 != leader }
        let process = try self.running(victim)
        defer { control.setLogSyncDelay(seconds: 0) }
        self.begin(&record)
        self.end(others)
        // What they had acknowledged is committed by now, so the next sync is the one that matters.
        self.last(0.1)
        try self.killWithinSync(process, victim, control, &record)
        // The restarted node's syncs are delayed too, so until its first sync completes it relies on the page cache
        // alone.
        _ = try self.cluster.launch(victim)
        self.last(plan.lasting)
        self.end([victim, leader])
        try self.dropUnsynced([victim, leader], &record)
        control.setLogSyncDelay(seconds: 0)
        self.awaitFromNow(&record)
        for node in others + [victim] { try self.cluster.start(node) }
        try self.untilLed(others + [victim], &record)
        try self.bringBack([leader], &record)
        try self.awaitReturn(Array(0..<self.nodes), &record)
    }

    private func end(_ nodes: [Int]) {
        let processes = nodes.compactMap { self.cluster.process($0) }
        for node in nodes { self.cluster.markUnwanted(node) }
        for process in processes { _ = Glibc.kill(process.identifier, SIGKILL) }
        for process in processes { _ = process.waitForEnd(seconds: 10) }
    }

    private func killWithinSync(
        _ process: ChildProcess,
        _ node: Int,
        _ control: ShimControl,
        _ record: inout FaultRecord
    ) throws {
        let held = control.heldLogSyncs
        control.setLogSyncDelay(seconds: Self.syncDelay)
        let isHeld: Bool? = waitFor(seconds: 10, every: 0.001) { control.heldLogSyncs > held ? true : nil }
        self.cluster.markUnwanted(node)
        _ = Glibc.kill(process.identifier, SIGKILL)
        let ending = process.waitForEnd(seconds: 10)
        record.prove(
            "process \(process.identifier) of node \(node + 1) ended by \(ending?.description ?? "nothing") "
                + "within a sync of its log",
            isHeld == true && ending == .signaled(SIGKILL)
        )
        let changes = try WriteJournal.unsynced(Files.contents(control.journal) ?? [])
        record.prove(
            "node \(node + 1) had written \(changes.count) times what no sync has covered, to its log too",
            changes.contains { $0.path.contains("/log/segment") }
        )
    }

    /// Seconds that a sync of the victim's log is delayed.
    private static let syncDelay = 4.0

    /// Discards the unsynced writes of stopped nodes.
    private func dropUnsynced(_ nodes: [Int], _ record: inout FaultRecord) throws {
        for node in nodes {
            let undone = try WriteJournal.cutPower(try self.shim(node).journal)
            record.prove(
                "the power cut took \(undone.changes) writes from node \(node + 1)",
                node != nodes[0] || undone.changes > 0
            )
        }
    }

    private func untilLed(_ nodes: [Int], _ record: inout FaultRecord) throws {
        let addresses = AddressBook(nodes.map { self.cluster.addresses[$0] })
        let leader: Int? = waitFor(seconds: 30, every: 0.05) { ClusterObserver.leader(addresses) }
        let names = nodes.map { "\($0 + 1)" }.joined(separator: " and ")
        record.prove("nodes \(names) go on without the old leader", leader != nil)
        // They must commit entries of their own before it returns.
        if let reason = self.cluster.notReady(nodes, seconds: 30) {
            throw DrillFailure("Nodes \(names) do not accept commands: \(reason)")
        }
        self.last(1)
    }

    /// A node restarts without the file system of its log, state and history. Only its identity remains.
    func loseMemory(_ plan: FaultPlan, _ targets: [Int], _ record: inout FaultRecord) throws {
        let node = targets[0]
        let data = self.cluster.member(node).data
        let process = try self.running(node)
        self.cluster.markUnwanted(node)
        self.begin(&record)
        _ = Glibc.kill(process.identifier, SIGKILL)
        _ = process.waitForEnd(seconds: 10)
        let names = ["log", "state", "history"]
        for name in names { rename("\(data)/\(name)", "\(data).\(name)") }
        record.prove("log, state and history of node \(node + 1) are away", !Files.exists("\(data)/log"))
        defer { for name in names { rename("\(data).\(name)", "\(data)/\(name)") } }
        do {
            try self.cluster.start(node)
            record.prove("node \(node + 1) refuses to start without its log", false)
        } catch {
            record.prove(
                "node \(node + 1) refuses to start without its log: \("\(error)".suffix(300))",
                "\(error)".contains("so it must not start")
            )
        }
        self.cluster.markUnwanted(node)
        self.cluster.process(node)?.stop(seconds: 5)
        self.last(plan.lasting)
        for name in names {
            // Removes what the node has created, if it started anyway.
            Files.removeTree("\(data)/\(name)")
            rename("\(data).\(name)", "\(data)/\(name)")
        }
        try self.bringBack(targets, &record)
    }
}
