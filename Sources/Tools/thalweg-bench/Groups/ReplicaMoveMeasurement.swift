import ProcessKit

/// How much moving a large replica to another node slows the load.
struct ReplicaMoveMeasurement {
    private static let shareAim = 0.9
    /// The minimum for moving replicas.
    private static let nodes = 4
    private static let groups = 2
    /// Entries that a replica under load may lack without being behind.
    private static let usualLag = 100

    let setup: GroupsSetup
    let megabytes: Int

    func run(_ report: inout Report) throws {
        let cluster = try self.setup.cluster(groups: Self.groups, at: GroupsSetup.places(Self.nodes))
        defer { cluster.stop() }
        let (model, heavy) = (self.setup.model, self.setup.model.copy(named: "ballast"))
        let (definitionKey, heavyKey) = (try cluster.deploy(model), try cluster.deploy(heavy))
        Progress.line("groups.replica-move: filling \(self.megabytes) MB")
        let ballast = Ballast(megabytes: self.megabytes)
        let keys = try GroupsSetup.instances(ballast.count, inEachOf: 1...1, among: Self.groups, of: heavy, on: cluster)
        try ballast.fill(keys.chosen, at: cluster.endpoints)
        try cluster.waitUntilLevel()

        let endpoint = cluster.endpoints[0]
        let group = try Placement.waitForRest(at: endpoint).groups[0]
        guard let source = group.voters.first(where: { $0 != group.leader }),
            let receiver = cluster.nodes.first(where: { !group.voters.contains($0.number) })
        else { throw BenchError("Expected a follower and a node without group 1, but its voters are \(group.voters)") }
        let target = receiver.number
        let earlierBytes = Self.storedBytes(receiver)
        let load = try InstanceLoad(
            self.setup.load.limited(to: Int.max),
            model: model,
            endpoints: cluster.endpoints,
            processIDs: cluster.processIDs
        )
        let move = WatchedMove(
            "move",
            #"{"group":\#(group.number),"from":\#(source),"to":\#(target)}"#,
            at: endpoint,
            settings: self.setup.load,
            // A new voter has the entries that it missed, but may still be applying them.
            isDone: {
                try $0.hasMoved(group.number, from: source, to: target)
                    && cluster.isLevel(lag: Self.usualLag, group: group.number)
            }
        )
        let result = try load.run(until: {
            _ = try move.advance(count: load.completedCount)
            return move.phase == .over
        })
        let verification = try GroupsSetup.verification(cluster)
        try verification.requireCompleted(load.instanceKeys, definitionKey: definitionKey)
        try verification.requireActive(keys.all, definitionKey: heavyKey)

        var share = try self.share(move)
        share.add("the new node grew by", Double(Self.storedBytes(receiver) - earlierBytes) / 1e6, .megabytes)
        share.add("refused and repeated", Double(result.refusals), .count)
        report.add(share)
    }

    private func share(_ move: WatchedMove) throws -> Measurement {
        let (before, after) = (move.rates[.before] ?? 0, move.rates[.after] ?? 0)
        let usual = (before + after) / 2
        guard usual > 0, let meanwhile = move.rates[.meanwhile] else {
            throw BenchError("Expected completed instances before and after the move, but got none")
        }
        var share = Measurement(
            id: "groups.replica-move.ratio",
            title: "throughput while a replica of \(self.megabytes) MB moves, against before and after",
            value: meanwhile / usual,
            unit: .ratio
        )
        share.aim = Aim(direction: .atLeast, limit: Self.shareAim)
        move.describe(in: &share)
        return share
    }

    private static func storedBytes(_ node: ThalwegCluster.Node) -> Int {
        Files.allocatedBytes(in: node.data + "/state") + Files.allocatedBytes(in: node.data + "/history")
    }
}
