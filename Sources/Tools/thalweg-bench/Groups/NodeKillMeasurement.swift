import Glibc
import ProcessKit

/// How long groups acknowledge nothing when one node of five is killed.
struct NodeKillMeasurement {
    private static let nodes = 5
    private static let groups = 5
    private static let ledAim = 100.0
    /// The other groups count as unaffected if they stay within this multiple of the longest silence without a kill.
    private static let noise = 2.0
    /// The minimum observation time before and after each kill.
    private static let windowSeconds = 0.4
    private static let silenceLimitSeconds = 60.0
    /// Restarted nodes may be this many entries behind while the load goes on.
    private static let lag = 20

    /// The longest silence in each round, in milliseconds.
    private struct Silences {
        var led: [Double] = []
        var others: [Double] = []
        var undisturbed: [Double] = []
    }

    /// Creations cannot measure each group's silence: all clients would soon be waiting for the leaderless group.
    private struct Loads {
        /// One client in each group.
        let probes: SteadyLoad
        /// Shows afterwards whether anything was lost or duplicated.
        let creations: SteadyLoad

        func advance() throws {
            try self.creations.advance(milliseconds: 0)
            try self.probes.advance(milliseconds: 1)
        }
    }

    let setup: GroupsSetup
    let kills: Int

    func run(_ report: inout Report) throws {
        let model = self.setup.model
        let cluster = try self.setup.cluster(groups: Self.groups, at: GroupsSetup.places(Self.nodes))
        defer { cluster.stop() }
        let definitionKey = try cluster.deploy(model)
        let keys = try GroupsSetup.instances(1, inEachOf: 1...Self.groups, among: Self.groups, of: model, on: cluster)
        let loads = Loads(
            probes: SteadyLoad(cluster, countingIn: keys.chosen),
            creations: SteadyLoad(cluster, model, clients: Self.groups)
        )
        var silences = Silences()
        for round in 1...self.kills {
            let text = try self.kill(near: round, cluster, loads, &silences)
            Progress.line("groups.kill, round \(round) of \(self.kills): \(text)")
        }
        try loads.probes.finish()
        try loads.creations.finish()
        let verification = try GroupsSetup.verification(cluster)
        try loads.probes.requireCounts(verification)
        try verification.requireActive(keys.all + loads.creations.keys, definitionKey: definitionKey)
        self.add(silences, &report)
    }

    /// Kills the first node from this position on that leads a group, and starts it again.
    private func kill(near position: Int, _ cluster: ThalwegCluster, _ loads: Loads, _ silences: inout Silences) throws
        -> String
    {
        let placement = try Placement.waitForRest(at: cluster.endpoints[0]) { try loads.advance() }
        let candidates = cluster.nodes.indices.map { cluster.nodes[(position + $0) % cluster.nodes.count] }
        guard let victim = candidates.first(where: { !placement.ledGroups(by: $0.number).isEmpty }),
            let endpoint = victim.endpoint
        else { throw BenchError("Expected a running node that leads a group, but found none") }
        loads.probes.avoided = endpoint
        // Let the clients recover: they were idle while the nodes were queried, and some must switch nodes.
        _ = try self.watch(loads, seconds: Self.windowSeconds / 4)
        let undisturbed = try self.watch(loads, seconds: Self.windowSeconds).max() ?? 0

        // Ask the victim itself, since it may have taken over a group meanwhile.
        let led = try Placement.read(at: endpoint).ledGroups(by: victim.number)
        victim.server?.process.signal(SIGKILL)
        let longest = try self.watch(loads, seconds: Self.windowSeconds)
        let ofLed = longest.indices.filter { led.contains($0 + 1) }.map { longest[$0] }.max() ?? 0
        let ofOthers = longest.indices.filter { !led.contains($0 + 1) }.map { longest[$0] }.max() ?? 0
        silences.led.append(ofLed)
        silences.others.append(ofOthers)
        silences.undisturbed.append(undisturbed)

        cluster.reap(victim)
        try cluster.start(victim)
        for group in 1...Self.groups { try cluster.waitUntilLevel(lag: Self.lag, group: group) { try loads.advance() } }
        return "node \(victim.number) led \(led): \(Unit.milliseconds.text(ofLed)), "
            + "the others \(Unit.milliseconds.text(ofOthers))"
    }

    /// Runs the loads for the given time, and until every group has served.
    /// - Returns: the longest silence of each group from now on, in milliseconds.
    private func watch(_ loads: Loads, seconds: Double) throws -> [Double] {
        let start = monotonicNanoseconds()
        var silences = GroupSilences(groups: Self.groups, start: start)
        while true {
            let seen = loads.probes.keys.count
            try loads.advance()
            for index in seen..<loads.probes.keys.count {
                silences.record(key: loads.probes.keys[index], at: loads.probes.times[index + 1])
            }
            let now = monotonicNanoseconds()
            if (now - start).seconds >= seconds, silences.haveAllServed { return silences.longest(until: now) }
            guard (now - start).seconds < Self.silenceLimitSeconds else {
                throw BenchError(
                    "Expected all groups to serve, but they were silent for \(silences.longest(until: now)) ms"
                )
            }
        }
    }

    private func add(_ silences: Silences, _ report: inout Report) {
        let usual = silences.undisturbed.max() ?? 0
        let rows: [(id: String, title: String, times: [Double], limit: Double)] = [
            ("led", "groups that it led", silences.led, Self.ledAim),
            ("others", "the other groups", silences.others, Self.noise * usual),
        ]
        for row in rows {
            let times = row.times.sorted()
            var measurement = Measurement(
                id: "groups.kill.\(row.id)",
                title: "kill -9 of one node of \(Self.nodes), \(row.title): longest silence",
                value: times.last ?? 0,
                unit: .milliseconds
            )
            measurement.aim = Aim(direction: .atMost, limit: row.limit)
            measurement.add("kills", Double(times.count), .count)
            measurement.add("p50", times[times.count / 2], .milliseconds)
            measurement.add("p90", times[times.count * 9 / 10], .milliseconds)
            measurement.add("without a kill, p50", silences.undisturbed.sorted()[times.count / 2], .milliseconds)
            measurement.add("without a kill, max", usual, .milliseconds)
            report.add(measurement)
        }
    }
}
