import JSON

/// Changes the placement during a load, and splits the load into the phases before, during and after the move.
///
/// It never blocks on a response, because it shares the load's thread and would distort its times.
final class WatchedMove {
    enum Phase: Int {
        case warmUp
        case before
        case meanwhile
        case after
        case over
    }

    private static let limitSeconds = 1_800.0
    private static let pollNanoseconds: UInt64 = 100_000_000

    private let endpoint: Endpoint
    private let change: [UInt8]
    private let settings: InstanceLoad.Settings
    private let lingerSeconds: Double
    private let isDone: (Placement) throws -> Bool
    private var pool: ClientPool?
    private var isTaken = false
    /// When to poll the placement next; nil while a request is in flight.
    private var nextQuestion: UInt64?
    private var phaseStart = monotonicNanoseconds()
    private var countAtPhaseStart = 0
    private(set) var phase = Phase.warmUp
    /// From asking for the change until it was seen to be done.
    private(set) var seconds: Double?
    /// The load's rate in each finished phase.
    private(set) var rates: [Phase: Double] = [:]

    /// - Parameters:
    ///   - route: below the path of the placement.
    ///   - settings: say how long the warm-up takes, and the phases before and after.
    ///   - lingerSeconds: for how long after its end the move still counts as going on.
    init(
        _ route: String,
        _ body: String,
        at endpoint: Endpoint,
        settings: InstanceLoad.Settings,
        lingerSeconds: Double = 0,
        isDone: @escaping (Placement) throws -> Bool
    ) {
        self.endpoint = endpoint
        self.change = RequestWriter(endpoint).post("\(Placement.path)/\(route)", body)
        self.settings = settings
        self.lingerSeconds = lingerSeconds
        self.isDone = isDone
    }

    /// Call this continuously while the load runs.
    /// - Parameter count: what the load has finished so far.
    /// - Returns: the phase that has ended with this call, if any.
    func advance(count: Int) throws -> Phase? {
        let now = monotonicNanoseconds()
        let elapsed = (now - self.phaseStart).seconds
        let ended = self.phase
        switch ended {
        case .warmUp: guard elapsed > self.settings.warmUpSeconds else { return nil }
        case .before, .after: guard elapsed > self.settings.seconds else { return nil }
        case .meanwhile:
            if self.seconds == nil { try self.follow(now: now, elapsed: elapsed) }
            guard let seconds = self.seconds, elapsed >= seconds + self.lingerSeconds else { return nil }
        case .over: return nil
        }
        self.rates[ended] = Double(count - self.countAtPhaseStart) / elapsed
        self.phase = Phase(rawValue: ended.rawValue + 1) ?? .over
        self.phaseStart = now
        self.countAtPhaseStart = count
        return ended
    }

    /// Adds the rates of the three phases, and the time of the move.
    func describe(in measurement: inout Measurement) {
        measurement.add("the move took", self.seconds ?? 0, .seconds)
        for phase in [Phase.before, .meanwhile, .after] {
            measurement.add("\(phase)", self.rates[phase] ?? 0, .perSecond)
        }
    }

    private func follow(now: UInt64, elapsed: Double) throws {
        guard elapsed < Self.limitSeconds else {
            throw BenchError("Expected the move to be over within \(Self.limitSeconds) s, but it is not")
        }
        guard let pool = self.pool else {
            Progress.line("  the move begins")
            self.pool = try ClientPool([self.endpoint], count: 1)
            try self.pool?.send(self.change, on: 0)
            return
        }
        if let due = self.nextQuestion {
            guard now >= due else { return }
            self.nextQuestion = nil
            try pool.send(pool.requests.get(Placement.path), on: 0)
        }
        try pool.poll(milliseconds: 0) { answer in
            guard (200..<300).contains(answer.status) else {
                throw LoadMonitor.unexpected(answer, self.isTaken ? "placement" : "change of the placement")
            }
            if self.isTaken {
                let document = try JSONParser.parse(Array(answer.body), limits: JSONLimits(bytes: 256 << 20))
                if try self.isDone(Placement(document)) { self.seconds = elapsed }
            }
            self.isTaken = true
            self.nextQuestion = now + Self.pollNanoseconds
        }
    }
}
