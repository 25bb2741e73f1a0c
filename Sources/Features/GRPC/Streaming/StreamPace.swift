/// How many unfinished jobs the worker of a stream may have: as many as it has finished within the last half of their
/// timeout. At that pace, the last of them waits for half of its time.
struct StreamPace {
    /// What a worker may have that has shown no pace: one job for each of these in the timeout, up to `mostOnTrust`.
    private static let timeOnTrust = Duration.seconds(10)
    private static let mostOnTrust = 4

    let timeout: Duration
    private let most: Int
    private let onTrust: Int
    /// Falls with each job that times out, because the worker needs more than half the timeout for so many.
    private var least: Int
    /// When the latest jobs were finished, in order.
    private var finishes: [Duration] = []

    init(timeout: Duration, most: Int) {
        self.timeout = timeout
        self.most = most
        self.onTrust = max(1, min(Int(timeout / Self.timeOnTrust), Self.mostOnTrust, most))
        self.least = self.onTrust
    }

    mutating func limit(at now: Duration) -> Int {
        let start = now - self.timeout / 2
        self.finishes.removeFirst(self.finishes.prefix { $0 < start }.count)
        self.least = max(self.least, min(self.finishes.count, self.onTrust))
        return max(self.least, self.finishes.count)
    }

    mutating func noteFinish(at time: Duration) {
        let earlier = self.finishes.lastIndex { $0 <= time }
        self.finishes.insert(time, at: earlier.map { $0 + 1 } ?? 0)
        if self.finishes.count > self.most { self.finishes.removeFirst() }
    }

    mutating func noteTimeout() { self.least = max(1, self.least - 1) }
}
