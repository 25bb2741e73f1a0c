/// Sends a number of requests as fast as the clients can. All must succeed.
struct RequestSeries {
    let count: Int
    let clients: Int
    /// The effect of one request, like "created instance".
    let outcome: String

    /// - Parameters:
    ///   - request: makes the request with a number, from 0 on.
    ///   - answered: gets that number and the body of the response.
    /// - Returns: how many seconds it took.
    @discardableResult
    func run(
        _ endpoints: [Endpoint],
        request: (Int) -> [UInt8],
        answered: (Int, UnsafeRawBufferPointer) throws -> Void = { _, _ in }
    ) throws -> Double {
        let pool = try ClientPool(endpoints, count: self.clients)
        let start = monotonicNanoseconds()
        var watch = LoadMonitor(start: start)
        var sent = min(self.clients, self.count)
        var numbers = Array(0..<sent)
        var finished = 0
        for client in 0..<sent { try pool.send(request(client), on: client) }
        while finished < self.count {
            try pool.poll(milliseconds: 200) { answer in
                guard (200..<300).contains(answer.status) else { throw LoadMonitor.unexpected(answer, self.outcome) }
                try answered(numbers[answer.client], answer.body)
                finished += 1
                guard sent < self.count else { return }
                numbers[answer.client] = sent
                try pool.send(request(sent), on: answer.client)
                sent += 1
            }
            let progress = "\(self.outcome) \(finished) of \(self.count)"
            try watch.check(finishedRequests: finished, progress)
        }
        return (monotonicNanoseconds() - start).seconds
    }
}
