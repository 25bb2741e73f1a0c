/// How long a message is delayed while slots move to added groups.
struct SlotMoveMeasurement {
    private static let id = "groups.slot-move"
    private static let pauseAim = 200.0
    /// Half of the slots move.
    private static let groups = (before: 2, after: 4)
    /// A request delayed by the last slot gets its response after the move is over.
    private static let lingerSeconds = 1.0

    let setup: GroupsSetup
    /// Messages that wait in their buffers from before the move until after it.
    let backlog: Int

    func run(_ report: inout Report) throws {
        let cluster = try self.setup.cluster(groups: Self.groups.before)
        defer { cluster.stop() }
        let endpoint = cluster.endpoints[0]
        guard try Placement.read(at: endpoint).hasSlots(inGroups: Self.groups.before) else {
            return report.omit(Self.id, "the server shows no slots in 'thalweg cluster groups list --json'")
        }
        let definitionKey = try cluster.deploy(MessageLoad.model)
        let load = try MessageLoad(
            endpoints: cluster.endpoints,
            clients: self.setup.load.clients,
            backlog: self.backlog
        )
        try Placement.waitForSpread(at: [endpoint])
        let move = WatchedMove(
            "groups",
            #"{"total":\#(Self.groups.after)}"#,
            at: endpoint,
            settings: self.setup.load,
            lingerSeconds: Self.lingerSeconds,
            isDone: { $0.hasSlots(inGroups: Self.groups.after) }
        )
        var times: [WatchedMove.Phase: MessageLoad.Times] = [:]
        try load.run(until: {
            if let ended = try move.advance(count: load.instanceKeys.count) { times[ended] = load.takeTimes() }
            return move.phase == .over
        })
        try load.verify(GroupsSetup.verification(cluster), definitionKey: definitionKey)

        let (before, meanwhile) = (times[.before] ?? MessageLoad.Times(), times[.meanwhile] ?? MessageLoad.Times())
        var longest = Measurement(
            id: Self.id,
            title: "publishing while slots move, longest; no request failed",
            value: Double(meanwhile.publication.max) / 1e6,
            unit: .milliseconds
        )
        longest.aim = Aim(direction: .atMost, limit: Self.pauseAim)
        longest.add("without a move", Double(before.publication.max) / 1e6, .milliseconds)
        longest.add("correlated meanwhile", meanwhile.correlation)
        longest.add("correlated before", before.correlation)
        longest.add("messages that waited", Double(self.backlog), .count)
        move.describe(in: &longest)
        report.add(longest)
    }
}
