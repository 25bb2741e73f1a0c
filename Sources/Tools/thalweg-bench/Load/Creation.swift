import ProcessKit

/// Creates a number of instances as fast as the clients can.
struct Creation {
    let count: Int
    let clients: Int

    /// - Returns: instances created per second.
    func run(_ model: Model, port: UInt16) throws -> Double {
        try self.run([Endpoint(port: port)], body: model.creationBody)
    }

    /// The same with another body, by clients spread over several nodes.
    func run(_ endpoints: [Endpoint], body: String) throws -> Double {
        let request = RequestWriter(endpoints[0]).post("/v2/process-instances", body)
        return Double(self.count) / max(try self.series.run(endpoints, request: { _ in request }), 1e-9)
    }

    /// - Returns: the keys of the instances.
    func keys(_ model: Model, at endpoints: [Endpoint]) throws -> [Int64] {
        let request = RequestWriter(endpoints[0]).post("/v2/process-instances", model.creationBody)
        var keys: [Int64] = []
        try self.series.run(
            endpoints,
            request: { _ in request },
            answered: { _, body in
                if let key = ByteSearch.instanceKey(in: body) { keys.append(key) }
            }
        )
        return keys
    }

    private var series: RequestSeries {
        RequestSeries(count: self.count, clients: self.clients, outcome: "created instance")
    }
}

/// Reports a load's progress each second, and fails if it stalls.
struct LoadMonitor {
    private static let silenceLimitSeconds = 30.0

    private let start: UInt64
    private var nextLine: UInt64
    private var finishedRequests = 0
    private var lastProgress: UInt64

    init(start: UInt64) {
        self.start = start
        self.nextLine = start + .nanoseconds(seconds: 1)
        self.lastProgress = start
    }

    /// - Throws: when the number of finished requests has not grown for 30 s.
    mutating func check(finishedRequests: Int, _ text: @autoclosure () -> String) throws {
        let now = monotonicNanoseconds()
        if finishedRequests > self.finishedRequests {
            self.finishedRequests = finishedRequests
            self.lastProgress = now
        }
        guard (now - self.lastProgress).seconds < Self.silenceLimitSeconds else {
            throw BenchError("Expected answers, but none came for \(Self.silenceLimitSeconds) s: \(text())")
        }
        guard now >= self.nextLine else { return }
        self.nextLine = now + .nanoseconds(seconds: 1)
        Progress.line("  \(Unit.seconds.text((now - self.start).seconds)): \(text())")
    }

    static func unexpected(_ answer: ClientPool.Answer, _ expected: String) -> BenchError {
        let text = String(decoding: answer.body.prefix(500), as: UTF8.self)
        return BenchError("Expected a \(expected), but got status \(answer.status): \(text)")
    }
}
