/// Throughput with many concurrent clients, on an otherwise empty server and with many waiting instances.
struct CrowdedThroughput {
    /// The ids of its numbers in a report.
    struct Names {
        let alone: String
        let creation: String
        let beside: String
        let ratio: String
    }

    let names: Names
    let load: InstanceLoad.Settings
    /// The number of waiting instances; 0 skips all but the first measurement.
    let waiting: Int
    /// The target rate on the empty server; nil for none.
    var rateAim: Double?
    /// The target for the rate with waiting instances, as a percentage of that.
    let ratioAim: Aim
    /// Starts an empty server to alternate with the crowded one, because the machine's speed may change while a server
    /// is filled. Without it, the crowded server is compared with its own earlier rate.
    var startEmpty: (() throws -> ServerProcess)?

    private static let rounds = 3

    /// Measures on a server that has nothing to do yet.
    func run(_ model: Model, _ server: ServerProcess, _ report: inout Report) throws {
        let definitionKey = try model.deploy(SequentialClient(server.endpoint))
        let first = try self.measure(model, server)
        try Verification(client: SequentialClient(server.endpoint))
            .requireCompleted(first.keys, definitionKey: definitionKey)
        var alone = ThroughputMeasurement.measurement(
            self.names.alone,
            "created and completed, \(self.load.clients) clients"
                + (server.endpoint.isEncrypted ? ", TLS and tokens" : ""),
            first.result
        )
        alone.aim = self.rateAim.map { Aim(direction: .atLeast, limit: $0) }
        report.add(alone)
        if self.waiting > 0 {
            try self.runBesideWaiting(first, definitionKey, model, server, &report)
        }
    }

    private func measure(_ model: Model, _ server: ServerProcess) throws -> (result: InstanceLoad.Result, keys: [Int64])
    {
        let load = try InstanceLoad(self.load, model: model, server: server)
        let result = try load.run()
        return (result, load.instanceKeys)
    }

    /// - Returns: the median turn on `server`, the keys of all its turns, and each round's percentage of the rate.
    private func compare(_ model: Model, _ server: ServerProcess, rateBefore: Double) throws -> (
        result: InstanceLoad.Result, keys: [Int64], shares: [Double]
    ) {
        let rounds = self.startEmpty == nil ? 1 : Self.rounds
        var results: [InstanceLoad.Result] = []
        var keys: [Int64] = []
        var shares: [Double] = []
        for _ in 0..<rounds {
            var emptyRate = rateBefore
            if let empty = try self.startEmpty?() {
                defer { empty.stop() }
                _ = try model.deploy(SequentialClient(empty.endpoint))
                emptyRate = try self.measure(model, empty).result.rate
            }
            let crowded = try self.measure(model, server)
            results.append(crowded.result)
            keys += crowded.keys
            shares.append(emptyRate > 0 ? crowded.result.rate / emptyRate * 100 : 0)
        }
        return (results.sorted { $0.rate < $1.rate }[rounds / 2], keys, shares)
    }

    private func runBesideWaiting(
        _ first: (result: InstanceLoad.Result, keys: [Int64]),
        _ definitionKey: String,
        _ model: Model,
        _ server: ServerProcess,
        _ report: inout Report
    ) throws {
        let waitingModel = model.copy(named: "waiting")
        let waitingKey = try waitingModel.deploy(SequentialClient(server.endpoint))
        let creationRate = try Creation(count: self.waiting, clients: self.load.clients)
            .run([server.endpoint], body: waitingModel.creationBody)
        report.add(
            Measurement(
                id: self.names.creation,
                title: "created alone, \(self.load.clients) clients",
                value: creationRate,
                unit: .perSecond
            )
        )
        let second = try self.compare(model, server, rateBefore: first.result.rate)
        // The checks read everything, which takes memory, too.
        let peak = ProcessFacts(processID: server.processID).peakResidentBytes
        let verification = Verification(client: try SequentialClient(server.endpoint))
        try verification.requireCompleted(first.keys + second.keys, definitionKey: definitionKey)
        let waitingCount = try verification.keys(definitionKey: waitingKey, state: "ACTIVE").count
        guard waitingCount == self.waiting else {
            throw BenchError("Expected \(self.waiting) waiting instances, but found \(waitingCount)")
        }
        let crowd = Unit.count.text(Double(self.waiting))
        var beside = ThroughputMeasurement.measurement(
            self.names.beside,
            "the same beside \(crowd) waiting",
            second.result
        )
        if let peak { beside.add("memory at its peak until then", Double(peak) / 1e6, .megabytes) }
        report.add(beside)
        var ratio = Measurement(
            id: self.names.ratio,
            title: "rate beside waiting instances",
            medianOf: second.shares,
            unit: .percent
        )
        ratio.aim = self.ratioAim
        report.add(ratio)
    }
}
