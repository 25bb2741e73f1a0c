/// How fast instances are read, and how much searches slow a concurrent load.
struct ReadsMeasurement {
    private static let clients = 8
    /// During the load.
    private static let searchesPerSecond = 100

    let load: InstanceLoad.Settings
    /// The number of ended instances before reading starts; as many again are waiting.
    let instances: Int
    /// The duration of the read-only measurement; nil skips it.
    let seconds: Double?
    /// Each round runs the load once alone and once with searches.
    let rounds: Int

    /// The results of all rounds.
    private struct Turns {
        var alone: [InstanceLoad.Result] = []
        var searched: [InstanceLoad.Result] = []
        /// Of each turn with searches.
        var searches: [(times: LatencyHistogram, perSecond: Double)] = []
    }

    func run(_ launcher: ServerLauncher, _ model: Model, _ report: inout Report) throws {
        let server = try launcher.start()
        defer { server.stop() }
        let definitionKey = try model.deploy(SequentialClient(port: server.port))
        let first = try InstanceLoad(self.load.limited(to: self.instances), model: model, server: server)
        _ = try first.run()
        var keys = first.instanceKeys
        let waiting = try self.createWaiting(model, server)
        if let seconds = self.seconds { try self.readAlone(keys + waiting, seconds, server, &report) }

        var turns = Turns()
        for round in 1...self.rounds {
            // Alternate the order, since a server may get slower as its data grows.
            for isSearching in round.isMultiple(of: 2) ? [true, false] : [false, true] {
                Progress.line("reads, round \(round) of \(self.rounds), \(isSearching ? "beside searches" : "alone")")
                keys += try self.turn(isSearching, model, server, &turns)
            }
        }
        try Verification(client: SequentialClient(port: server.port))
            .requireCompleted(keys, definitionKey: definitionKey)
        self.add(turns, &report)
    }

    /// - Returns: their keys.
    private func createWaiting(_ model: Model, _ server: ServerProcess) throws -> [Int64] {
        let waitingModel = model.copy(named: "waiting")
        let definitionKey = try waitingModel.deploy(SequentialClient(port: server.port))
        _ = try Creation(count: self.instances, clients: self.load.clients).run(waitingModel, port: server.port)
        return try Verification(client: SequentialClient(port: server.port))
            .keys(definitionKey: definitionKey, state: "ACTIVE")
    }

    private func readAlone(_ keys: [Int64], _ seconds: Double, _ server: ServerProcess, _ report: inout Report) throws {
        let readers = ReadLoad(clients: Self.clients, seconds: seconds)
        let writer = RequestWriter(Endpoint(port: server.port))
        let gets = keys.shuffled().map { writer.get("/v2/process-instances/\($0)") }
        let got = try readers.run(gets, port: server.port) { answer in
            guard answer.status == 200 else { throw LoadMonitor.unexpected(answer, "process instance") }
        }
        var get = Measurement(
            id: "reads.get",
            title: "gets of one instance, \(Self.clients) clients",
            value: got.perSecond,
            unit: .perSecond
        )
        get.add("", got.times)
        report.add(get)
        let found = try readers.run(NewestInstances.requests(writer), port: server.port, check: NewestInstances.check)
        var search = Measurement(
            id: "reads.search",
            title: "searches of \(NewestInstances.pageSize) instances, \(Self.clients) clients",
            value: found.perSecond,
            unit: .perSecond
        )
        search.add("", found.times)
        report.add(search)
    }

    /// Runs the load once.
    /// - Returns: the keys of the instances it has created.
    private func turn(
        _ isSearching: Bool,
        _ model: Model,
        _ server: ServerProcess,
        _ turns: inout Turns
    ) throws -> [Int64] {
        let load = try InstanceLoad(self.load, model: model, server: server)
        guard isSearching else {
            turns.alone.append(try load.run())
            return load.instanceKeys
        }
        let searches = PacedSearches(port: server.port, perSecond: Self.searchesPerSecond)
        defer { searches.stop() }
        turns.searched.append(try load.run())
        turns.searches.append(try searches.finish())
        return load.instanceKeys
    }

    private func add(_ turns: Turns, _ report: inout Report) {
        let costs = zip(turns.searched, turns.alone).map { (1 - $0.rate / $1.rate) * 100 }
        var cost = Measurement(
            id: "reads.cost",
            title: "what \(Self.searchesPerSecond) searches a second cost the load",
            medianOf: costs,
            unit: .percent
        )
        cost.aim = .searchCost
        for (name, results) in [("alone", turns.alone), ("beside searches", turns.searched)] {
            let rates = results.map(\.rate).sorted()
            cost.add("created and completed \(name)", rates[rates.count / 2], .perSecond)
        }
        report.add(cost)
        let searches = turns.searches.sorted { $0.times.p99 < $1.times.p99 }
        let middle = searches[searches.count / 2]
        var search = Measurement(
            id: "reads.search.busy",
            title: "a search beside the full load, p99",
            value: Double(middle.times.p99) / 1e6,
            unit: .milliseconds
        )
        search.aim = .busySearch
        search.add("p50", Double(middle.times.median) / 1e6, .milliseconds)
        search.add("max", Double(middle.times.max) / 1e6, .milliseconds)
        search.add("searches", middle.perSecond, .perSecond)
        report.add(search)
    }
}
