/// What it costs that a message, its slot and its instance are in different groups.
struct MessagesMeasurement {
    private static let id = "groups.messages"
    /// With this many groups, one message in as many has its slot and instance in the same group.
    private static let groups = 8

    let setup: GroupsSetup

    func run(_ report: inout Report) throws {
        var rounds = Rounds()
        for _ in 0..<self.setup.turns {
            for groups in [1, Self.groups] { try self.turn(groups: groups, &rounds) }
        }
        for median in rounds.medians { report.add(median) }
        let comparisons: [(id: String, name: String, aim: Aim)] = [
            (Self.id, "messages", Aim(direction: .atLeast, limit: 0.5)),
            ("\(Self.id).p99", "their p99", Aim(direction: .atMost, limit: 3)),
        ]
        for (id, name, aim) in comparisons {
            let title = "\(name), \(Self.groups) groups against one"
            report.add(try rounds.ratio("\(id).ratio", title, of: "\(id).\(Self.groups)", to: "\(id).1", aim: aim))
        }
    }

    private func turn(groups: Int, _ rounds: inout Rounds) throws {
        let settings = self.setup.load
        let cluster = try self.setup.cluster(groups: groups)
        defer { cluster.stop() }
        let definitionKey = try cluster.deploy(MessageLoad.model)
        let load = try MessageLoad(endpoints: cluster.endpoints, clients: settings.clients)
        let countingStart = monotonicNanoseconds() + .nanoseconds(seconds: settings.warmUpSeconds)
        var before: Consumption?
        var (start, times, seconds) = (countingStart, MessageLoad.Times(), 0.0)
        var details: [Measurement.Detail] = []
        try load.run(until: {
            let now = monotonicNanoseconds()
            guard now >= countingStart else { return false }
            guard let earlier = before else {
                before = Consumption.current(servers: cluster.processIDs)
                start = now
                _ = load.takeTimes()
                return false
            }
            seconds = (now - start).seconds
            guard seconds >= settings.seconds else { return false }
            times = load.takeTimes()
            details = [GroupsSetup.cores(Consumption.current(servers: cluster.processIDs) - earlier, seconds: seconds)]
            return true
        })
        try load.verify(GroupsSetup.verification(cluster), definitionKey: definitionKey)
        var rate = Measurement(
            id: "\(Self.id).\(groups)",
            title: "messages published and correlated, groups: \(groups)",
            value: Double(times.correlation.count) / seconds,
            unit: .perSecond
        )
        rate.details = details
        rate.add("acknowledged", times.publication)
        rate.add("correlated", times.correlation)
        rounds.add(rate)
        let title = "from publishing to the end of the instance, p99, groups: \(groups)"
        let p99 = Double(times.correlation.p99) / 1e6
        rounds.add(Measurement(id: "\(Self.id).p99.\(groups)", title: title, value: p99, unit: .milliseconds))
    }
}
