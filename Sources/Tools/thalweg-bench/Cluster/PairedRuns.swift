/// Two configurations of three nodes that alternate under the same load, each turn on a new cluster.
struct PairedRuns {
    struct Side {
        /// The suffix of its ID.
        let name: String
        let executable: String
        /// Further options of `serve`.
        var options: [String] = []
        var groups = 1
        /// With TLS and tokens.
        var isSecured = false
    }

    /// The prefix of the IDs.
    let id: String
    let base: Side
    let other: Side
    let model: Model
    let load: InstanceLoad.Settings
    let rounds: Int
    /// Whether all clients connect to the leader of the first group, instead of to all nodes.
    var isAtLeader = false

    func run(_ launcher: ServerLauncher, _ report: inout Report) throws {
        var turns = Rounds()
        for round in 1...self.rounds {
            // The order alternates, so that a drift in the machine's speed favours neither.
            for side in round % 2 == 1 ? [self.base, self.other] : [self.other, self.base] {
                let result = try self.turn(side, launcher)
                guard let time = result.processorMicroseconds else {
                    throw BenchError("Expected completed instances in each turn of '\(self.id)', but one had none")
                }
                let id = "\(self.id).\(side.name)"
                turns.add(GroupsSetup.measurement(id, "created and completed, 3 nodes, \(side.name)", result))
                let title = "processor time of an instance, \(side.name)"
                turns.add(Measurement(id: id + ".processor", title: title, value: time, unit: .microseconds))
                let figures = "\(Unit.perSecond.text(result.rate)), \(Unit.microseconds.text(time))"
                Progress.line("\(id), round \(round) of \(self.rounds): \(figures)")
            }
        }
        for median in turns.medians { report.add(median) }
        for (suffix, title) in [("", "rate"), (".processor", "processor time of an instance")] {
            let ratio = try turns.ratio(
                "\(self.id)\(suffix).ratio",
                "\(title), \(self.other.name) to \(self.base.name)",
                of: "\(self.id).\(self.other.name)\(suffix)",
                to: "\(self.id).\(self.base.name)\(suffix)",
                aim: nil
            )
            report.add(ratio)
        }
    }

    private func turn(_ side: Side, _ parent: ServerLauncher) throws -> InstanceLoad.Result {
        // Removed after the turn, so that its files are not written to the disk at the expense of the next.
        let folder = try TemporaryFolder(in: parent.newPath(side.name))
        defer { folder.remove() }
        let cluster = try ThalwegCluster(
            ServerLauncher(executable: side.executable, folder: folder, logPath: parent.logPath),
            at: GroupsSetup.places(3),
            groups: side.groups,
            options: side.options,
            isSecured: side.isSecured
        )
        defer { cluster.stop() }
        try Placement.waitForRest(at: cluster.endpoints[0])
        return try GroupsSetup.throughput(self.load, of: self.model, on: cluster, isAtLeader: self.isAtLeader)
    }
}
