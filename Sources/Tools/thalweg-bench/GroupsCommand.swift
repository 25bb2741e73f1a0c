import ArgumentParser

/// What more groups of instances gain and cost.
struct GroupsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "groups",
        abstract: "Three nodes with 1, 2, 4 and 8 groups of instances: throughput and searches.",
        discussion: """
            EXAMPLES
              thalweg-bench groups --json result.json
              thalweg-bench groups --only latency-bound

            'latency-bound' needs root.
            """
    )

    /// The parts of a run.
    enum Part: String, CaseIterable, ExpressibleByArgument {
        /// Links of 10 ms and one batch in flight: each group waits, so more groups should do more.
        case latencyBound = "latency-bound"
        /// Nothing but the processor holds the nodes back: more groups should do no less.
        case unlimited
    }

    private static let delayMilliseconds = 10
    /// Throughput against one group, by the number of groups.
    private static let scalingAims = [(groups: 2, ratio: 1.9), (groups: 4, ratio: 3.6), (groups: 8, ratio: 6.5)]
    private static let searches = 200

    @OptionGroup var options: BenchOptions

    @Option(help: "Measure this part alone; may be given several times.")
    var only: [Part] = []

    @Option(help: "Counted seconds of each turn.")
    var seconds = 10.0

    func validate() throws {
        guard (1...3_600).contains(self.seconds) else { throw ValidationError("Expected 1 to 3,600 seconds") }
    }

    func run() throws {
        let parts = self.only.isEmpty ? Part.allCases : self.only
        try self.options.report { report, folder, launcher in
            let turns = Turns(
                executable: launcher.executable,
                folder: folder,
                model: try Model(path: self.options.model),
                load: self.options.load(seconds: self.seconds, minimum: 2)
            )
            if parts.contains(.latencyBound) { try self.measureLatencyBound(turns, &report) }
            if parts.contains(.unlimited) { try self.measureUnlimited(turns, &report) }
        }
    }

    /// Each turn has a new cluster.
    private struct Turns {
        let executable: String
        let folder: TemporaryFolder
        let model: Model
        let load: InstanceLoad.Settings

        /// - Parameter clients: how many times the usual load has.
        /// - Returns: the load's result, and the median time of a search for the newest 50 instances in microseconds.
        func run(groups: Int, clients: Int = 1, at places: [NodePlace], options: [String] = []) throws
            -> (load: InstanceLoad.Result, search: Double)
        {
            let cluster = try ThalwegCluster(
                self.executable,
                in: self.folder,
                at: places,
                groups: groups,
                options: options
            )
            defer { cluster.stop() }
            let definitionKey = try cluster.deploy(self.model)
            var settings = self.load
            settings.creators *= clients
            settings.workers *= clients
            settings.openLimit *= clients
            let load = try InstanceLoad(
                settings,
                model: self.model,
                endpoints: cluster.endpoints,
                processIDs: cluster.processIDs
            )
            let result = try load.run()
            let client = try SequentialClient(cluster.leaderEndpoint())
            try Verification(client: client).requireCompleted(load.instanceKeys, definitionKey: definitionKey)
            let body = #"{"sort":[{"field":"startDate","order":"DESC"}],"page":{"limit":50}}"#
            let request = client.requests.post("/v2/process-instances/search", body)
            let times = try (0..<(places[0].namespace == nil ? GroupsCommand.searches : 1)).map { _ in
                let start = monotonicNanoseconds()
                _ = try client.json(request)
                return (monotonicNanoseconds() - start).seconds * 1e6
            }
            return (result, times.sorted()[times.count / 2])
        }
    }

    private func measureLatencyBound(_ turns: Turns, _ report: inout Report) throws {
        let id = "groups.latency-bound"
        guard let network = try DelayedNetwork.make(id, delay: Self.delayMilliseconds, in: turns.folder, &report) else {
            return
        }
        func rate(_ groups: Int, _ report: inout Report) throws -> Double {
            let result = try network.hub.within {
                try turns.run(groups: groups, clients: groups, at: network.places, options: ["--open-batches", "1"])
                    .load
            }
            let title = "created and completed, \(Self.delayMilliseconds) ms between nodes, groups: \(groups)"
            report.add(ThroughputMeasurement.measurement("\(id).\(groups)", title, result))
            return result.rate
        }
        let single = try rate(1, &report)
        for (groups, aim) in Self.scalingAims {
            let ratio = try rate(groups, &report) / single
            report.add(
                Self.ratio("\(id).\(groups).ratio", "against one group", ratio, Aim(direction: .atLeast, limit: aim))
            )
        }
    }

    private func measureUnlimited(_ turns: Turns, _ report: inout Report) throws {
        let places = Array(repeating: NodePlace(), count: 3)
        let (one, eight) = (try turns.run(groups: 1, at: places), try turns.run(groups: 8, at: places))
        for (groups, turn) in [(1, one), (8, eight)] {
            let title = "created and completed, groups: \(groups)"
            var measurement = ThroughputMeasurement.measurement("groups.unlimited.\(groups)", title, turn.load)
            measurement.add("search of 50 rows", turn.search, .microseconds)
            report.add(measurement)
        }
        let (rate, search) = (eight.load.rate / one.load.rate, eight.search / one.search)
        report.add(
            Self.ratio("groups.unlimited.ratio", "8 groups against one", rate, Aim(direction: .atLeast, limit: 0.9))
        )
        report.add(
            Self.ratio(
                "groups.search.ratio",
                "a search over 8 groups against one",
                search,
                Aim(direction: .atMost, limit: 2)
            )
        )
    }

    private static func ratio(_ id: String, _ title: String, _ value: Double, _ aim: Aim) -> Measurement {
        var measurement = Measurement(id: id, title: title, value: value, unit: .ratio)
        measurement.aim = aim
        return measurement
    }
}
