import Glibc
import ProcessKit

/// What a fixed number of instances costs the leader and a follower of three nodes. All clients connect to the leader.
struct InstructionMeasurement {
    private static let roles = ["leader", "follower"]
    /// An ended instance reaches the history within this time (`WriteSchedule`).
    private static let historySeconds = 4.0

    let name: String
    let model: Model
    let load: InstanceLoad.Settings
    let instances: Int
    /// The folder that gets a copy of each profile.
    let profiles: String?

    func run(_ launcher: ServerLauncher, _ report: inout Report) throws {
        // Callgrind runs one thread at a time, so wake-ups are counted without it.
        let wakeUps = try self.measure(on: launcher, prepare: { _ in }) { ProcessFacts(processID: $0).wakeUps }
        let callgrind = try Callgrind(launcher)
        let dumps = try self.measure(on: callgrind.launcher, prepare: callgrind.instrument, read: callgrind.dump)

        for (role, (wakeUps, dumps)) in zip(Self.roles, zip(wakeUps, dumps)) {
            let profile = try Files.read(dumps.after)
            if let profiles = self.profiles { try Files.write(profile, to: "\(profiles)/\(self.name).\(role)") }
            let counts = try CallgrindCounts(profile: profile)
            var measurement = Measurement(
                id: "instructions.\(self.name).\(role)",
                title: "instructions per \(self.name) instance, \(role)",
                value: self.perInstance(counts.instructions),
                unit: .count
            )
            measurement.add("allocations", self.perInstance(counts.allocations), .decimal)
            measurement.add("system calls", self.perInstance(counts.systemCalls), .decimal)
            measurement.add("wake-ups", self.perInstance(wakeUps.after - wakeUps.before), .decimal)
            report.add(measurement)
        }
    }

    private func perInstance(_ count: Int) -> Double { Double(count) / Double(self.instances) }

    /// Runs the load on a new cluster.
    /// - Parameter prepare: gets each node's process before the warm-up.
    /// - Returns: what `read` gave before and after the load, for each of the roles.
    private func measure<Reading>(
        on launcher: ServerLauncher,
        prepare: (pid_t) throws -> Void,
        read: (pid_t) throws -> Reading
    ) throws -> [(before: Reading, after: Reading)] {
        Progress.line("\(self.name): starting three nodes")
        let cluster = try ThalwegCluster(launcher, at: GroupsSetup.places(3), isSecured: self.model.isTypical)
        defer { cluster.stop() }
        let definitionKey = try cluster.deploy(self.model)
        try cluster.processIDs.forEach(prepare)
        var keys = try self.work(self.clients(for: self.instances / 4, at: cluster), on: cluster, launcher)

        let leader = try cluster.leader()
        let nodes = [leader] + cluster.nodes.filter { $0 !== leader }.prefix(1)
        let processIDs = nodes.compactMap { $0.server?.processID }
        // Connected before the count, since a TLS handshake costs as much as an instance.
        let clients = try self.clients(for: self.instances, at: cluster)
        let before = try processIDs.map(read)
        keys += try self.work(clients, on: cluster, launcher)
        let after = try processIDs.map(read)

        guard try cluster.leader() === leader else {
            throw BenchError("The leader changed during the count. Run it again on a quieter machine")
        }
        let verification = Verification(client: try SequentialClient(cluster.leaderEndpoint()))
        try verification.requireCompleted(keys, definitionKey: definitionKey)
        return Array(zip(before, after))
    }

    private func clients(for count: Int, at cluster: ThalwegCluster) throws -> InstanceLoad {
        var settings = self.load.limited(to: count)
        // A save writes the open instances, which must be a small share, as in a long run.
        settings.openLimit = self.instances / 5
        return try InstanceLoad(settings, model: self.model, endpoints: [cluster.leaderEndpoint()], processIDs: [])
    }

    /// Runs instances to their end, and waits until the nodes have stored them.
    private func work(_ load: InstanceLoad, on cluster: ThalwegCluster, _ launcher: ServerLauncher) throws -> [Int64] {
        _ = try load.run()
        try pause(seconds: Self.historySeconds * launcher.slowdown)
        // A search for variables makes a node save its state.
        for endpoint in cluster.endpoints {
            let client = try SequentialClient(endpoint)
            _ = try client.json(client.requests.post("/v2/variables/search", #"{"filter":{"variableKey":"1"}}"#))
        }
        return load.instanceKeys
    }
}
