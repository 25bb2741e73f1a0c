import ProcessKit

/// How throughput scales with more groups or more nodes.
struct ScalingMeasurement {
    /// Throughput against one group, by the number of groups.
    private static let latencyBoundAims = [(groups: 2, ratio: 1.9), (groups: 4, ratio: 3.6), (groups: 8, ratio: 6.5)]
    /// Divides evenly among both three and six nodes.
    private static let nodeBoundGroups = 6
    /// The multiple of the usual clients that keeps six nodes busy.
    private static let nodeBoundClients = 3

    let setup: GroupsSetup

    private func load(timesClients factor: Int) -> InstanceLoad.Settings {
        var settings = self.setup.load
        settings.creators *= factor
        settings.workers *= factor
        return settings
    }

    /// With one batch in flight over slow links each group waits, so more groups should do more. With the default
    /// settings they should do no less.
    /// - Parameter delay: milliseconds between the nodes.
    func latencyBound(delay: Int, _ report: inout Report) throws {
        let id = "groups.latency-bound"
        guard let network = try DelayedNetwork.make(id, delay: delay, in: self.setup.launcher.folder, &report) else {
            return
        }
        defer { withExtendedLifetime(network) {} }
        let links = "\(delay) ms between nodes"
        try self.overSlowLinks(id, links, network, ["--open-batches", "1"], Self.latencyBoundAims, &report)
        let aims = Self.latencyBoundAims.map { (groups: $0.groups, ratio: 0.95) }
        try self.overSlowLinks("\(id).default", "\(links), default settings", network, [], aims, &report)
    }

    private func overSlowLinks(
        _ id: String,
        _ conditions: String,
        _ network: DelayedNetwork,
        _ options: [String],
        _ aims: [(groups: Int, ratio: Double)],
        _ report: inout Report
    ) throws {
        let counts = [1] + aims.map { $0.groups }
        var rounds = Rounds()
        for _ in 0..<self.setup.turns {
            for groups in counts {
                let result = try network.hub.within {
                    try self.delayedTurn(groups: groups, at: network.places, options)
                }
                let title = "created and completed, \(conditions), groups: \(groups)"
                rounds.add(GroupsSetup.measurement("\(id).\(groups)", title, result))
            }
        }
        for median in rounds.medians { report.add(median) }
        for (groups, limit) in aims {
            let (side, aim) = ("\(id).\(groups)", Aim(direction: .atLeast, limit: limit))
            let title = "\(groups) groups against one, \(conditions)"
            var ratio = try rounds.ratio("\(side).ratio", title, of: side, to: "\(id).1", aim: aim)
            // The target applies only until the processors are saturated.
            let details = rounds.median(side)?.details ?? []
            ratio.details += details.filter { $0.name == GroupsSetup.coresUsed }
            report.add(ratio)
        }
    }

    private func delayedTurn(groups: Int, at places: [NodePlace], _ options: [String]) throws -> InstanceLoad.Result {
        let cluster = try self.setup.cluster(groups: groups, at: places, options: options)
        defer { cluster.stop() }
        var settings = self.load(timesClients: groups)
        settings.openLimit *= groups
        return try GroupsSetup.throughput(settings, of: self.setup.model, on: cluster)
    }

    /// With a small share of a processor for each node, more nodes should do more.
    func nodeBound(percent: Int, _ report: inout Report) throws {
        let isTypical = self.setup.model.isTypical
        let id = isTypical ? "groups.typical" : "groups.node-bound"
        let what = isTypical ? "typical instances" : "created and completed"
        let limit = ProcessorLimit(percent: percent)
        // Both run all the time, since spreading the leaders takes longer than the turns.
        let clusters = try [3, 6].map { nodes in
            try self.setup.cluster(groups: Self.nodeBoundGroups, at: GroupsSetup.places(nodes))
        }
        defer { for cluster in clusters { cluster.stop() } }
        var rounds = Rounds()
        var doubts: [String] = []
        try Placement.waitForSpread(at: clusters.map { $0.endpoints[0] })
        for turn in 0..<self.setup.turns {
            for cluster in clusters {
                let nodes = cluster.nodes.count
                let settings = self.load(timesClients: Self.nodeBoundClients)
                let model = self.setup.model.copy(named: "turn\(turn)")
                let before = try Placement.read(at: cluster.endpoints[0]).groups
                let result = try GroupsSetup.throughput(settings, of: model, on: cluster, limit: limit)
                let after = try Placement.read(at: cluster.endpoints[0]).groups
                let title = "\(what), \(nodes) nodes with \(percent) % of a core each (\(limit.means))"
                var measurement = GroupsSetup.measurement("\(id).\(nodes)", title, result)
                let cores = Double(nodes * percent) / 100
                measurement.add("allowed to the servers", cores, .cores)
                let changes = zip(before, after).filter { $0.0.leader != $0.1.leader }
                measurement.add("groups with another leader", Double(changes.count), .count)
                rounds.add(measurement)
                let found = Self.doubts(
                    about: result,
                    openLimit: settings.openLimit,
                    cores: cores,
                    moves: changes.count
                )
                doubts += found.map { "with \(nodes) nodes, \($0)" }
            }
        }
        for median in rounds.medians { report.add(median) }
        guard doubts.isEmpty else { return report.omit("\(id).ratio", doubts.joined(separator: "; ")) }
        let aim = Aim(direction: .atLeast, limit: isTypical ? 1.8 : 1.9)
        let title = "6 nodes against 3" + (isTypical ? ", typical process" : "")
        report.add(try rounds.ratio("\(id).ratio", title, of: "\(id).6", to: "\(id).3", aim: aim))
    }

    /// Why a turn does not show what limited nodes can do in a steady state.
    /// - Parameters:
    ///   - cores: that the nodes may use together.
    ///   - moves: how many groups have another leader afterwards.
    static func doubts(about result: InstanceLoad.Result, openLimit: Int, cores: Double, moves: Int) -> [String] {
        var doubts: [String] = []
        // Typical instances count by their tasks, which is right only if all their steps occur in proportion.
        let ended = Double(result.completed)
        if result.tasks > 0, result.completed < 2 * openLimit || abs(result.instances - ended) > ended / 10 {
            doubts.append(
                "the load was not steady: \(result.completed) instances ended, with \(openLimit) open and the tasks "
                    + "of \(Int(result.instances)) done (raise --seconds)"
            )
        }
        let share = (result.consumption?.serverProcessorSeconds ?? 0) / (cores * result.seconds)
        if share < 0.75 {
            let used = Unit.percent.text(share * 100)
            doubts.append("the servers used only \(used) of their limit (stop other work, or lower --share)")
        }
        if moves > 0 { doubts.append("\(moves) groups changed their leader (run it again)") }
        return doubts
    }

    /// When only the processor limits the nodes, more groups should do no less.
    func unlimited(_ report: inout Report) throws {
        var rounds = Rounds()
        for _ in 0..<self.setup.turns {
            for groups in [1, 8] {
                let cluster = try self.setup.cluster(groups: groups)
                defer { cluster.stop() }
                let result = try GroupsSetup.throughput(self.setup.load, of: self.setup.model, on: cluster)
                let title = "created and completed, groups: \(groups)"
                rounds.add(GroupsSetup.measurement("groups.unlimited.\(groups)", title, result))
            }
        }
        for median in rounds.medians { report.add(median) }
        let id = "groups.unlimited"
        let title = "8 groups against one"
        report.add(try rounds.ratio("\(id).ratio", title, of: "\(id).8", to: "\(id).1", aim: .eightGroups))
    }
}
