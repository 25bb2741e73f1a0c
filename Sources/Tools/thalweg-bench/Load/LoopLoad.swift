import ProcessKit

/// Runs loops of one length sequentially on a server, with workers and another client that sends occasional commands.
final class LoopLoad {
    struct Result {
        /// Processor time of all threads of the server for one item, in microseconds.
        var cost: Double
        /// Items per second.
        var rate: Double
        /// How long the other client waited.
        var others: LatencyHistogram
    }

    private static let (starter, other) = (0, 1)
    private static let workers = 2..<18
    private static let otherPause = UInt64.nanoseconds(seconds: 0.02)
    /// A loop's deferred work counts too: one save sends it to the history, and the next one removes it.
    private static let quietSeconds = 12.0

    private let kind: LoopKind
    private let length: Int
    private let rounds: Int
    private let server: ServerProcess
    private let pool: ClientPool
    private let start: [UInt8]
    private let activation: [UInt8]
    private let command: [UInt8]
    private var jobs: [[Int64]] = Array(repeating: [], count: LoopLoad.workers.upperBound)
    private var (endedLoops, completedJobs) = (0, 0)
    /// Nil while the other client waits for its response.
    private var otherDue: UInt64? = 0
    private var otherTimes = LatencyHistogram()

    init(_ kind: LoopKind, length: Int, rounds: Int, server: ServerProcess) throws {
        (self.kind, self.length, self.rounds, self.server) = (kind, length, rounds, server)
        self.pool = try ClientPool(port: server.port, count: Self.workers.upperBound)
        let (requests, items) = (self.pool.requests, (0..<length).map { "\($0)" }.joined(separator: ","))
        self.start = requests.post(
            "/v2/process-instances",
            #"{"processDefinitionId":"\#(kind)","variables":{"items":[\#(items)]},"#
                + #""awaitCompletion":true,"fetchVariables":["none"],"requestTimeout":3600000}"#
        )
        self.activation = requests.post(
            "/v2/jobs/activation",
            #"{"type":"work","timeout":60000,"maxJobsToActivate":32,"fetchVariable":["item"],"requestTimeout":5000}"#
        )
        self.command = requests.post("/v2/process-instances", #"{"processDefinitionId":"listen"}"#)
        let client = try SequentialClient(port: server.port)
        _ = try client.json(requests.deployment(fileName: "loops.bpmn", model: Array(EngineModels.file.utf8)))
    }

    func run() throws -> Result {
        let facts = ProcessFacts(processID: self.server.processID)
        let (before, begin) = (facts.processorSeconds, monotonicNanoseconds())
        var watch = LoadMonitor(start: begin)
        try self.pool.send(self.start, on: Self.starter)
        if self.kind.hasJobs { for worker in Self.workers { try self.pool.send(self.activation, on: worker) } }
        while self.endedLoops < self.rounds {
            try self.poll()
            // A loop without jobs shows no progress before its end.
            let progress = self.kind.hasJobs ? self.completedJobs : Int(facts.processorSeconds)
            try watch.check(finishedRequests: progress, "\(self.endedLoops) of \(self.rounds) loops ended")
        }
        let seconds = (monotonicNanoseconds() - begin).seconds
        try self.waitUntilQuiet(facts)
        self.pool.finish()
        let items = Double(self.length * self.rounds)
        guard self.completedJobs == (self.kind.hasJobs ? Int(items) : 0) else {
            throw BenchError("Expected one job for each item, but \(self.completedJobs) were completed")
        }
        let cost = (facts.processorSeconds - before) * 1e6 / items
        return Result(cost: cost, rate: items / seconds, others: self.otherTimes)
    }

    /// Continues until the server has been idle for a while, at most a minute.
    private func waitUntilQuiet(_ facts: ProcessFacts) throws {
        for second in 1...60 {
            let (before, end) = (facts.processorSeconds, monotonicNanoseconds() + .nanoseconds(seconds: 1))
            while monotonicNanoseconds() < end { try self.poll() }
            if Double(second) >= Self.quietSeconds, facts.processorSeconds - before < 0.1 { return }
        }
        throw BenchError("Expected the server to come to rest after its loops, but it is still busy")
    }

    private func poll() throws {
        if let due = self.otherDue, due <= monotonicNanoseconds() {
            self.otherDue = nil
            try self.pool.send(self.command, on: Self.other)
        }
        try self.pool.poll(milliseconds: 5) { answer in
            guard answer.status / 100 == 2 else { throw LoadMonitor.unexpected(answer, "success") }
            switch answer.client {
            case Self.starter:
                self.endedLoops += 1
                if self.endedLoops < self.rounds { try self.pool.send(self.start, on: Self.starter) }
            case Self.other:
                self.otherTimes.record(answer.nanoseconds)
                self.otherDue = answer.time + Self.otherPause
            case let worker:
                if answer.status == 204 { self.completedJobs += 1 }
                ByteSearch.integers(after: "\"jobKey\":\"", in: answer.body) { self.jobs[worker].insert($0, at: 0) }
                let next = self.jobs[worker].popLast().map {
                    self.pool.requests.post("/v2/jobs/\($0)/completion", "{}")
                }
                try self.pool.send(next ?? self.activation, on: worker)
            }
        }
    }
}
