import Glibc

struct IdleGroupsMeasurement {
    /// One busy group and the idle ones.
    private static let groupsUnderLoad = 64
    private static let shareAim = 0.95
    /// Instances that show afterwards that the idle groups still serve.
    private static let instances = 1_000

    /// The mean resource use of a node.
    private struct Footprint {
        var startSeconds: Double
        var residentBytes: Double
        var threads: Double
        var openFiles: Double
        var cores: Double
    }

    let setup: GroupsSetup
    /// How many there are in the measurement without any load; at least 2.
    let idleGroups: Int

    func run(_ report: inout Report) throws {
        let id = "groups.idle.load"
        var rounds = Rounds()
        for _ in 0..<self.setup.turns {
            for groups in [1, Self.groupsUnderLoad] { rounds.add(try self.loadInOne(of: groups, "\(id).\(groups)")) }
        }
        for median in rounds.medians { report.add(median) }
        let (side, aim) = ("\(id).\(Self.groupsUnderLoad)", Aim(direction: .atLeast, limit: Self.shareAim))
        let title = "beside \(Self.groupsUnderLoad - 1) idle groups against none"
        report.add(try rounds.ratio("\(id).ratio", title, of: side, to: "\(id).1", aim: aim))

        let alone = (try self.alone(groups: 1), try self.alone(groups: self.idleGroups))
        self.add("groups.idle.alone", "a server alone", one: alone.0, many: alone.1, &report)
        let three = (try self.onThreeNodes(groups: 1), try self.onThreeNodes(groups: self.idleGroups))
        self.add("groups.idle.cluster", "each of 3 nodes", one: three.0, many: three.1, &report)
    }

    // MARK: With a busy group

    private func loadInOne(of groups: Int, _ id: String) throws -> Measurement {
        let (model, settings) = (self.setup.model, self.setup.load)
        let cluster = try self.setup.cluster(groups: groups)
        defer { cluster.stop() }
        let definitionKey = try cluster.deploy(model)
        let keys = try GroupsSetup.instances(settings.clients, inEachOf: 1...1, among: groups, of: model, on: cluster)
        let load = SteadyLoad(cluster, countingIn: keys.chosen)
        try load.run(seconds: settings.warmUpSeconds)
        let (start, earlier) = (monotonicNanoseconds(), load.keys.count)
        let before = Consumption.current(servers: cluster.processIDs)
        try load.run(seconds: settings.seconds)
        let seconds = (monotonicNanoseconds() - start).seconds
        var measurement = Measurement(
            id: id,
            title: "variables set in one group, idle groups beside it: \(groups - 1)",
            value: Double(load.keys.count - earlier) / seconds,
            unit: .perSecond
        )
        let used = Consumption.current(servers: cluster.processIDs) - before
        measurement.details.append(GroupsSetup.cores(used, seconds: seconds))
        measurement.add("repeated requests", Double(load.repetitions), .count)
        try load.finish()
        let verification = try GroupsSetup.verification(cluster)
        try load.requireCounts(verification)
        try verification.requireActive(keys.all, definitionKey: definitionKey)
        return measurement
    }

    // MARK: Without any load

    private func alone(groups: Int) throws -> Footprint {
        Progress.line("starting a server alone, groups: \(groups)")
        let data = self.setup.launcher.newPath("idle")
        let (server, _) = try StartUp.run(self.setup.launcher, data: data, arguments: ["--groups", "\(groups)"])
        defer { server.stop() }
        let endpoint = Endpoint(port: server.port)
        try Placement.waitForRest(at: endpoint)
        return try self.footprint(of: [server], at: [endpoint], groups: groups)
    }

    private func onThreeNodes(groups: Int) throws -> Footprint {
        let cluster = try self.setup.cluster(groups: groups)
        defer { cluster.stop() }
        return try self.footprint(of: cluster.nodes.compactMap(\.server), at: cluster.endpoints, groups: groups)
    }

    /// - Parameter servers: in the order of their starts; their groups have just settled.
    private func footprint(of servers: [ServerProcess], at endpoints: [Endpoint], groups: Int) throws -> Footprint {
        let startSeconds = (monotonicNanoseconds() - servers[0].startTime).seconds
        let definitionKey = try self.setup.model.deploy(SequentialClient(endpoints[0]))
        let processIDs: [pid_t] = servers.map(\.processID)
        try groups > 1 ? Self.waitUntilIdle(processIDs) : pause(seconds: self.setup.load.warmUpSeconds)
        let before = Consumption.current(servers: processIDs)
        try pause(seconds: self.setup.load.seconds)
        let used = Consumption.current(servers: processIDs) - before
        let facts = processIDs.map { ProcessFacts(processID: $0) }
        let count = Double(facts.count)
        let footprint = Footprint(
            startSeconds: startSeconds,
            residentBytes: Double(facts.compactMap(\.residentBytes).reduce(0, +)) / count,
            threads: Double(facts.map(\.threads).reduce(0, +)) / count,
            openFiles: Double(facts.map(\.openFiles).reduce(0, +)) / count,
            cores: used.serverProcessorSeconds / self.setup.load.seconds / count
        )
        let keys = try Creation(count: Self.instances, clients: self.setup.load.clients)
            .keys(self.setup.model, at: endpoints)
        try Verification(client: SequentialClient(endpoints[0])).requireActive(keys, definitionKey: definitionKey)
        return footprint
    }

    /// Each group saves the deployment a few seconds later, and closes its history after twenty more. Servers that are
    /// still busy after two minutes are measured as they are.
    private static func waitUntilIdle(_ processIDs: [pid_t]) throws {
        var quietSeconds = 0
        for _ in 0..<120 where quietSeconds < 20 {
            let before = Consumption.current(servers: processIDs)
            try pause(seconds: 1)
            let used = Consumption.current(servers: processIDs) - before
            quietSeconds = used.serverProcessorSeconds < 1 ? quietSeconds + 1 : 0
        }
    }

    private func add(_ id: String, _ place: String, one: Footprint, many: Footprint, _ report: inout Report) {
        var start = Measurement(
            id: "\(id).start",
            title: "\(place), \(self.idleGroups) groups: first start until all have a leader",
            value: many.startSeconds,
            unit: .seconds
        )
        start.add("with one group", one.startSeconds, .seconds)
        report.add(start)
        let figures: [(id: String, name: String, unit: Unit, one: Double, many: Double)] = [
            ("memory", "memory", .bytes, one.residentBytes, many.residentBytes),
            ("processor", "processor time a second", .microseconds, one.cores * 1e6, many.cores * 1e6),
            ("threads", "threads", .ratio, one.threads, many.threads),
            ("files", "open files", .ratio, one.openFiles, many.openFiles),
        ]
        for figure in figures {
            var measurement = Measurement(
                id: "\(id).\(figure.id)",
                title: "\(place), for one idle group: \(figure.name)",
                value: (figure.many - figure.one) / Double(self.idleGroups - 1),
                unit: figure.unit
            )
            measurement.add("in all", figure.many, figure.unit)
            measurement.add("with one group", figure.one, figure.unit)
            report.add(measurement)
        }
    }
}
