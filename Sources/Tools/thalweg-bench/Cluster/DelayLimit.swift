/// The upper bound on the throughput of clients with one open request each over delayed links, for any system that
/// responds only after a quorum has the data (`docs/internals/benchmarks.md`).
struct DelayLimit {
    /// The name of the detail that compares the limit with etcd.
    static let toPuts = "limit to etcd's puts"

    let load: InstanceLoad.Settings
    /// Each way.
    let delayMilliseconds: Int

    /// An instance takes a creation, a completion and its share of an activation, and each of them a round trip.
    var instancesPerSecond: Double {
        let commands = 2 + 1 / Double(self.load.activationSize)
        let roundTripSeconds = 2 * Double(self.delayMilliseconds) / 1e3
        return Double(self.load.clients) / (commands * roundTripSeconds)
    }

    /// The share of the limit that the rounds reached; nil for workers with several jobs at once, to which it does not
    /// apply.
    /// - Parameter results: at least one.
    /// - Parameter puts: of the same rounds; empty without etcd.
    func share(_ id: String, _ results: [InstanceLoad.Result], _ puts: [EtcdCluster.Puts]) -> Measurement? {
        guard self.load.jobsAtOnce == 1 else { return nil }
        let limit = self.instancesPerSecond
        var share = Measurement(
            id: id,
            title: "instances as a share of what the round trips allow",
            medianOf: results.map { $0.rate / limit * 100 },
            unit: .percent
        )
        share.add("limit", limit, .perSecond)
        let rates = puts.map(\.perSecond).sorted()
        if !rates.isEmpty { share.add(Self.toPuts, limit / rates[rates.count / 2], .ratio) }
        return share
    }
}
