import Glibc
import JSON
import ProcessKit

/// A cluster with several groups grows and shrinks, by the commands that an operator would use.
extension FaultInjector {
    /// How long moves may take, in seconds.
    static let moveLimit = 150.0

    /// A node that was not among the founders joins, and gets its share of the replicas.
    func join(_ node: Int, _ record: inout FaultRecord) throws {
        let member = self.cluster.member(node)
        self.begin(&record)
        try self.operate(["join"] + self.cluster.formatOptions(node), without: node)
        try self.cluster.start(node)
        self.cluster.change(node) { $0.isInCluster = true }
        try self.operate(["promote", String(member.id)], without: node)
        self.awaitPlacement("node \(node + 1) has replicas", &record) { self.replicas(on: node, $0) > 0 }
        try self.awaitReturn([node], &record)
    }

    /// A node gives up all replicas, deletes their files, and gets its share again.
    func drain(_ plan: FaultPlan, _ node: Int, _ record: inout FaultRecord) throws {
        let member = self.cluster.member(node)
        let command = ["groups", "drain", "--node", String(member.id), "--no-wait"]
        self.awaitPlacement("node \(node + 1) has replicas", &record) { self.replicas(on: node, $0) > 0 }
        self.begin(&record)
        try self.operate(command, without: node)
        self.awaitPlacement("node \(node + 1) has none", &record) { self.replicas(on: node, $0) == 0 }
        let isEmpty: Bool? = waitFor(seconds: Self.returnLimit, every: 0.2) {
            let folders = Files.names(in: "\(member.data)/history").map { "\(member.data)/state/\($0)" }
            return folders.allSatisfy { Files.names(in: $0).isEmpty } ? true : nil
        }
        record.prove("their files are gone", isEmpty == true)
        self.last(plan.lasting)
        try self.operate(command + ["--undo"], without: node)
        self.awaitPlacement("it has replicas again", &record) { self.replicas(on: node, $0) > 0 }
    }

    /// A node that runs is removed, then stopped.
    func retire(_ node: Int, _ record: inout FaultRecord) throws {
        self.awaitPlacement("node \(node + 1) has replicas", &record) { self.replicas(on: node, $0) > 0 }
        self.begin(&record)
        self.cluster.change(node) { $0.isInCluster = false }
        try self.operate(["remove", String(self.cluster.member(node).id)], without: node)
        self.cluster.markUnwanted(node)
        self.cluster.process(node)?.stop(seconds: 15)
        self.awaitPlacement("node \(node + 1) has none", &record) { self.replicas(on: node, $0) == 0 }
    }

    /// A node is killed permanently. It is removed after the cluster has recreated its replicas by itself.
    func lose(_ plan: FaultPlan, _ node: Int, _ record: inout FaultRecord) throws {
        let delay = "\(max(1, Int(plan.lasting)))s"
        self.awaitPlacement("node \(node + 1) has replicas", &record) { self.replicas(on: node, $0) > 0 }
        try self.operate(["groups", "balance", "--replace-after", delay, "--no-wait"], without: node)
        let process = try self.running(node)
        self.cluster.markUnwanted(node)
        self.cluster.change(node) { $0.isInCluster = false }
        self.begin(&record)
        process.signal(SIGKILL)
        record.prove("node \(node + 1) was killed", process.waitForEnd(seconds: 10) == .signaled(SIGKILL))
        self.awaitPlacement("its replicas are on other nodes", &record) { self.replicas(on: node, $0) == 0 }
        try self.operate(["remove", String(self.cluster.member(node).id)], without: node)
    }

    /// Groups are added and get their slots, though a node is killed meanwhile. Then the last one is drained.
    func addGroups(_ plan: FaultPlan, _ record: inout FaultRecord) throws {
        record.target = "\(plan.total) groups in all"
        record.nodes = []
        self.begin(&record)
        try self.operate(["groups", "add", "--total", String(plan.total), "--no-wait"], without: nil)
        try self.killWhileSlotsMove(plan, &record)
        self.awaitPlacement("\(plan.total) groups serve even shares of the slots", &record) { placement in
            Self.areEven(placement["groups"].arrayValue ?? [], count: plan.total)
        }
        let areUsed: Bool? = waitFor(seconds: Self.returnLimit, every: 0.2) {
            // A key begins with its group.
            Set(self.ledger.acknowledgedInstances.map { (Int64($0) ?? 0) >> 51 }).count == plan.total ? true : nil
        }
        record.prove("each of them has instances", areUsed == true)
        try self.operate(["groups", "drain", String(plan.total), "--no-wait"], without: nil)
        self.awaitPlacement("group \(plan.total) has retired, and the others have its slots", &record) { placement in
            let groups = placement["groups"].arrayValue ?? []
            return groups.last?.text("state") == "retired" && groups.last?.integer("slots") == 0
                && Self.areEven(Array(groups.dropLast()), count: plan.total - 1)
        }
    }

    /// Whether there are so many groups, and their numbers of slots differ by one at most.
    private static func areEven(_ groups: [JSONValue], count: Int) -> Bool {
        let shares = groups.compactMap { $0.integer("slots") }
        guard shares.count == count, let least = shares.min(), let most = shares.max() else { return false }
        return most - least <= 1
    }

    /// Kills the leader of a group that is giving slots away, and starts it again.
    private func killWhileSlotsMove(_ plan: FaultPlan, _ record: inout FaultRecord) throws {
        var giver: Int?
        _ = waitFor(seconds: Self.moveLimit, every: 0.02) { () -> Bool? in
            guard !self.isAborted.value, let node = self.cluster.present.first else { return false }
            let placement = self.cluster.ask("/thalweg/v1/cluster/placement", of: node)
            let groups = placement["groups"].arrayValue ?? []
            // Nothing moves any more.
            if groups.count == plan.total, placement["isSettled"].boolValue == true { return false }
            guard let move = placement["slotMoves"].arrayValue?.first, move.text("state") == "moving",
                let leader = placement.row(of: move.integer("from")).integer("leader")
            else { return nil }
            giver = self.node(withID: leader)
            return giver == nil ? nil : true
        }
        record.prove("slots were seen to move", giver != nil)
        guard let giver else { return }
        let began = record.began
        record.nodes = [giver]
        try self.kill(plan, [giver], &record)
        // The kill is only a part of this fault.
        (record.began, record.ended) = (began, nil)
    }

    private func operate(_ arguments: [String], without node: Int?) throws {
        guard let server = self.cluster.present.first(where: { $0 != node }) else {
            throw DrillFailure("The cluster has no other node")
        }
        try self.cluster.operate(arguments, at: server)
    }

    private func replicas(on node: Int, _ placement: JSONValue) -> Int {
        let id = Int64(self.cluster.member(node).id)
        return (placement["groups"].arrayValue ?? []).count { group in
            (group["voters"].arrayValue ?? []).contains { $0.int64Value == id }
        }
    }

    /// Verifies that the cluster settles with all replicas of every group, and that a condition holds then.
    func awaitPlacement(_ claim: String, _ record: inout FaultRecord, _ holds: (JSONValue) -> Bool) {
        let began = self.stopwatch.seconds
        var last = "no answer"
        let isReached: Bool? = waitFor(seconds: Self.moveLimit, every: 0.2) {
            guard !self.isAborted.value, let node = self.cluster.present.first else { return false }
            let request = HTTPRequest.get("/thalweg/v1/cluster/placement")
            guard let reply = try? HTTPConnection.send(request, to: self.cluster.addresses[node], timeoutSeconds: 5)
            else { return nil }
            last = reply.text
            let placement = reply.json
            let sizes = Set((placement["groups"].arrayValue ?? []).map { Int64($0["voters"].arrayValue?.count ?? 0) })
            let isWhole = sizes == [placement["replicationFactor"].int64Value ?? 0]
            return placement["isSettled"].boolValue == true && isWhole && holds(placement) ? true : nil
        }
        let detail = isReached == true ? "settled after \(Figures.seconds(self.stopwatch.seconds - began))" : last
        record.prove("\(claim): \(detail)", isReached == true)
    }
}
