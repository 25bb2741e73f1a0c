import JSON
import ProcessKit

/// A single server grows into a cluster, and a cluster is upgraded: by the steps of docs/guides/cluster.md and
/// docs/upgrade.md.
extension FaultInjector {
    func grow(_ record: inout FaultRecord) throws {
        record.target = "a single server, to \(self.nodes) nodes"
        let process = try self.running(0)
        let id = try self.cluster.run(["cluster", "id", "--url", self.cluster.addresses[0].description]).output
        let authority = ["certs", "create-ca", "--out", self.cluster.certificateAuthority]
        try self.cluster.run(authority + ["--cluster-id", String(id.dropLast())])
        for node in 0..<self.nodes {
            try self.cluster.certify(node, id: node + 1, into: self.cluster.member(node).certificates)
        }
        self.begin(&record)
        let refusals = try self.refusedConnections(of: 0) {
            try self.cluster.run(["cluster", "open"] + self.cluster.formatOptions(0))
            try self.cluster.operate(["status"], at: 0)
        }
        record.prove("node 1 refused \(refusals) connections while it was opened", refusals == 0)
        for node in 1..<self.nodes {
            try self.cluster.operate(["join", "--voter"] + self.cluster.formatOptions(node), at: 0)
            try self.cluster.start(node)
            self.cluster.change(node) { $0.isInCluster = true }
        }
        let doAllVote = self.holdsSoon {
            let members = self.cluster.ask("/thalweg/v1/cluster/members", of: 0)["items"].arrayValue ?? []
            return members.count { $0.text("role") == "voter" } == self.nodes
        }
        record.prove("all \(self.nodes) nodes vote", doAllVote)
        record.prove("node 1 is still process \(process.identifier)", process.isRunning)
        try self.awaitReturn(self.cluster.present, &record)
        guard self.nodes > 2 else { return }
        self.cluster.markUnwanted(0)
        process.stop(seconds: 0)
        let killed = self.stopwatch.seconds
        record.prove(
            "the others go on without it",
            self.holdsSoon { self.ledger.firstAnswer(toRequestsSince: killed) != nil }
        )
        try self.bringBack([0], &record)
    }

    /// Connects to a node repeatedly while `work` runs, and counts the refusals.
    private func refusedConnections(of node: Int, during work: () throws -> Void) rethrows -> Int {
        let (threads, isOver, refusals) = (ThreadGroup(), Latch(), Ledger())
        let address = self.cluster.addresses[node]
        threads.start("knocking") {
            while !isOver.value {
                do throws(HTTPFailure) {
                    _ = try HTTPConnection(address, timeoutSeconds: 30).send(.get("/thalweg/v1/live"))
                } catch {
                    if case .notConnected = error { refusals.repeated("refused") }
                }
                MonotonicClock.sleep(seconds: 0.005)
            }
        }
        defer {
            isOver.set()
            threads.join(seconds: 35)
        }
        try work()
        return refusals.snapshot.repeats["refused"] ?? 0
    }

    func upgrade(_ record: inout FaultRecord) throws {
        record.target = "all nodes, one after the other"
        let last = self.nodes - 1
        let level = self.status(of: 0)["featureLevel"].int64Value ?? 0
        self.begin(&record)
        try self.restart(0, isUpgraded: true, &record)
        self.lead(with: 0, "the new release leads the old one", &record)
        try self.restart(0, isUpgraded: false, &record)
        self.lead(with: 0, "the old release leads on data that the new one has written", &record)
        record.prove("node 1 went back to the old release", self.status(of: 0).integer("featureLevel") == level)
        for node in 0..<last { try self.restart(node, isUpgraded: true, &record) }
        let isHeldBack = self.holdsSoon {
            self.status(of: 0)["heldBackBy"].arrayValue?.map(\.int64Value) == [Int64(self.cluster.member(last).id)]
        }
        let hasStayed = (0...last).allSatisfy { self.status(of: $0).integer("featureLevel") == level }
        record.prove("node \(last + 1) alone keeps the cluster at feature level \(level)", isHeldBack && hasStayed)
        self.lead(with: last, "the old release leads the new one", &record)
        try self.restart(last, isUpgraded: true, &record)
        let next = self.status(of: 0).integer("supportedFeatureLevel") ?? 0
        let hasRisen = self.holdsSoon { (0...last).allSatisfy { self.status(of: $0).integer("featureLevel") == next } }
        record.prove("the feature level has risen to \(next) on all nodes", hasRisen && next > level)
        try self.stopInOrder(last, &record)
        self.cluster.change(last) { $0.isUpgraded = false }
        let listing = ["find", self.cluster.member(last).data, "-type", "f", "-printf", "%p %s %T@\n"]
        let files = Set(try CommandResult.of(listing).lines)
        _ = try self.cluster.launch(last)
        let ending = self.cluster.process(last)?.waitForEnd(seconds: Self.returnLimit)
        let saysWhy = self.cluster.logTail(last).contains("newer version")
        record.prove("the old release refuses the data now, and says why", ending != nil && saysWhy)
        record.prove("it has changed no file", try !files.isEmpty && Set(CommandResult.of(listing).lines) == files)
        self.cluster.process(last)?.stop(seconds: 15)
        self.cluster.change(last) { $0.isUpgraded = true }
        try self.bringBack([last], &record)
    }

    private func restart(_ node: Int, isUpgraded: Bool, _ record: inout FaultRecord) throws {
        self.note("upgrade: node \(node + 1) gets the \(isUpgraded ? "new" : "old") release")
        try self.stopInOrder(node, &record)
        self.cluster.change(node) { $0.isUpgraded = isUpgraded }
        try self.bringBack([node], &record)
    }

    /// Transfers leadership to a node, and waits until every node has applied entries that this one wrote.
    private func lead(with node: Int, _ claim: String, _ record: inout FaultRecord) {
        let (address, id) = (self.cluster.addresses[node], Int64(self.cluster.member(node).id))
        let request = HTTPRequest.post(
            "/thalweg/v1/cluster/transfer-leadership",
            JSONValue(members: ["nodeId": .int(id)])
        )
        let leads = self.holdsSoon {
            _ = try? HTTPConnection.send(request, to: address, timeoutSeconds: 15)
            return NodeView.ask(address).role == .leader
        }
        let goal = (NodeView.ask(address).main?.appliedIndex ?? 0) + Self.entriesPerLeader
        let isFollowed = self.holdsSoon {
            (0..<self.nodes).allSatisfy { NodeView.ask(self.cluster.addresses[$0]).main?.appliedIndex ?? 0 >= goal }
        }
        record.prove("with node \(node + 1), \(claim)", leads && isFollowed)
    }

    private static let entriesPerLeader: Int64 = 100

    private func status(of node: Int) -> JSONValue { self.cluster.ask("/thalweg/v1/cluster/status", of: node) }

    private func holdsSoon(_ condition: () -> Bool) -> Bool {
        waitFor(seconds: Self.returnLimit, every: 0.1) { condition() ? true : self.isAborted.value ? false : nil }
            ?? false
    }
}
