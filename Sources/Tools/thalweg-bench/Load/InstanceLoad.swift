import Glibc
import ProcessKit

/// Creates instances with some clients and completes their jobs with the others, until a time or count is reached; the
/// workers then finish the open instances.
///
/// Creation never runs far ahead: at `openLimit` unfinished instances, a creating client waits for a completion.
final class InstanceLoad {
    struct Settings {
        var creators: Int
        var workers: Int
        /// Jobs that a worker processes concurrently, each on its own connection.
        var jobsAtOnce = 1
        var openLimit: Int
        /// Jobs a worker takes at once.
        var activationSize = 32
        /// Load before anything is counted.
        var warmUpSeconds: Double
        /// The warm-up also lasts until this many instances have ended.
        var warmUpInstances = 0
        /// Counted load; ends earlier at `instanceLimit`.
        var seconds: Double
        var instanceLimit = Int.max
        /// The mean creation rate; nil for as fast as possible.
        var instancesPerSecond: Int?
        /// The servers' disk, for counting the bytes written to it.
        var disk: DiskFacts?

        var clients: Int { self.creators + self.workers }
        fileprivate var connections: Int { self.creators + self.workers * self.jobsAtOnce }

        /// The same load limited to a number of instances, without a warm-up.
        func limited(to instances: Int) -> Settings {
            var settings = self
            settings.warmUpSeconds = 0
            settings.seconds = 24 * 3600
            settings.instanceLimit = instances
            return settings
        }
    }

    /// What happened between the end of the warm-up and the end of the load.
    struct Result {
        var seconds = 0.0
        var created = 0
        var completed = 0
        /// Responses with status 503, which the client retried.
        var refusals = 0
        var creation = LatencyHistogram()
        var completion = LatencyHistogram()
        var consumption: Consumption?
        /// Only for the typical process: completed tasks, and the time from an instance's creation to its end.
        var tasks = 0
        var duration = LatencyHistogram()

        /// The work done, in instances. Typical ones run for a long time, so they count by their tasks.
        var instances: Double {
            self.tasks > 0 ? Double(self.tasks) / Double(TypicalProcess.tasks) : Double(self.completed)
        }

        /// Instances created and completed per second: the slower of the two.
        var rate: Double {
            guard self.seconds > 0 else { return 0 }
            return (self.tasks > 0 ? self.instances : Double(min(self.created, self.completed))) / self.seconds
        }

        /// The servers' processor time for each completed instance.
        var processorMicroseconds: Double? {
            guard let used = self.consumption, self.instances > 0 else { return nil }
            return used.serverProcessorSeconds * 1e6 / self.instances
        }

        /// The bytes written to disk per completed instance.
        var diskBytes: Double? {
            guard let bytes = self.consumption?.diskBytes, self.instances > 0 else { return nil }
            return Double(bytes) / self.instances
        }
    }

    private enum Work {
        case creation
        case activation
        case completion(job: Int64)
        case publication
    }

    private static let retryPauseNanoseconds: UInt64 = 5_000_000
    private static let workerTimeoutMilliseconds = 600_000

    private let settings: Settings
    private let processIDs: [pid_t]
    private let pool: ClientPool
    private let creationRequest: [UInt8]
    private let activationRequest: [UInt8]
    /// Nil unless the process is the typical one.
    private let orders: OpenOrders?
    /// The current work of each connection, and its last request for retries.
    private var works: [Work]
    private var requests: [[UInt8]]
    /// Each worker's remaining jobs, whether it is activating more, and its idle connections.
    private var jobs: [[Int64]]
    private var isAsking: [Bool]
    private var idleHands: [[Int]]
    private var idleCreators: [Int] = []
    private var refused: [(time: UInt64, client: Int)] = []

    private var startTime: UInt64 = 0
    private var isCreating = true
    private var isCounting = false
    private var createdCount = 0
    private var openCreations = 0
    private var taskCount = 0
    private var result = Result()
    /// Instances that reached their end, warm-up included.
    private(set) var completedCount = 0
    /// The keys of all instances created, warm-up included.
    private(set) var instanceKeys: [Int64] = []

    convenience init(_ settings: Settings, model: Model, server: ServerProcess) throws {
        try self.init(settings, model: model, endpoints: [server.endpoint], processIDs: [server.processID])
    }

    /// - Parameters:
    ///   - endpoints: the nodes of one cluster; creators and workers are spread over them in turn.
    ///   - processIDs: whose consumption is counted.
    init(_ settings: Settings, model: Model, endpoints: [Endpoint], processIDs: [pid_t]) throws {
        let count = settings.connections
        self.settings = settings
        self.processIDs = processIDs
        self.pool = try ClientPool(endpoints, count: count)
        self.orders = model.isTypical ? OpenOrders(model, self.pool.requests) : nil
        self.creationRequest = self.pool.requests.post("/v2/process-instances", model.creationBody)
        self.activationRequest = self.pool.requests.post(
            "/v2/jobs/activation",
            model.activationBody(jobs: settings.activationSize, timeoutMilliseconds: Self.workerTimeoutMilliseconds)
        )
        self.works = (0..<count).map { $0 < settings.creators ? .creation : .activation }
        self.requests = (0..<count).map { _ in [] }
        self.jobs = Array(repeating: [], count: settings.workers)
        self.isAsking = Array(repeating: false, count: settings.workers)
        self.idleHands = Array(repeating: [], count: settings.workers)
    }

    /// Runs the load.
    /// - Parameter isOver: ends the load before its time.
    func run(until isOver: () throws -> Bool = { false }) throws -> Result {
        let start = monotonicNanoseconds()
        self.startTime = start
        let countingStart = start + .nanoseconds(seconds: self.settings.warmUpSeconds)
        var end = UInt64.max
        var watch = LoadMonitor(start: start)
        var consumption: Consumption?
        var actualStart = start
        for client in self.works.indices { try self.next(client) }
        while self.isCreating || self.openCreations > 0 || self.completedCount < self.createdCount {
            try self.pool.poll(milliseconds: 5) { answer in try self.handle(answer) }
            let now = monotonicNanoseconds()
            try self.retryRefused(now)
            try self.resumeCreators()
            let isWarm = now >= countingStart && self.completedCount >= self.settings.warmUpInstances
            if self.isCreating, !self.isCounting, isWarm {
                self.isCounting = true
                actualStart = now
                end = now + .nanoseconds(seconds: self.settings.seconds)
                consumption = self.consumptionSoFar
            }
            if self.isCreating, try now >= end || self.createdCount >= self.settings.instanceLimit || isOver() {
                self.isCreating = false
                self.isCounting = false
                self.result.seconds = (now - actualStart).seconds
                self.result.consumption = consumption.map { self.consumptionSoFar - $0 }
            }
            let finished = self.createdCount + self.taskCount
            let text = "\(self.createdCount) created, \(self.completedCount) completed"
            try watch.check(finishedRequests: finished, text)
        }
        // Otherwise the last activations might take jobs of the next load and hold them until their timeout.
        self.pool.finish()
        return self.result
    }

    private var consumptionSoFar: Consumption {
        Consumption.current(servers: self.processIDs, disk: self.settings.disk)
    }

    // MARK: Clients

    /// Whether there is room for one more instance, and time for it in a steady load.
    private var mayCreate: Bool {
        guard self.createdCount - self.completedCount < self.settings.openLimit else { return false }
        guard let perSecond = self.settings.instancesPerSecond else { return true }
        let due = (monotonicNanoseconds() - self.startTime).seconds * Double(perSecond)
        return Double(self.createdCount + self.openCreations) < due
    }

    /// When the next instance is due. A steady load measures from then, even if no client was free.
    private var dueTime: UInt64 {
        guard let perSecond = self.settings.instancesPerSecond else { return monotonicNanoseconds() }
        let number = self.createdCount + self.openCreations
        return self.startTime + UInt64.nanoseconds(seconds: Double(number) / Double(perSecond))
    }

    /// Resumes clients that a steady load has held back. In other loads a completion does that.
    private func resumeCreators() throws {
        guard self.settings.instancesPerSecond != nil else { return }
        // In turn, which spreads the creations over the nodes.
        while self.mayCreate, !self.idleCreators.isEmpty { try self.next(self.idleCreators.removeFirst()) }
    }

    /// Sends what a client does next.
    private func next(_ client: Int) throws {
        switch self.works[client] {
        case .creation:
            guard self.isCreating, self.createdCount + self.openCreations < self.settings.instanceLimit else {
                return
            }
            guard self.mayCreate else {
                self.idleCreators.append(client)
                return
            }
            let request = self.orders?.open(startTime: self.dueTime) ?? self.creationRequest
            self.openCreations += 1
            try self.send(request, client)
        case .activation, .completion, .publication:
            let worker = self.worker(client)
            guard let job = self.jobs[worker].popLast() else {
                guard !self.isAsking[worker] else { return self.idleHands[worker].append(client) }
                self.isAsking[worker] = true
                self.works[client] = .activation
                return try self.send(self.activationRequest, client)
            }
            self.works[client] = .completion(job: job)
            let body = self.orders == nil ? "{}" : TypicalProcess.jobResult
            try self.send(self.pool.requests.post("/v2/jobs/\(job)/completion", body), client)
        }
    }

    /// The worker that owns a connection.
    private func worker(_ client: Int) -> Int { (client - self.settings.creators) / self.settings.jobsAtOnce }

    private func send(_ request: [UInt8], _ client: Int) throws {
        self.requests[client] = request
        try self.pool.send(request, on: client)
    }

    private func handle(_ answer: ClientPool.Answer) throws {
        let client = answer.client
        if answer.status == 503 {
            self.result.refusals += 1
            self.refused.append((answer.time + Self.retryPauseNanoseconds, client))
            return
        }
        switch self.works[client] {
        case .creation:
            guard answer.status == 200 else { throw LoadMonitor.unexpected(answer, "created instance") }
            self.createdCount += 1
            self.openCreations -= 1
            ByteSearch.integers(after: "\"processInstanceKey\":\"", in: answer.body) { self.instanceKeys.append($0) }
            if self.isCounting {
                self.result.created += 1
                self.result.creation.record(answer.nanoseconds)
            }
        case .activation:
            guard answer.status == 200 else { throw LoadMonitor.unexpected(answer, "list of jobs") }
            let worker = self.worker(client)
            self.isAsking[worker] = false
            if let orders = self.orders {
                self.jobs[worker].append(contentsOf: try orders.jobs(in: answer.body))
            } else {
                ByteSearch.integers(after: "\"jobKey\":\"", in: answer.body) { self.jobs[worker].append($0) }
            }
            while self.jobs[worker].count > 1, let hand = self.idleHands[worker].popLast() { try self.next(hand) }
        case .completion(let job):
            guard answer.status == 204 else { throw LoadMonitor.unexpected(answer, "completed job") }
            self.taskCount += 1
            if self.isCounting {
                if self.orders != nil { self.result.tasks += 1 }
                self.result.completion.record(answer.nanoseconds)
            }
            switch try self.orders?.complete(job: job) {
            case .some(.task): break
            case .some(.message(let request)):
                self.works[client] = .publication
                return try self.send(request, client)
            case .some(.end(let startTime)):
                if self.isCounting { self.result.duration.record(answer.time - startTime) }
                try self.countEnd()
            case .none: try self.countEnd()
            }
        case .publication:
            guard answer.status == 200 else { throw LoadMonitor.unexpected(answer, "published message") }
        }
        try self.next(client)
    }

    private func countEnd() throws {
        self.completedCount += 1
        if self.isCounting { self.result.completed += 1 }
        if let creator = self.idleCreators.popLast() { try self.next(creator) }
    }

    private func retryRefused(_ now: UInt64) throws {
        guard let first = self.refused.first, first.time <= now else { return }
        let due = self.refused.filter { $0.time <= now }
        self.refused.removeAll { $0.time <= now }
        for entry in due { try self.send(self.requests[entry.client], entry.client) }
    }
}
