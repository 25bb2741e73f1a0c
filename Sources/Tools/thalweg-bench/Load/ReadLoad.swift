import ProcessKit

/// Clients that read as fast as the server responds.
struct ReadLoad {
    let clients: Int
    let seconds: Double

    /// Runs an uncounted warm-up of a tenth of the time first.
    /// - Parameters:
    ///   - requests: sent in rotation.
    ///   - check: throws unless a response is correct.
    /// - Returns: the latencies, and the responses per second.
    func run(
        _ requests: [[UInt8]],
        port: UInt16,
        check: (ClientPool.Answer) throws -> Void
    ) throws -> (times: LatencyHistogram, perSecond: Double) {
        let pool = try ClientPool(port: port, count: self.clients)
        let start = monotonicNanoseconds()
        let countingStart = start + .nanoseconds(seconds: self.seconds / 10)
        let end = countingStart + .nanoseconds(seconds: self.seconds)
        var times = LatencyHistogram()
        var watch = LoadMonitor(start: start)
        var sent = 0
        for client in 0..<self.clients {
            try pool.send(requests[sent % requests.count], on: client)
            sent += 1
        }
        var now = start
        while now < end {
            try pool.poll(milliseconds: 5) { answer in
                try check(answer)
                if answer.time >= countingStart { times.record(answer.nanoseconds) }
                try pool.send(requests[sent % requests.count], on: answer.client)
                sent += 1
            }
            let progress = "\(sent) requests sent"
            try watch.check(finishedRequests: sent, progress)
            now = monotonicNanoseconds()
        }
        return (times, Double(times.count) / (now - countingStart).seconds)
    }
}

/// The search that a list on a screen makes: the newest instances in one state.
enum NewestInstances {
    static let pageSize = 50
    static let states = ["ACTIVE", "COMPLETED"]

    /// One search for each state.
    static func requests(_ writer: RequestWriter) -> [[UInt8]] {
        Self.states.map { state in
            writer.post(
                "/v2/process-instances/search",
                "{\"filter\":{\"state\":\"\(state)\"},\"sort\":[{\"field\":\"processInstanceKey\",\"order\":\"DESC\"}],"
                    + "\"page\":{\"limit\":\(Self.pageSize)}}"
            )
        }
    }

    /// - Throws: unless the response is a full page.
    static func check(_ answer: ClientPool.Answer) throws {
        var rows = 0
        ByteSearch.integers(after: "\"processInstanceKey\":\"", in: answer.body) { _ in rows += 1 }
        guard answer.status == 200, rows == Self.pageSize else {
            throw LoadMonitor.unexpected(answer, "page of \(Self.pageSize) instances")
        }
    }
}
