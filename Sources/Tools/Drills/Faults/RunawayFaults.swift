import Glibc
import JSON
import ProcessKit

extension FaultInjector {
    /// Longest time until a server that is started beside a run-away listens, and until a cancelled one is gone; longer
    /// where other commands may take seconds, too.
    private static let startPatience = 10.0
    private static let cancelPatience = 5.0
    /// What a run-away may make a data folder grow by in a minute.
    private static let growthLimit = 10 << 20
    /// Files grow in steps, and the log and write-ahead files first grow to their working size. Growth is measured
    /// after that, for long enough to see several steps. Each phase is a share of the fault's duration, with a limit in
    /// seconds.
    private static let warmUp = (share: 0.3, seconds: 20.0)
    private static let baseline = (share: 0.4, seconds: 30.0)

    /// Two instances that never wait and never end: one loops, the other doubles each time. Other work must be
    /// unaffected. They must be stopped by an incident or end when cancelled, and must not delay the next server start.
    func runAway(_ plan: FaultPlan, _ targets: [Int], _ record: inout FaultRecord) throws {
        guard let node = targets.first else { throw DrillFailure("No node is available for the runaway instance") }
        var client = self.patientClient()
        for (name, xml) in LoadModels.runaways {
            _ = client.settle(.deployment("\(name).bpmn", xml)) { self.isAborted.value }
        }
        let folder = self.cluster.member(node).data
        self.last(min(Self.warmUp.seconds, plan.lasting * Self.warmUp.share))
        let quiet = self.growth(of: folder, seconds: min(Self.baseline.seconds, plan.lasting * Self.baseline.share))
        self.begin(&record)
        var instances: [String] = []
        for (name, _) in LoadModels.runaways { instances.append(try self.startRunaway(name, &client, record.began)) }
        let before = Files.allocatedBytes(in: folder)
        let began = self.stopwatch.seconds
        let latencies = self.probe(seconds: plan.lasting, runAway: instances.count)
        let seconds = self.stopwatch.seconds - began
        let beside = Double(Files.allocatedBytes(in: folder) - before)
        // One step of a file within a few seconds says nothing of a minute.
        let grown = (beside - quiet * seconds) / max(1, seconds / 60)
        let figures = Distribution(latencies)
        let worst = figures.quantile(0.99) ?? .infinity
        record.prove(
            "other commands beside it: \(latencies.count), p99 \(Figures.milliseconds(worst))",
            latencies.count > 10 && worst <= plan.limit
        )
        record.prove(
            "the data folder of node \(node + 1) grew by \(Int(beside / seconds * 60) >> 10) KiB a minute beside it, "
                + "\(Int(quiet * 60) >> 10) KiB a minute before",
            grown < Double(Self.growthLimit)
        )
        // The next server start must cope with an active runaway.
        let fresh = try self.startRunaway(LoadModels.runaways[0].name, &client, self.stopwatch.seconds)
        instances.append(fresh)
        try self.restartBeside(node, max(Self.startPatience, 10 * plan.limit), &record)
        let patience = max(Self.cancelPatience, 2 * plan.limit)
        for instance in instances { self.cancel(instance, patience, &record) }
        record.ended = self.stopwatch.seconds
        try self.awaitReturn([node], &record)
    }

    func patientClient() -> RetryingClient {
        RetryingClient(addresses: self.cluster.addresses, node: 0, stopwatch: self.stopwatch, ledger: Ledger())
    }

    private func startRunaway(_ name: String, _ client: inout RetryingClient, _ time: Double) throws -> String {
        let creation = HTTPRequest.post(
            "/v2/process-instances",
            JSONValue(members: [
                "processDefinitionId": .string(name), "variables": JSONValue(members: ["n": .int(0)]),
            ]),
            idempotencyKey: "drill-\(name)-\(Int(time * 1_000))"
        )
        guard case .answered(let reply, _) = client.settle(creation, isOver: { self.isAborted.value }), reply.isSuccess
        else { throw DrillFailure("The runaway instance '\(name)' did not start") }
        return reply.json.text("processInstanceKey")
    }

    /// Sends commands one after the other and returns how long each took, in seconds.
    private func probe(seconds: Double, runAway: Int) -> [Double] {
        var client = self.patientClient()
        var latencies: [Double] = []
        let end = self.stopwatch.seconds + seconds
        let message = JSONValue(members: ["name": .string("drill-nobody"), "correlationKey": .string("-")])
        while self.stopwatch.seconds < end, !self.isAborted.value {
            let request = HTTPRequest.post("/v2/messages/publication", message, idempotencyKey: nil)
            let sent = self.stopwatch.seconds
            if case .answered = client.settle(request, isOver: { self.isAborted.value }) {
                latencies.append(self.stopwatch.seconds - sent)
            }
            MonotonicClock.sleep(seconds: 0.02)
        }
        return latencies
    }

    private func growth(of folder: String, seconds: Double) -> Double {
        let before = Files.allocatedBytes(in: folder)
        self.last(seconds)
        return Double(Files.allocatedBytes(in: folder) - before) / seconds
    }

    private func restartBeside(_ node: Int, _ patience: Double, _ record: inout FaultRecord) throws {
        let process = try self.running(node)
        self.cluster.markUnwanted(node)
        _ = Glibc.kill(process.identifier, SIGKILL)
        _ = process.waitForEnd(seconds: 10)
        let began = self.stopwatch.seconds
        try self.cluster.start(node)
        let took = self.stopwatch.seconds - began
        record.prove("after a kill node \(node + 1) listens in \(Figures.milliseconds(took))", took < patience)
        let trouble = self.cluster.notReady([node], seconds: patience)
        record.prove("and takes commands: \(trouble ?? "yes")", trouble == nil)
    }

    private func cancel(_ instance: String, _ patience: Double, _ record: inout FaultRecord) {
        var client = self.patientClient()
        let request = HTTPRequest.post(
            "/v2/process-instances/\(instance)/cancellation",
            JSONValue(members: [:]),
            idempotencyKey: "drill-cancel-\(instance)"
        )
        let began = self.stopwatch.seconds
        var status = 0
        if case .answered(let reply, _) = client.settle(request, isOver: { self.isAborted.value }) {
            status = reply.status
        }
        let isGone: Bool? = waitFor(seconds: patience, every: 0.05) {
            let question = HTTPRequest.get("/v2/process-instances/\(instance)")
            guard case .answered(let reply, _) = client.settle(question, isOver: { true }) else { return nil }
            return reply.json.text("state") == "TERMINATED" ? true : nil
        }
        let took = Figures.milliseconds(self.stopwatch.seconds - began)
        record.prove(
            "run-away \(instance) is cancelled: \(status), gone after \(took)",
            status == 204 && isGone == true
        )
    }
}
