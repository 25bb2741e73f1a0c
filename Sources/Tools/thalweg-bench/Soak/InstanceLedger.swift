/// Follows each acknowledged instance until a search has found it completed, and then forgets it. Checking during the
/// load keeps memory bounded, and sees every instance before the retention deletes it.
struct InstanceLedger {
    /// Most instances have ended by then, so one search is enough for them.
    static let delaySeconds = 3.0
    static let batchSize = 5_000

    /// For how long the servers keep an instance that has ended.
    let retentionSeconds: Double
    /// For each key, a time before which the instance had not ended.
    private(set) var open: [Int64: UInt64] = [:]
    private(set) var acknowledged = 0
    private(set) var completed = 0
    /// Instances that were not found, but so late that the retention may have deleted them.
    private(set) var expired = 0

    init(retentionSeconds: Double) { self.retentionSeconds = retentionSeconds }

    /// - Parameter time: before its creation was sent.
    mutating func add(_ key: Int64, time: UInt64) {
        self.acknowledged += 1
        self.open[key] = time
    }

    /// The keys to search for next.
    func due(at now: UInt64) -> [Int64] {
        let due = self.open.filter { $0.value + .nanoseconds(seconds: Self.delaySeconds) <= now }
        return Array(due.keys.sorted().prefix(Self.batchSize))
    }

    /// Notes what a search for some keys has found.
    /// - Parameter span: from before the search was sent until its response.
    /// - Returns: the keys of the instances that are lost, or have ended in another way.
    mutating func settle(_ keys: [Int64], states: [Int64: String], span: ClosedRange<UInt64>) -> [Int64] {
        var lost: [Int64] = []
        for key in keys {
            guard let time = self.open.removeValue(forKey: key) else { continue }
            switch states[key] {
            case "ACTIVE"?: self.open[key] = span.lowerBound
            case "COMPLETED"?: self.completed += 1
            case nil where (span.upperBound - time).seconds > self.retentionSeconds: self.expired += 1
            default: lost.append(key)
            }
        }
        return lost
    }
}
