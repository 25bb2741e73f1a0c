import JSON
import ProcessKit

/// A paced mix of one-task instances, typical ones and searches, through all nodes. It repeats what is refused or has
/// an unknown outcome, and keeps nothing that grows with time.
///
/// It sends no idempotency keys, which the servers would keep for a day. A repeated creation can therefore leave a
/// second instance, which the workers finish like any other.
final class SoakLoad {
    struct Settings {
        /// Instances a second.
        let rate: Int
        let typicalPercent: Int
        let searchesPerSecond: Int
        let clients: Int
        /// While the cluster is this many instances behind, those that are due are left out.
        let openLimit: Int
    }

    /// Everything since the start. Latencies count from when a request was due, and include its repeats.
    struct Tally {
        var creation = LatencyHistogram()
        var completion = LatencyHistogram()
        /// Searches for active instances read the state, and those for ended ones mostly the history.
        var activeSearch = LatencyHistogram()
        var endedSearch = LatencyHistogram()
        /// Responses with 429 or 503.
        var refusals = 0
        /// Responses with 504, and broken connections.
        var unknownOutcomes = 0
        /// Other responses with a status of 500 or more.
        var serverErrors = 0
        var leftOut = 0
    }

    private enum Work {
        case creation
        case activation(Model)
        /// With the order whose message follows this job, if any.
        case completion(order: Int64?)
        case publication
        case search(isForActive: Bool)
        case check(keys: [Int64])
    }

    private struct Request {
        let work: Work
        let bytes: [UInt8]
        let dueTime: UInt64
    }

    /// Short, since the jobs of a lost response wait for it.
    private static let jobTimeoutMilliseconds = 30_000
    private static let retryPauseSeconds = 0.2
    private static let finishLimitSeconds = 120.0

    private let settings: Settings
    private let model: Model
    private let pool: ClientPool
    private let searches: [[UInt8]]
    private let start: UInt64
    private var queue: [Request] = []
    /// Sent only while `queue` is empty, so that a slow cluster finishes what it has begun.
    private var creations: [Request] = []
    private var repeats: [(time: UInt64, request: Request)] = []
    private var inFlight: [Int: Request] = [:]
    /// Used in turn, which spreads the requests over the nodes.
    private var idleClients: [Int]
    private var dueInstances = 0
    private var dueSearches = 0
    private var openCreations = 0
    private var openSearches = 0
    /// Nil while a check is running.
    private var nextCheck: UInt64? = 0
    private(set) var ledger: InstanceLedger
    private(set) var tally = Tally()

    /// - Parameter model: the process with one task. It and the typical one must be deployed.
    init(_ settings: Settings, model: Model, endpoints: [Endpoint], retentionSeconds: Double) throws {
        self.settings = settings
        self.model = model
        self.pool = try ClientPool(endpoints, count: settings.clients)
        self.searches = NewestInstances.requests(self.pool.requests)
        self.idleClients = Array(0..<settings.clients)
        self.ledger = InstanceLedger(retentionSeconds: retentionSeconds)
        self.start = monotonicNanoseconds()
        for _ in 0..<max(1, settings.clients / 32) {
            for model in [model, TypicalProcess.model] { self.askForJobs(of: model) }
        }
    }

    /// Since the start.
    var seconds: Double { (monotonicNanoseconds() - self.start).seconds }

    /// Runs the load until some seconds after its start.
    func run(until end: Double) throws {
        while self.seconds < end {
            self.addDueInstances()
            self.addDueSearches()
            let wait = Double(self.dueInstances) / Double(self.settings.rate) - self.seconds
            try self.advance(milliseconds: Int32(min(20, max(1, wait * 1_000))))
        }
    }

    /// Creates nothing more, and waits a while for the ledger's instances to end.
    func finish() throws {
        let end = self.seconds + Self.finishLimitSeconds
        while self.openCreations + self.ledger.open.count > 0, self.seconds < end { try self.advance(milliseconds: 20) }
        self.pool.finish()
    }

    // MARK: Requests

    private func add(_ work: Work, _ path: String, _ body: String) {
        let bytes = self.pool.requests.post(path, body)
        self.queue.append(Request(work: work, bytes: bytes, dueTime: monotonicNanoseconds()))
    }

    /// When the request with this number was due; nil if it is not yet.
    private func dueTime(_ number: Int, perSecond: Int) -> UInt64? {
        guard perSecond > 0 else { return nil }
        let time = self.start + .nanoseconds(seconds: Double(number) / Double(perSecond))
        return time <= monotonicNanoseconds() ? time : nil
    }

    private func addDueInstances() {
        // Instances that have ended stay in the ledger until their check.
        let limit = self.settings.openLimit + self.settings.rate * Int(InstanceLedger.delaySeconds + 1)
        while let time = self.dueTime(self.dueInstances, perSecond: self.settings.rate) {
            self.dueInstances += 1
            guard self.openCreations + self.ledger.open.count < limit else {
                self.tally.leftOut += 1
                continue
            }
            let isTypical = self.dueInstances * self.settings.typicalPercent % 100 < self.settings.typicalPercent
            let body =
                isTypical ? TypicalProcess.creationBody(order: Int64(self.dueInstances)) : self.model.creationBody
            self.openCreations += 1
            let bytes = self.pool.requests.post("/v2/process-instances", body)
            self.creations.append(Request(work: .creation, bytes: bytes, dueTime: time))
        }
    }

    private func addDueSearches() {
        // Slow searches must not take all clients.
        while self.openSearches <= self.settings.clients / 8,
            let time = self.dueTime(self.dueSearches, perSecond: self.settings.searchesPerSecond)
        {
            self.dueSearches += 1
            self.openSearches += 1
            let kind = self.dueSearches % self.searches.count
            let work = Work.search(isForActive: NewestInstances.states[kind] == "ACTIVE")
            self.queue.append(Request(work: work, bytes: self.searches[kind], dueTime: time))
        }
    }

    private func askForJobs(of model: Model) {
        let body = model.activationBody(jobs: 100, timeoutMilliseconds: Self.jobTimeoutMilliseconds)
        self.add(.activation(model), "/v2/jobs/activation", body)
    }

    private func addCheck(_ now: UInt64) {
        guard let time = self.nextCheck, time <= now else { return }
        let keys = self.ledger.due(at: now)
        self.nextCheck = keys.isEmpty ? now + .nanoseconds(seconds: 1) : nil
        guard !keys.isEmpty else { return }
        let list = keys.map { "\"\($0)\"" }.joined(separator: ",")
        let body = #"{"filter":{"processInstanceKey":{"$in":[\#(list)]}},"page":{"limit":\#(keys.count)}}"#
        self.add(.check(keys: keys), "/v2/process-instances/search", body)
    }

    private func advance(milliseconds: Int32) throws {
        let now = monotonicNanoseconds()
        self.addCheck(now)
        while let first = self.repeats.first, first.time <= now {
            self.queue.append(self.repeats.removeFirst().request)
        }
        while !self.queue.isEmpty || !self.creations.isEmpty, !self.idleClients.isEmpty {
            let client = self.idleClients.removeFirst()
            let request = self.queue.isEmpty ? self.creations.removeFirst() : self.queue.removeFirst()
            self.inFlight[client] = request
            do { try self.pool.send(request.bytes, on: client) } catch { self.noteBroken(client) }
        }
        try self.pool.poll(milliseconds: milliseconds, self.handle) { client, _ in self.noteBroken(client) }
    }

    // MARK: Responses

    /// Frees a client, and returns the request that it had sent.
    private func release(_ client: Int) -> Request? {
        self.idleClients.append(client)
        return self.inFlight.removeValue(forKey: client)
    }

    private func repeatLater(_ request: Request) {
        self.repeats.append((monotonicNanoseconds() + .nanoseconds(seconds: Self.retryPauseSeconds), request))
    }

    private func noteBroken(_ client: Int) {
        self.tally.unknownOutcomes += 1
        if let request = self.release(client) { self.repeatLater(request) }
    }

    private func handle(_ answer: ClientPool.Answer) throws {
        guard let request = self.release(answer.client) else { return }
        switch (answer.status, request.work) {
        // A job is gone if an earlier attempt has completed it. The ledger would notice any other reason.
        case (200..<300, _), (404, .completion): return try self.accept(answer, to: request)
        case (429, _), (503, _): self.tally.refusals += 1
        case (504, _): self.tally.unknownOutcomes += 1
        case (500..., _):
            self.tally.serverErrors += 1
            if self.tally.serverErrors <= 10 { Progress.line(LoadMonitor.unexpected(answer, "success").description) }
        default: throw LoadMonitor.unexpected(answer, "success")
        }
        self.repeatLater(request)
    }

    private func accept(_ answer: ClientPool.Answer, to request: Request) throws {
        let duration = answer.time - request.dueTime
        switch request.work {
        case .creation:
            guard let key = ByteSearch.instanceKey(in: answer.body) else {
                throw LoadMonitor.unexpected(answer, "created instance")
            }
            self.openCreations -= 1
            self.ledger.add(key, time: request.dueTime)
            self.tally.creation.record(duration)
        case .activation(let model):
            try self.addCompletions(of: model, in: answer.body)
            self.askForJobs(of: model)
        case .completion(let order):
            self.tally.completion.record(duration)
            if let order { self.add(.publication, "/v2/messages/publication", TypicalProcess.message(order: order)) }
        case .publication: break
        case .search(let isForActive):
            self.openSearches -= 1
            if isForActive { self.tally.activeSearch.record(duration) } else { self.tally.endedSearch.record(duration) }
        case .check(let keys):
            try self.settle(keys, answer, since: request.dueTime)
            let isBehind = keys.count == InstanceLedger.batchSize
            self.nextCheck = request.dueTime + .nanoseconds(seconds: isBehind ? 0 : 1)
        }
    }

    private func addCompletions(of model: Model, in body: UnsafeRawBufferPointer) throws {
        guard model.isTypical else {
            return ByteSearch.integers(after: "\"jobKey\":\"", in: body) {
                self.add(.completion(order: nil), "/v2/jobs/\($0)/completion", "{}")
            }
        }
        var tasks: [Int64] = []
        ByteSearch.integers(after: "\"elementId\":\"t", in: body) { tasks.append($0) }
        for (job, task) in zip(try TypicalProcess.jobs(in: body), tasks) {
            let order = task == TypicalProcess.tasksBeforeMessage ? job.order : nil
            self.add(.completion(order: order), "/v2/jobs/\(job.key)/completion", TypicalProcess.jobResult)
        }
    }

    private func settle(_ keys: [Int64], _ answer: ClientPool.Answer, since time: UInt64) throws {
        let page = try JSONParser.parse(Array(answer.body), limits: JSONLimits(bytes: 256 << 20))
        var states: [Int64: String] = [:]
        for item in page["items"].arrayValue ?? [] {
            if let key = Int64(item.text("processInstanceKey")) { states[key] = item.text("state") }
        }
        let lost = self.ledger.settle(keys, states: states, span: time...answer.time)
        if !lost.isEmpty { Progress.line("LOST: \(lost.count) instances, such as \(Array(lost.prefix(5)))") }
    }
}
