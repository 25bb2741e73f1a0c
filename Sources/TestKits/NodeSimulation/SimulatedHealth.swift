import Alarms
import Basics
import ProcessEngine
import RaftCore
import ReplicaCore
import Simulation
import StateStore

/// Runs every node's `HealthMonitor` over real consensus: alarms are commands of group 0 and are read from its state.
/// Plays both a node's `HealthRunner` and the person who is notified.
final class SimulatedHealth {
    /// The state of one node process.
    private final class Watch {
        let host: SimulatedHost
        let life: Int
        var monitor: HealthMonitor
        var registry = AlarmRegistry()
        var registryRead: (index: LogIndex, generation: UInt64) = (.zero, 0)
        /// The last term in which it led and had applied everything committed earlier.
        var ledTerm: Term?
        var links: [NodeID: NodeFacts.Link] = [:]
        /// The notifications that it has delivered for the cluster, with the term in which it led.
        var delivered: [String: Term] = [:]

        init(_ host: SimulatedHost, now: WallTime) {
            var policy = AlarmPolicy()
            policy.clearDelaySeconds = 1
            policy.routes = [AlarmRoute(channel: "pager", audience: .people)]
            self.host = host
            self.life = host.life
            self.monitor = HealthMonitor(node: host.id, kinds: AlarmKinds(), policy: policy, now: now)
        }

        var isRunning: Bool { self.host.life == self.life && self.host.isUp }
    }

    /// Within this many milliseconds every running node notices that another is up and reachable.
    private static let noticeTime = 3 * Int(HealthMonitor.tickInterval)
    /// The time for a crash to be recorded, allowing for a few failed elections.
    private static let detectionTime = 4_000
    /// The extra time for a silent host if the detector has seen many late heartbeats.
    private static let longestPatience = 5_000
    /// The time for all alarms to clear and be reported: clear delays, summaries and the longest retry backoff.
    private static let restTime = 120_000

    private unowned let world: NodeWorld
    private var watches: [NodeID: Watch] = [:]
    /// When each node was last seen to be down, paused or cut off.
    private var lastTrouble: [NodeID: Int] = [:]
    /// By node: the process that was stopped, and whether its host then went silent instead of refusing connections.
    private var endings: [NodeID: (life: Int, isSilent: Bool)] = [:]
    /// The last state of each alarm that the person was notified of, by any node.
    private var told: [String: AlarmState] = [:]

    init(_ world: NodeWorld) { self.world = world }

    /// By a clock that never jumps.
    private var now: WallTime { NodeWorld.epoch + Int64(self.world.now) }

    func begin(on host: SimulatedHost) {
        guard host.isUp else { return }
        let watch = Watch(host, now: self.now)
        if let earlier = self.watches[host.id] { watch.monitor.resume(with: earlier.monitor.memory) }
        self.watches[host.id] = watch
        self.lastTrouble[host.id] = self.world.now
        if let group = host.group(.cluster) { self.readAlarms(of: group) }
        self.planTick(watch)
    }

    func monitor(of host: SimulatedHost) -> HealthMonitor? { self.watches[host.id]?.monitor }

    func clear() { self.watches = [:] }

    /// Called after each turn of a group. Only what is committed counts: an open batch has its effects in the state.
    func readAlarms(of group: HostedGroup) {
        let replica = group.replica
        guard group.number == .cluster, let watch = self.watches[group.host.id], watch.isRunning,
            !replica.hasOpenBatch, replica.damage == nil
        else { return }
        if watch.registryRead != (replica.appliedIndex, group.generation) {
            guard let registry = try? AlarmRegistry(reading: group.state) else { return }
            (watch.registry, watch.registryRead) = (registry, (replica.appliedIndex, group.generation))
        }
        if replica.isReady { watch.ledTerm = replica.term }
    }

    // MARK: Ticks

    private func planTick(_ watch: Watch) {
        self.world.plan(on: watch.host, after: Int(HealthMonitor.tickInterval)) { [unowned self] in
            guard let replica = watch.host.group(.cluster)?.replica else { return }
            let isCurrent = replica.term == watch.ledTerm && replica.damage == nil
            let shared = SharedAlarms(registry: watch.registry, isCurrent: isCurrent)
            let facts = self.measure(watch)
            let actions = watch.monitor.tick(facts, shared: shared, now: self.now)
            self.checkNobodyIsWronged(by: watch)
            for action in actions where watch.isRunning { self.perform(action, watch, term: replica.term) }
            if watch.isRunning { self.planTick(watch) }
        }
    }

    private func measure(_ watch: Watch) -> NodeFacts {
        let host = watch.host
        var facts = NodeFacts()
        for group in host.groups {
            let (replica, members) = (group.replica, group.replica.configuration)
            facts.groups[group.number] = members.allMembers.sorted().map {
                NodeFacts.Member(node: $0, isVoter: members.allVoters.contains($0))
            }
            var progress = ReplicaProgress(group: group.number)
            (progress.isLeader, progress.term) = (group.isLeader, replica.term)
            (progress.commitIndex, progress.appliedIndex) = (replica.commitIndex, replica.appliedIndex)
            progress.followers = replica.peers.map { FollowerReport($0, commitIndex: replica.commitIndex) }
            progress.isChangingVoters = members.isJoint
            facts.replicas.append(progress)
            if group.work != nil { facts.openWrites[group.number] = UInt64(group.lastWrite) }
        }
        facts.members = facts.groups[.cluster] ?? []
        if self.world.isHung(host) { facts.openProbe = UInt64(host.hungUntil) }
        facts.supportedLevel = UInt64(FeatureLevel.floor.rawValue)
        facts.disk = host.space
        facts.isRefusingCommands = host.isDiskFull
        facts.backlog = NodeFacts.Backlog()
        for other in self.world.hosts where other !== host { self.measureLink(to: other, watch) }
        facts.links = watch.links
        return facts
    }

    private func measureLink(to other: SimulatedHost, _ watch: Watch) {
        let isCut = self.world.isCut(other.id, watch.host.id) || self.world.isCut(watch.host.id, other.id)
        if !other.isUp, self.endings[other.id]?.life != other.life {
            self.endings[other.id] = (other.life, self.world.random.next(below: 2) == 0)
        }
        let isHeard = other.isUp && !isCut && other.pausedUntil <= self.world.now
        if !isHeard { self.lastTrouble[other.id] = self.world.now }
        // The transport's own pings.
        watch.links[other.id, default: NodeFacts.Link()].receivedBytes += isHeard ? 1 : 0
        watch.links[other.id]?.isRefused = !other.isUp && !isCut && self.endings[other.id]?.isSilent == false
    }

    private func perform(_ action: HealthAction, _ watch: Watch, term: Term) {
        switch action {
        case .send(let heartbeat, let nodes):
            for node in nodes {
                self.world.carry(from: watch.host.id, to: node) { [unowned self] in
                    self.world.plan(on: self.world.host(node), after: 0) { [unowned self] in
                        self.watches[node]?.monitor.receive(heartbeat, from: watch.host.id, now: self.now)
                    }
                }
            }
        case .record(let changes):
            let command = Command(ChangeAlarms(changes, at: GroupTime(by: self.now)))
            self.world.gateway.submit(command, to: .cluster, key: nil, at: watch.host, 5_000, nil) {
                [unowned self] outcome in
                let isDone = if case .answered(.done) = outcome { true } else { false }
                watch.monitor.recorded(isDone: isDone, now: self.now)
            }
        case .notify(let notice):
            let isAccepted = !self.world.chance(200)
            if isAccepted { self.receive(notice, from: watch, term: term) }
            self.world.plan(on: watch.host, after: self.world.draw(1...300)) { [unowned self] in
                watch.monitor.notified(channel: notice.channel, error: isAccepted ? nil : "it is down", now: self.now)
            }
        case .mayLead(let may): self.world.object(.disk, isRaised: !may, to: watch.host)
        case .leave(let reason):
            self.world.violation("no disk hangs for a minute, but \(watch.host.id) left: \(reason)")
        }
    }

    // MARK: Checks

    private func checkNobodyIsWronged(by watch: Watch) {
        for entry in watch.monitor.picture.nodes where entry.liveness.isDown {
            let quiet = self.world.now - (self.lastTrouble[entry.node] ?? 0)
            guard quiet > Self.noticeTime else { continue }
            self.world.violation("no alarm without a cause: \(watch.host.id) takes \(entry.node) for \(entry.liveness)")
        }
    }

    private func receive(_ notice: AlarmNotice, from watch: Watch, term: Term) {
        self.world.count(.notified)
        for alarm in notice.alarms { self.told[alarm.record.name] = alarm.state }
        guard !notice.isWithoutQuorum else { return }
        guard watch.delivered.updateValue(term, forKey: notice.id) == term else { return }
        self.world.violation("one notification while the leader lasts: \(watch.host.id) repeats \(notice.id)")
    }

    /// After healing, all alarms must clear. Then a node crashes, which must be recorded and reported, as must its
    /// return.
    func checkAtTheEnd() {
        guard let leader = self.world.newestLeader(of: .cluster) else { return }
        let voters = leader.replica.configuration.voters
        // Alarms about a member that is gone for good correctly stay open.
        guard leader.replica.configuration.allMembers.allSatisfy({ !self.world.host($0).isGone }),
            self.awaitRest(), voters.count >= 3
        else { return }
        let victim = self.world.host(voters[self.world.random.next(below: voters.count)])
        let alarm = "node-down:node-\(victim.id)"
        self.world.end(victim)
        self.world.heldDown = victim.id
        let isSilent = self.world.random.next(below: 2) == 0
        self.endings[victim.id] = (victim.life, isSilent)
        let limit = Self.detectionTime + (isSilent ? Self.longestPatience : 0)
        guard self.await("\(alarm) is on record", within: limit, { self.registry?[alarm]?.isOpen == true }),
            self.await("\(alarm) is told", within: Self.restTime, { self.told[alarm] == .raised })
        else { return }
        self.world.heldDown = nil
        self.world.start(victim)
        _ = self.awaitRest()
    }

    /// The alarms according to the leader of group 0.
    private var registry: AlarmRegistry? {
        self.world.newestLeader(of: .cluster).flatMap { self.watches[$0.host.id]?.registry }
    }

    private func awaitRest() -> Bool {
        self.await("all alarms clear, and whoever heard of one hears of its end", within: Self.restTime) {
            let members = self.world.newestLeader(of: .cluster)?.replica.configuration.allMembers ?? []
            return self.registry?.alarms.contains(where: \.isOpen) == false
                && members.allSatisfy { self.watches[$0].map { Self.isAtRest($0.monitor) } ?? false }
                && self.told.values.allSatisfy { $0 == .cleared }
        }
    }

    private static func isAtRest(_ monitor: HealthMonitor) -> Bool {
        monitor.ownRegistry == nil && monitor.picture.hasQuorum == true
            && monitor.picture.nodes.allSatisfy { $0.liveness == .up }
    }

    private func await(_ claim: String, within time: Int, _ holds: () -> Bool) -> Bool {
        if self.world.run(until: self.world.now + time, holds) { return true }
        guard !self.world.hasViolation else { return false }
        let open = self.registry?.alarms.filter(\.isOpen).map(\.name) ?? []
        let untold = self.told.filter { $0.value != .cleared }.keys.sorted()
        self.world.violation("liveness: \(claim); open: \(open), not told as cleared: \(untold); \(self.world.summary)")
        return false
    }
}
