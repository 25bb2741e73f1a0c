import Basics

/// Decides where alarm changes are stored and whether this node sends notifications. The leader of group 0 does both
/// for the cluster; without one, each node keeps its own alarms. A node sends what those before it cannot
/// (`docs/internals/raft.md`).
struct AlarmCoordinator: Sendable {
    /// How long a node waits for the cluster before it continues alone, in milliseconds: several elections.
    private static let patience: Int64 = 5_000
    /// Each node waits so much longer than the one before it.
    private static let stagger: Int64 = 2_000
    private static let retryInterval: Int64 = 250

    /// While it is set, alarms are kept, and at most those about the hold are sent.
    var isHeld = false
    var isHoldAnnounced = false
    /// Whether the cluster can commit nothing, although it may have leaders.
    var standsStill = false
    /// This node's local alarms, used while the cluster cannot record any.
    private(set) var ownRegistry: AlarmRegistry?
    private(set) var dispatchers: [ChannelDispatcher] = []
    /// Whether a node before this one began to keep the same alarms.
    private var isRepresented = false
    /// Further alarms to submit to the cluster.
    private var pending: [AlarmRecord] = []
    /// The cluster's alarms when they were last read.
    private var known: [AlarmRecord] = []
    /// What is being submitted to the cluster.
    private var handedIn: (own: AlarmRegistry?, pending: Set<AlarmRecord>) = (nil, [])
    private var isRecording = false
    private var nextAttempt = WallTime.min
    /// In milliseconds of this node's running time, without pauses.
    private var stuckSince: Int64?

    mutating func setRoutes(_ routes: [AlarmRoute]) {
        dispatchers = routes.map { route in
            var dispatcher = dispatchers.first { $0.route.channel == route.channel } ?? ChannelDispatcher(route: route)
            dispatcher.route = route
            return dispatcher
        }
    }

    var memory: AlarmMemory {
        let all = pending + ownAlarms + dispatchers.flatMap(\.unrecorded)
        return AlarmMemory(unsubmitted: all, notified: known.filter { !$0.deliveries.isEmpty })
    }

    mutating func resume(with memory: AlarmMemory) {
        known = memory.notified
        submit(memory.unsubmitted)
    }

    mutating func submit(_ alarms: [AlarmRecord]) {
        var seen = Set(pending)
        pending += alarms.filter { $0.isWellFormed && seen.insert($0).inserted }
        pending = pending.suffix(2 * AlarmRegistry.alarmLimit)
    }

    /// What the local alarms add to the cluster's.
    private var ownAlarms: [AlarmRecord] {
        guard let ownRegistry else { return [] }
        let shared = Set(known)
        return ownRegistry.alarms.filter { !shared.contains($0) && !(isRepresented && $0.deliveries.isEmpty) }
    }

    mutating func step(
        _ changes: [AlarmChange],
        shared: SharedAlarms,
        picture: ClusterHealth,
        awake: Int64,
        now: WallTime
    ) -> [HealthAction] {
        guard let rank = picture.nodes.firstIndex(where: { $0.node == picture.observer }) else { return [] }
        // They are empty until the state has been read.
        if !shared.registry.alarms.isEmpty { known = shared.registry.alarms }
        let leader = picture.leaders[.cluster]
        let isLeader = leader == picture.observer
        let earlier = picture.earlierSenders(leader: leader)
        let registry = ownRegistry ?? shared.registry
        var overtaken: [AlarmRecord] = []
        var wanted = dispatchers.indices.flatMap { dispatchers[$0].changes(to: registry, overtaken: &overtaken) }
        if !overtaken.isEmpty { submit(overtaken) }
        if isLeader || leader == nil { wanted += changes }

        let isStuck = isLeader ? !wanted.isEmpty || !shared.isCurrent : leader == nil && Self.isLeaderless(picture)
        stuckSince = isStuck ? stuckSince ?? awake : nil
        if ownRegistry == nil, let stuckSince, awake - stuckSince >= Self.patience + Self.stagger * Int64(rank) {
            ownRegistry = registry
            isRepresented = !earlier.isEmpty
        }
        if var own = ownRegistry {
            // Only what operators ask for can be rejected.
            for change in wanted { try? own.apply(change, at: GroupTime(by: now), isWithoutQuorum: true) }
            ownRegistry = own
            wanted = ownAlarms.map { .adopt($0) }
        }

        var actions: [HealthAction] = []
        if leader != nil, !isRecording, now >= nextAttempt, !wanted.isEmpty || !pending.isEmpty || ownRegistry != nil {
            isRecording = true
            handedIn = (ownRegistry, Set(pending))
            actions.append(.record(wanted + pending.map { .adopt($0) }))
        }
        let hasVoice = ownRegistry != nil ? isLeader || isStuck : isLeader ? shared.isCurrent : leader != nil
        guard hasVoice, !isHeld || isHoldAnnounced else {
            for index in dispatchers.indices { dispatchers[index].rest() }
            return actions
        }
        return actions + notices(after: earlier, leader: leader, shared: shared.registry, picture: picture, now: now)
    }

    /// - Parameter earlier: the nodes whose turn it is first.
    private mutating func notices(
        after earlier: [Heartbeat],
        leader: NodeID?,
        shared: AlarmRegistry,
        picture: ClusterHealth,
        now: WallTime
    ) -> [HealthAction] {
        let registry = ownRegistry ?? shared
        let isAlone = ownRegistry != nil
        let isHeld = self.isHeld
        func maySend(_ alarm: AlarmRecord) -> Bool {
            // A held copy has the ids of its original, whose alarms it must not clear.
            guard !isHeld || alarm.finding.isOf(.held) else { return false }
            // A cluster that this node is cut off from may have raised it again.
            return alarm.isOpen || !isAlone || picture.hasQuorum == true
                || shared[alarm.name]?.clearedAt != alarm.clearedAt
        }
        var actions: [HealthAction] = []
        for index in dispatchers.indices {
            let route = dispatchers[index].route
            guard !earlier.contains(where: { $0.reaches(route) }) else {
                dispatchers[index].rest()
                continue
            }
            if let leader, !picture.hasApplied(allOf: leader) { continue }
            let notice = dispatchers[index].next(
                from: registry,
                isWithoutQuorum: isAlone,
                isServing: !isAlone && !isHeld && !standsStill && picture.hasQuorum == true
                    && picture.leaderlessGroups.isEmpty,
                now: now,
                maySend: maySend
            )
            if let notice { actions.append(.notify(notice)) }
        }
        return actions
    }

    /// Whether knowing of no leader means that there is none. It does not while nodes are starting, or when a majority
    /// is reachable and the leader may be a running node whose heartbeats do not arrive.
    private static func isLeaderless(_ picture: ClusterHealth) -> Bool {
        guard let hasQuorum = picture.hasQuorum else { return false }
        return !hasQuorum || picture.isComplete
    }

    mutating func recorded(isDone: Bool, now: WallTime) {
        isRecording = false
        guard isDone else {
            nextAttempt = now + Self.retryInterval
            return
        }
        stuckSince = nil
        let submitted = handedIn.pending
        pending.removeAll { submitted.contains($0) }
        guard ownRegistry != nil, ownRegistry == handedIn.own else { return }
        ownRegistry = nil
        for index in dispatchers.indices { dispatchers[index].rest() }
    }

    mutating func notified(channel: String, error: String?, now: WallTime) {
        guard let index = dispatchers.firstIndex(where: { $0.route.channel == channel }) else { return }
        dispatchers[index].finish(error: error, now: now)
    }
}
