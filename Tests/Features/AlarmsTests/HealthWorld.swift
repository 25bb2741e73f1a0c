import Alarms
import AlarmsFeature
import BackupCore
import Basics
import InstalledFeatures
import Node

let installedKinds = Installation.installed.alarmKinds

/// Monitors of several nodes in simulated time. Consensus is reduced to its promise: a node that reaches a majority
/// of the voters leads, and changes one registry for all that reach it. A takeover begins a second such history.
final class HealthWorld {
    enum Condition { case running, crashed, stopped, frozen }

    /// The cluster between two takeovers.
    final class Epoch {
        let voters: [NodeID]
        var registry = AlarmRegistry()
        var term = Term.zero
        weak var leader: Member?

        init(voters: [NodeID]) { self.voters = voters }
    }

    final class Member {
        let id: NodeID
        var monitor: HealthMonitor
        var condition = Condition.running
        var facts = NodeFacts()
        var registry = AlarmRegistry()
        var term = Term.zero
        var applied = LogIndex.zero
        var isApplying = true
        /// Its heartbeats are lost.
        var isMute = false
        var mayLead = true
        var hasLeft = false
        var epoch: Epoch
        var hold = HoldRecord.lifted
        var reachesChannels = true
        /// The notices that it is sending, and when they arrive.
        var sending: [(notice: AlarmNotice, due: WallTime)] = []

        init(_ id: NodeID, _ policy: AlarmPolicy, _ epoch: Epoch) {
            self.id = id
            self.epoch = epoch
            monitor = HealthMonitor(node: id, kinds: installedKinds, policy: policy, now: 0)
            facts.backlog = NodeFacts.Backlog()
        }
    }

    struct Attempt {
        let notice: AlarmNotice
        let sender: UInt64
        let time: WallTime
        let isAccepted: Bool
    }

    private(set) var now: WallTime = 0
    private(set) var attempts: [Attempt] = []
    var random: SplitMix64
    /// Pairs of nodes between which nothing gets through.
    var cuts: Set<Set<UInt64>> = []
    var deadChannels: Set<String> = []
    var refusesChanges = false
    /// In percent of the heartbeats.
    var loss = 0
    /// In milliseconds.
    var longestSend = 0
    /// What node 1 reads from the heartbeats of the original, if the cluster was restored.
    var original = OriginalWatch.Verdict.undecided
    private var epoch: Epoch
    private let members: [Member]
    private let policy: AlarmPolicy
    private var term: UInt64 = 0

    /// Has run for three seconds; node 1 leads. The nodes of the site `standby` have no vote.
    init(
        sites: [String?] = [nil, nil, nil],
        routes: [AlarmRoute] = [AlarmRoute(channel: "pager", audience: .people)],
        seed: UInt64 = 1
    ) {
        var policy = AlarmPolicy()
        policy.routes = routes
        self.policy = policy
        random = SplitMix64(seed: seed)
        let ids = sites.indices.map { NodeID(UInt64($0 + 1)) }
        let first = Epoch(voters: zip(ids, sites).filter { $1 != "standby" }.map { $0.0 })
        epoch = first
        members = ids.map { Member($0, policy, first) }
        let all = zip(ids, sites).map { NodeFacts.Member(node: $0, isVoter: $1 != "standby", site: $1) }
        for member in members { member.facts.members = all }
        run(seconds: 3)
    }

    subscript(node: Int) -> Member { members[node - 1] }

    var registry: AlarmRegistry { epoch.registry }
    var open: [String] { registry.alarms.filter { $0.isOpen }.map { $0.name } }
    var delivered: [Attempt] { attempts.filter { $0.isAccepted } }

    /// What a channel was told, such as `raised node-down:node-3`.
    func told(_ channel: String = "pager") -> [String] {
        delivered.filter { $0.notice.channel == channel }.map { attempt in
            let alarms = attempt.notice.alarms
            return alarms.count == 1 ? "\(alarms[0].state) \(alarms[0].record.name)" : "\(alarms.count) alarms"
        }
    }

    /// The alarms that are open by what a channel has heard last.
    func ringing(_ channel: String = "pager") -> [String] {
        let heard = delivered.filter { $0.notice.channel == channel }.flatMap { $0.notice.alarms }
        return Dictionary(heard.map { ($0.record.name, $0.record.isOpen) }) { $1 }.filter { $0.value }.keys.sorted()
    }

    func restart(_ node: Int) { restart(self[node], with: self[node].monitor.memory) }

    private func restart(_ member: Member, with memory: AlarmMemory) {
        member.monitor = HealthMonitor(node: member.id, kinds: installedKinds, policy: policy, now: now)
        member.monitor.resume(with: memory)
        member.sending = []
        member.condition = .running
    }

    /// Cuts these nodes off from all others.
    func isolate(_ nodes: [UInt64]) {
        for other in members.map({ $0.id.rawValue }) where !nodes.contains(other) {
            for node in nodes { cuts.insert([node, other]) }
        }
    }

    /// The node becomes the only voter, with the alarms that it has.
    func takeOver(on node: Int) {
        let member = self[node]
        epoch = Epoch(voters: [member.id])
        epoch.registry = member.registry
        let earlier = member.monitor.memory.afterTakeover.unsubmitted
        rejoin(member)
        let (all, time) = (member.facts.members, GroupTime(by: now))
        member.monitor.submit(TakeoverNews.announcement(by: member.id, among: all, earlier: earlier, at: time))
    }

    private func rejoin(_ member: Member) {
        restart(member, with: member.monitor.memory.afterTakeover)
        member.epoch = epoch
        member.registry = AlarmRegistry()
        member.hold = .lifted
        member.facts.members = member.facts.members.map {
            NodeFacts.Member(node: $0.node, isVoter: epoch.voters.contains($0.node), site: $0.site)
        }
    }

    func operate(_ change: AlarmChange) throws { try epoch.registry.apply(change, at: GroupTime(by: now)) }

    /// - Parameter tick: longer ones pass hours quickly.
    func run(seconds: Int64, tick: Int64 = HealthMonitor.tickInterval) {
        for _ in 0..<seconds * 1_000 / tick { step(tick) }
    }

    /// - Returns: the milliseconds it took; a minute if it did not happen.
    @discardableResult
    func run(until hasHappened: () -> Bool) -> Int64 {
        let start = now
        while !hasHappened(), now - start < 60_000 { step() }
        return now - start
    }

    func step(_ milliseconds: Int64 = HealthMonitor.tickInterval) {
        now = now + milliseconds
        for member in members where member.epoch !== epoch {
            if members.contains(where: { $0.epoch === epoch && isConnected(member, $0) }) { rejoin(member) }
        }
        for member in members where member.epoch.leader.map(canLead) != true {
            member.epoch.leader = members.first { $0.epoch === member.epoch && canLead($0) }
            term += 1
            member.epoch.term = Term(term)
        }
        for member in members where member.condition == .running {
            measure(member)
            measureHold(member)
            let shared = SharedAlarms(registry: member.registry, isCurrent: member === member.epoch.leader)
            for action in member.monitor.tick(member.facts, shared: shared, now: now) { perform(action, member) }
            finishSending(member)
        }
    }

    private func isConnected(_ one: Member, _ other: Member) -> Bool {
        guard one.condition == .running, other.condition == .running else { return false }
        return cuts.isEmpty || !cuts.contains([one.id.rawValue, other.id.rawValue])
    }

    private func reaches(_ one: Member, _ other: Member?) -> Bool {
        other.map { $0.epoch === one.epoch && isConnected(one, $0) } ?? false
    }

    private func canLead(_ member: Member) -> Bool {
        let voters = member.epoch.voters
        return member.mayLead && voters.contains(member.id)
            && members.count { voters.contains($0.id) && reaches(member, $0) } * 2 > voters.count
    }

    private func measureHold(_ member: Member) {
        if member === self[1] { member.hold.note(original) }
        for other in members where other.hold != member.hold && reaches(member, other) { member.hold.merge(other.hold) }
        guard member.hold != .lifted || member.facts.isHeld else { return }
        let announcement = member.hold.announcement(isWatched: reaches(member, self[1]))
        member.facts.isHeld = member.hold.cause != nil
        member.facts.holdReason = member.hold.cause.map { "\($0)" }
        member.facts.isHoldAnnounced = announcement != .silent
        member.facts.isHoldUrgent = announcement == .critical
    }

    private func finishSending(_ member: Member) {
        for (notice, due) in member.sending where due <= now {
            let isAccepted = member.reachesChannels && !deadChannels.contains(notice.channel)
            attempts.append(Attempt(notice: notice, sender: member.id.rawValue, time: now, isAccepted: isAccepted))
            member.monitor.notified(channel: notice.channel, error: isAccepted ? nil : "it is down", now: now)
        }
        member.sending.removeAll { $0.due <= now }
    }

    private func measure(_ member: Member) {
        let leader = member.epoch.leader
        if reaches(member, leader) {
            (member.registry, member.term) = (member.epoch.registry, member.epoch.term)
            if member.isApplying { member.applied = LogIndex(UInt64(now.rawValue)) }
        }
        var replica = ReplicaProgress(group: .cluster)
        (replica.isLeader, replica.term) = (member === leader, member.term)
        (replica.commitIndex, replica.appliedIndex) = (member.applied, member.applied)
        if replica.isLeader {
            replica.followers = members.map {
                FollowerReport(node: $0.id, isVoter: true, match: $0.applied, state: .current)
            }
        }
        member.facts.replicas = [replica]
        for other in members where other !== member {
            var link = member.facts.links[other.id] ?? NodeFacts.Link()
            link.isRefused = other.condition == .crashed || other.condition == .stopped
            // Only who was connected at the time hears a goodbye.
            let seen = member.monitor.picture.nodes.first { $0.node == other.id }?.liveness
            link.hasSaidGoodbye = other.condition == .stopped && (seen == .up || seen != nil && link.hasSaidGoodbye)
            member.facts.links[other.id] = link
        }
    }

    private func perform(_ action: HealthAction, _ member: Member) {
        switch action {
        case .send(let heartbeat, let nodes):
            guard !member.isMute else { return }
            for other in members where nodes.contains(other.id) && reaches(member, other) && !random.chance(loss) {
                other.monitor.receive(heartbeat, from: member.id, now: now)
            }
        case .record(let changes):
            let isDone =
                reaches(member, member.epoch.leader) && !refusesChanges
                && changes.allSatisfy { (try? member.epoch.registry.apply($0, at: GroupTime(by: now))) != nil }
            member.monitor.recorded(isDone: isDone, now: now)
        case .notify(let notice):
            let delay: Int = longestSend == 0 ? 0 : random.next(below: longestSend)
            member.sending.append((notice, now + Int64(delay)))
        case .mayLead(let may): member.mayLead = may
        case .leave: (member.hasLeft, member.condition) = (true, .crashed)
        }
    }
}
