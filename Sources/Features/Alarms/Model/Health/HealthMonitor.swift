package import Basics

/// An action for the driver of a `HealthMonitor`.
package enum HealthAction: Hashable, Sendable {
    case send(Heartbeat, to: [NodeID])
    /// Submit these changes to group 0, then call `recorded`.
    case record([AlarmChange])
    /// Send this, then call `notified`.
    case notify(AlarmNotice)
    /// Whether the disk lets this node lead.
    case mayLead(Bool)
    /// Exit the process.
    case leave(reason: String)
}

/// The committed alarms, as this node's replica of group 0 has them.
package struct SharedAlarms: Sendable {
    package var registry: AlarmRegistry
    /// Whether it has everything that earlier leaders committed.
    package var isCurrent: Bool

    package init(registry: AlarmRegistry, isCurrent: Bool) {
        self.registry = registry
        self.isCurrent = isCurrent
    }
}

/// The pure core of a node's health monitoring, for all its groups: which nodes are down, which alarms that raises, and
/// who is notified. It takes facts and the time, and returns actions.
package struct HealthMonitor: Sendable {
    /// Milliseconds between two calls of `tick`.
    package static let tickInterval: Int64 = 100
    /// The interval with many groups, since every tick scans them all. It is just often enough for the heartbeats.
    package static let slowTickInterval = heartbeatInterval
    private static let heartbeatInterval: Int64 = 200
    /// Any delay of a tick beyond this counts as a pause of this node.
    private static let longestTick: Int64 = 300
    private static let lagLimit: Int64 = 5_000
    /// Findings about the engine in one heartbeat: enough for the receiver to see a storm.
    private static let sentFindingsLimit = 50
    private static let engineSources = ["engine", "job-*", "schedule-*", "schedules"]
    /// Milliseconds in which a new leader counts its backlog and reports it.
    private static let countTime: Int64 = 3_000

    package private(set) var picture: ClusterHealth
    package private(set) var verdict: HealthVerdict
    private let kinds: AlarmKinds
    private var policy = AlarmPolicy()
    private var detector = FailureDetector()
    private var watchdog = DiskWatchdog()
    private var chores = ChoreWatch()
    private var standstills = StandstillDetector()
    private var debouncer: AlarmDebouncer
    private var keeper = AlarmCoordinator()
    private var lastTick: WallTime
    /// Milliseconds up to the last tick, without pauses.
    private var awake: Int64 = 0
    private var lastSent: (time: Int64, peers: [Liveness]) = (0, [])
    private var commits: (earlier: [GroupID: LogIndex], later: [GroupID: LogIndex], next: Int64) = ([:], [:], 0)
    /// The backlog changes rarely, and may have many job types.
    private var engine: (backlog: NodeFacts.Backlog?, findings: [Finding]) = (nil, [])
    private var leadership: (leaders: [GroupID: NodeID], since: Int64) = ([:], 0)
    private var mayLead = true

    /// - Parameter now: here and everywhere by a clock that never jumps.
    package init(node: NodeID, kinds: AlarmKinds, policy: AlarmPolicy, now: WallTime) {
        picture = ClusterHealth(observer: node)
        verdict = HealthVerdict(picture)
        self.kinds = kinds
        debouncer = AlarmDebouncer(kinds)
        lastTick = now
        setPolicy(policy)
    }

    /// The alarms that this node keeps on its own; nil while the cluster keeps them.
    package var ownRegistry: AlarmRegistry? { keeper.ownRegistry }
    /// How long the oldest open write to the log has taken so far.
    package var diskWaitMilliseconds: Int64 { watchdog.wait }

    /// What the driver keeps for the next process.
    package var memory: AlarmMemory { keeper.memory }

    package mutating func resume(with memory: AlarmMemory) { keeper.resume(with: memory) }

    /// Submits alarms that no measurement shows to the cluster, as soon as it can record them.
    package mutating func submit(_ alarms: [AlarmRecord]) { keeper.submit(alarms) }

    package mutating func setPolicy(_ policy: AlarmPolicy) {
        self.policy = policy
        engine = (nil, [])
        keeper.setRoutes(policy.routes)
    }

    package mutating func receive(_ heartbeat: Heartbeat, from node: NodeID, now: WallTime) {
        detector.receive(heartbeat, from: node, now: awake(at: now))
    }

    package mutating func recorded(isDone: Bool, now: WallTime) { keeper.recorded(isDone: isDone, now: now) }

    /// - Parameter error: nil if the receiver has accepted the notice.
    package mutating func notified(channel: String, error: String?, now: WallTime) {
        keeper.notified(channel: channel, error: error, now: now)
    }

    package mutating func tick(_ facts: NodeFacts, shared: SharedAlarms, now: WallTime) -> [HealthAction] {
        (awake, lastTick) = (awake(at: now), now)
        let actions = observe(facts) + guardDisk()
        if awake >= commits.next { commits = (commits.later, picture.commitIndexes, awake + Self.lagLimit) }
        let standing = standstills.observe(picture, now: awake)
        verdict = HealthVerdict(picture, earlierCommits: commits.earlier, standstills: standing)
        keeper.standsStill = verdict.standstill != nil
        if facts.backlog != engine.backlog {
            engine = (facts.backlog, facts.backlog?.findings(policy, kinds: kinds) ?? [])
        }
        chores.observe(facts, picture, now: awake)
        let registry = keeper.ownRegistry ?? shared.registry
        let checks = ClusterChecks(
            picture: picture,
            policy: policy,
            verdict: verdict,
            registry: registry,
            drilledNodes: facts.drilledNodes,
            overdueNodes: chores.overdue,
            kinds: kinds
        )
        let leaders = picture.leaders
        if leaders != leadership.leaders { leadership = (leaders, awake) }
        // Nobody counts the backlog of a group without a leader, and a new leader takes a moment.
        let knowsEngine = facts.backlog != nil && picture.leaderlessGroups.isEmpty
        let isCounting = awake - leadership.since < Self.countTime
        let findings = checks.findings + engine.findings
        let changes = debouncer.changes(for: findings, in: registry, policy: policy, during: chores, now: now) {
            finding in
            if checks.isUndecided(finding) || checks.isOutOfSight(finding, shared: shared.registry) { return true }
            return (!knowsEngine || isCounting && registry[finding.id]?.isPresent == true)
                && Self.engineSources.contains(where: finding.matches)
        }
        keeper.isHeld = facts.isHeld
        keeper.isHoldAnnounced = facts.isHoldAnnounced
        return actions + keeper.step(changes, shared: shared, picture: picture, awake: awake, now: now)
    }

    private func awake(at now: WallTime) -> Int64 { awake + max(0, min(now - lastTick, Self.longestTick)) }

    /// Updates the picture and sends heartbeats.
    private mutating func observe(_ facts: NodeFacts) -> [HealthAction] {
        let node = picture.observer
        let others = facts.members.map { $0.node }.filter { $0 != node }
        detector.observe(others, links: facts.links, now: awake)
        watchdog.observe(facts, now: awake)
        var own = Heartbeat()
        own.version = facts.version
        own.supportedLevel = facts.supportedLevel
        own.channels = policy.routes.map { $0.channel }.sorted()
        own.backupAgeSeconds = facts.backupAgeSeconds
        own.peers = detector.reports
        own.replicas = facts.replicas.map { $0.markingFollowers(lacking: commits.earlier[$0.group] ?? .zero) }
        let checks = NodeChecks(
            node: node,
            facts: facts,
            peers: own.peers,
            isDiskStalled: watchdog.isStalled,
            policy: policy,
            kinds: kinds
        )
        own.findings = checks.findings
        own.findings += keeper.dispatchers.compactMap { $0.finding }
        own.findings += engine.findings.prefix(Self.sentFindingsLimit)
        own.openIncidents = Int32(clamping: facts.backlog?.openIncidents ?? 0)
        picture.groups = facts.groups
        picture.groups[.cluster] = facts.members
        picture.nodes = facts.members.map { [detector, awake] member in
            ClusterHealth.Entry(
                member: member,
                liveness: member.node == node ? .up : detector.verdict(on: member.node, now: awake),
                heartbeat: member.node == node ? own : detector.heartbeat(of: member.node, now: awake)
            )
        }
        // A change goes out at once: the leader waits for it before it calls a node down.
        let peers = own.peers.map { $0.liveness }
        guard !others.isEmpty, awake - lastSent.time >= Self.heartbeatInterval || peers != lastSent.peers else {
            return []
        }
        lastSent = (awake, peers)
        return [.send(own, to: others)]
    }

    /// A node gives up leadership only if others are healthier. When shared storage stalls, all must stay.
    private mutating func guardDisk() -> [HealthAction] {
        let stepsAside = watchdog.isStalled && picture.isObserverDispensable
        if stepsAside, watchdog.isHopeless {
            return [.leave(reason: "a write to the log's disk has not returned for \(watchdog.wait / 1_000) s")]
        }
        guard mayLead == stepsAside else { return [] }
        mayLead = !stepsAside
        return [.mayLead(mayLead)]
    }
}
