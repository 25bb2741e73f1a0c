/// The throughput of three nodes for different numbers of batches in flight.
struct BatchesMeasurement {
    /// The server's default setting.
    private static let usual = "default"
    /// With low latency the default should never be slower than one batch at a time; 3 % allows for noise.
    private static let ratioAim = 97.0

    let load: InstanceLoad.Settings
    /// Each round measures every number of batches once.
    let rounds: Int

    /// - Parameter delay: milliseconds between the nodes, each way.
    func run(_ cluster: ThalwegCluster, delay: Int, _ model: Model, _ report: inout Report) throws {
        let definitionKey = try cluster.deploy(model)
        let numbers = ["1", "2", "4", "8", "16"]
        let choices = delay == 0 ? [Self.usual] + numbers : numbers
        var results: [String: [InstanceLoad.Result]] = [:]
        var keys: [Int64] = []
        for round in 1...self.rounds {
            // Every second round runs in reverse order, since a cluster may get slower as its data grows.
            for choice in round.isMultiple(of: 2) ? choices.reversed() : choices {
                try cluster.restart(with: choice == Self.usual ? [] : ["--open-batches", choice])
                let load = try InstanceLoad(
                    self.load,
                    model: model,
                    endpoints: [try cluster.leaderEndpoint()],
                    processIDs: cluster.processIDs
                )
                let result = try load.run()
                keys += load.instanceKeys
                results[choice, default: []].append(result)
                Progress.line(
                    "cluster.batches.\(choice).\(delay), round \(round) of \(self.rounds): "
                        + Unit.perSecond.text(result.rate)
                )
            }
        }
        let verification = Verification(client: try SequentialClient(cluster.leaderEndpoint()))
        try verification.requireCompleted(keys, definitionKey: definitionKey)
        for choice in choices { self.add(results[choice] ?? [], choice, delay, &report) }
        if let usual = results[Self.usual], let single = results["1"] { self.compare(usual, single, &report) }
    }

    private func add(_ results: [InstanceLoad.Result], _ choice: String, _ delay: Int, _ report: inout Report) {
        let sorted = results.sorted { $0.rate < $1.rate }
        var measurement = ThroughputMeasurement.measurement(
            "cluster.batches.\(choice).\(delay)",
            "created and completed, 3 nodes, \(delay) ms between them, open batches: \(choice)",
            sorted[sorted.count / 2]
        )
        measurement.add("slowest round", sorted.first?.rate ?? 0, .perSecond)
        measurement.add("fastest round", sorted.last?.rate ?? 0, .perSecond)
        report.add(measurement)
    }

    private func compare(_ usual: [InstanceLoad.Result], _ single: [InstanceLoad.Result], _ report: inout Report) {
        let ratios = zip(usual, single).map { $0.rate / $1.rate * 100 }
        var ratio = Measurement(
            id: "cluster.batches.default.ratio",
            title: "the default against one open batch, no delay",
            medianOf: ratios,
            unit: .percent
        )
        ratio.aim = Aim(direction: .atLeast, limit: Self.ratioAim)
        report.add(ratio)
    }
}
