import Glibc
import ProcessKit

/// Silent corruption of values on disk or in memory.
extension FaultInjector {
    /// How long a node may take to detect the damage, and then to replace its state, in seconds.
    private static let noticeLimit = 60.0

    /// Changes one value of the newest variables through a connection that is not the node's.
    private static let script = """
        sqlite, sys = __import__("sqlite3"), __import__("sys")
        database = sqlite.connect(sys.argv[1], timeout=30)
        database.execute("BEGIN IMMEDIATE")
        changed = database.execute(
            "UPDATE variable SET value = '\\"rotten\\"' "
            "WHERE rowid = (SELECT max(rowid) FROM variable WHERE name NOT LIKE 'register%')")
        database.execute("COMMIT")
        print(changed.rowcount)
        """

    /// Corrupts one value of a running node's state. The node must detect it before serving the wrong value, and fetch
    /// another member's state.
    func rotState(_ plan: FaultPlan, _ targets: [Int], _ record: inout FaultRecord) throws {
        let node = targets[0]
        guard let python = SystemText.tool("python3") else {
            throw DrillFailure("This fault needs python3. Install it")
        }
        let database = try self.stateDatabase(of: node)
        let damages = self.metricSum("thalweg_state_damages_total", of: node)
        let repairs = self.metricSum("thalweg_state_repairs_total", of: node)
        self.begin(&record)
        let result = try CommandResult.require([python, "-c", Self.script, database])
        record.prove(
            "values changed from outside in the state of node \(node + 1): \(result.output.filter(\.isNumber))",
            result.output.contains("1")
        )
        let changed = self.stopwatch.seconds
        record.recoveryBase = changed
        let isNoticed = self.waitForMetric("thalweg_state_damages_total", above: damages, of: node)
        record.prove("it noticed after \(Figures.milliseconds(self.stopwatch.seconds - changed))", isNoticed)
        let isRepaired = self.waitForMetric("thalweg_state_repairs_total", above: repairs, of: node)
        record.prove(
            "it had another member's state after \(Figures.milliseconds(self.stopwatch.seconds - changed))",
            isRepaired
        )
        self.last(plan.lasting)
        try self.awaitReturn(targets, &record)
    }

    private func stateDatabase(of node: Int) throws -> String {
        let folder = "\(self.cluster.member(node).data)/state/1"
        let generations = Files.names(in: folder).compactMap { UInt64($0) }
        guard let newest = generations.max() else {
            throw DrillFailure("There is no state in '\(folder)'")
        }
        return "\(folder)/\(newest)/state.db"
    }

    private func waitForMetric(_ name: String, above value: Double, of node: Int) -> Bool {
        let found: Bool? = waitFor(seconds: Self.noticeLimit, every: 0.02) {
            self.metricSum(name, of: node) > value || self.isAborted.value ? true : nil
        }
        return found == true && !self.isAborted.value
    }

    /// The sum of a metric over all groups; 0 when the node does not answer.
    func metricSum(_ name: String, of node: Int) -> Double {
        let request = HTTPRequest.get("/metrics")
        guard let reply = try? HTTPConnection.send(request, to: self.cluster.addresses[node], timeoutSeconds: 1) else {
            return 0
        }
        return MetricMonitor.sum(of: name, in: String(decoding: reply.body, as: UTF8.self))
    }
}
