import ProcessKit
import Synchronization

/// Sends searches at a fixed rate from a separate thread. Latency is measured from when a search is due, which avoids
/// coordinated omission.
final class PacedSearches: Sendable {
    /// The maximum concurrency.
    private static let clients = 16
    private static let endLimitSeconds = 10.0

    private let port: UInt16
    private let interval: UInt64
    private let start = monotonicNanoseconds()
    private let isOver = Latch()
    private let threads = ThreadGroup()
    private let times = Mutex(LatencyHistogram())
    private let failure = Mutex<String?>(nil)

    /// Begins at once.
    init(port: UInt16, perSecond: Int) {
        self.port = port
        self.interval = 1_000_000_000 / UInt64(perSecond)
        self.threads.start("searches") { [self] in
            do {
                try self.run()
            } catch {
                self.failure.withLock { $0 = "\(error)" }
            }
        }
    }

    /// Stops the searches without waiting for responses in flight.
    func stop() {
        self.isOver.set()
        self.threads.join(seconds: Self.endLimitSeconds)
    }

    /// Stops the searches.
    /// - Returns: how long the searches took, and how many were answered per second.
    /// - Throws: when one of them has failed.
    func finish() throws -> (times: LatencyHistogram, perSecond: Double) {
        let seconds = (monotonicNanoseconds() - self.start).seconds
        self.stop()
        if let failure = self.failure.withLock({ $0 }) { throw BenchError(failure) }
        let times = self.times.withLock { $0 }
        return (times, Double(times.count) / seconds)
    }

    private func run() throws {
        let pool = try ClientPool(port: self.port, count: Self.clients)
        let requests = NewestInstances.requests(pool.requests)
        var idle = Array(0..<Self.clients)
        var dueTimes = [UInt64](repeating: 0, count: Self.clients)
        var next = self.start
        var sent = 0
        while !self.isOver.value {
            let now = monotonicNanoseconds()
            while next <= now, let client = idle.popLast() {
                dueTimes[client] = next
                try pool.send(requests[sent % requests.count], on: client)
                sent += 1
                next += self.interval
            }
            // Without an idle client there is nothing to do before the next response.
            let wait = next > now ? (next - now) / 1_000_000 + 1 : 10
            try pool.poll(milliseconds: Int32(wait)) { answer in
                try NewestInstances.check(answer)
                self.times.withLock { $0.record(answer.time - dueTimes[answer.client]) }
                idle.append(answer.client)
            }
        }
    }
}
