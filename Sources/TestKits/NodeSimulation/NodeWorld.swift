import Basics
import ProcessEngine
import RaftCore
import RaftLog
import ReplicaCore
import SQLite
import SimulatedDisk
import Simulation
import StateStore

/// A deterministic, single-threaded simulation of whole nodes: the production log, state, replica and engine on disks
/// that lose power, with a faulty network, clocks, clients and workers.
///
/// Everything is a timed event. Event order and all randomness come from the seed, so the same seed gives the same run
/// on every machine.
final class NodeWorld: SimulatedWorld {
    /// True time at the start of a run.
    static let epoch: WallTime = 1_800_000_000_000
    /// How far a node's clock may be off while the node may lead.
    static let clockBound: Int64 = 200

    struct Link: Hashable {
        var from: NodeID
        var to: NodeID
    }

    let options: NodeSimulationOptions
    var report: ScenarioReport
    var random: SplitMix64
    private(set) var hosts: [SimulatedHost] = []
    private(set) var checkers: [GroupID: GroupChecker] = [:]
    var now = 0
    /// The cut links, one per direction.
    var cuts: Set<Link> = []
    private(set) var isHealing = false
    /// A node that a check has stopped. A restart scheduled after an earlier crash must not bring it back.
    var heldDown: NodeID?
    /// When a member with a corrupted state last sent a report about it, which may still be in flight.
    var lastWrongReport = -NodeWorld.reportTime
    static let reportTime = 20_000
    /// Faults tried so far.
    var injected = 0
    private(set) var trace = TraceHash()
    var queue = EventQueue<() -> Void>()
    private(set) lazy var gateway = SimulatedGateway(self)
    private(set) lazy var clients = SimulatedClients(self)
    private(set) lazy var operators = SimulatedOperator(self)
    private(set) lazy var placement = SimulatedPlacement(self)
    private(set) lazy var slots = SimulatedSlots(self)
    private(set) lazy var growth = SimulatedGrowth(self)
    private(set) lazy var searches = SimulatedSearches(self)
    private(set) lazy var messages = SimulatedMessages(self)
    private(set) lazy var health = SimulatedHealth(self)
    private(set) lazy var dates = SimulatedDates(self)

    init(_ options: NodeSimulationOptions) {
        self.options = options
        self.report = ScenarioReport(seed: options.seed)
        self.random = SplitMix64(seed: options.seed)
        let founders = (1...options.founders).map { NodeID(UInt64($0)) }
        for id in founders { self.hosts.append(SimulatedHost(id, founders: founders, options: options)) }
        for group in self.groupNumbers { self.checkers[group] = self.makeChecker(group) }
    }

    private func makeChecker(_ group: GroupID) -> GroupChecker {
        let checker = GroupChecker(group: group) { [unowned self] in self.violation($0) }
        checker.isExcused = { [unowned self] in self.operators.failing?.id == $0 }
        checker.onTimer { [unowned self] due in
            // Group time is the leader's clock, which may be off by no more than the bound and a little drift.
            let time = GroupTime(by: NodeWorld.epoch + Int64(self.now))
            if time < due + -(NodeWorld.clockBound + 50) {
                self.violation("timers are never early: one is due at \(due) and triggered at true time \(time)")
            }
        }
        return checker
    }

    var groupNumbers: [GroupID] { self.options.groupNumbers }

    /// Without those that the operator has not asked for yet.
    var presentGroups: [GroupID] { self.options.groupNumbers(through: self.growth.wanted) }

    var instanceCheckers: [GroupChecker] {
        self.groupNumbers.filter { $0 != EngineGroups.cluster }.compactMap { self.checkers[$0] }
    }

    /// The checker of the group that has the instance with this business ID.
    func checker(ofInstance name: String) -> GroupChecker? {
        self.instanceCheckers.first { $0.events.instanceByBusinessID[name] != nil }
    }

    func checker(of key: Key) -> GroupChecker? { self.checkers[key.group ?? EngineGroups.instances] }

    /// Runs a phase with faults and one without, in which everything must settle.
    static func run(_ options: NodeSimulationOptions) -> ScenarioReport {
        let world = NodeWorld(options)
        world.runFaultyPhase()
        if world.report.violations.isEmpty { world.runHealingPhase() }
        if world.report.violations.isEmpty, options.hasAlarms { world.health.checkAtTheEnd() }
        if world.report.violations.isEmpty, options.hasAlarms { SimulatedStops(world: world).check() }
        world.finish()
        return world.report
    }

    // MARK: Phases

    private func runFaultyPhase() {
        if self.options.isAlone { self.count(.alone) }
        for host in self.hosts { self.start(host) }
        self.planFault()
        self.clients.begin()
        self.placement.begin()
        self.growth.begin()
        self.slots.begin()
        self.searches.begin()
        self.dates.begin()
        self.run(until: self.options.faultyTime) { false }
    }

    /// Stops all faults; from then on there must be a leader, every instance must end, and all states be equal.
    private func runHealingPhase() {
        self.isHealing = true
        self.healAll()
        self.clients.heal()
        let end = self.now + self.options.healingTime
        let isWhole = self.run(until: end) { self.hasConverged }
        if !isWhole, self.report.violations.isEmpty {
            self.violation("liveness: the healed cluster did not come to rest; \(self.summary)")
        }
        if self.report.violations.isEmpty { self.clients.checkAtTheEnd() }
    }

    private var hasConverged: Bool {
        guard self.clients.isAtRest, self.dates.isAtRest else { return false }
        if self.placement.isInUse, !self.operators.isIdle || !self.placement.isCarriedOut { return false }
        for number in self.groupNumbers {
            guard let leader = self.newestLeader(of: number), leader.replica.isReady,
                let checker = self.checkers[number], checker.events.unfinishedCount == 0
            else { return false }
            let index = leader.replica.appliedIndex
            guard index >= checker.highestCommit else { return false }
            for member in leader.replica.configuration.allMembers {
                let host = self.host(member)
                guard !host.isGone else { continue }
                guard let group = host.group(number), group.replica.appliedIndex == index, !group.isRotten,
                    group.replica.digest == leader.replica.digest, !group.replica.hasUnsaved
                else { return false }
            }
        }
        return self.growth.isDone && self.slots.isAtRest
    }

    /// A group's leader; if several nodes think that they lead, the one with the newest term.
    func newestLeader(of number: GroupID) -> HostedGroup? {
        self.hosts.compactMap { $0.group(number) }.filter(\.isLeader)
            .max { $0.replica.term < $1.replica.term }
    }

    func finish() {
        self.report.trace = self.trace.value
        self.report.simulatedTime = self.now
        for number in self.groupNumbers {
            guard let checker = self.checkers[number] else { continue }
            self.report.elections += checker.elections
            self.report.committed += Int(checker.highestCommit.rawValue)
        }
        // Breaks the reference cycle between the world and its scheduled events.
        self.queue = EventQueue()
        for host in self.hosts { host.crash(.losesNothing) }
        self.gateway.clear()
        self.health.clear()
    }

    var summary: String {
        let hosts = self.hosts.map { host -> String in
            guard host.isUp else { return "\(host.id) \(host.isGone ? "gone" : "down")" }
            let groups = host.groups.map { group in
                "group \(group.number) \(group.replica.role) of term \(group.replica.term), "
                    + "commit \(group.replica.commitIndex), applied \(group.replica.appliedIndex), "
                    + "members \(group.replica.configuration.voters) \(group.replica.configuration.learners)"
                    + (group.replica.damage.map { ", damaged: \($0.reason)" } ?? "")
                    + (group.replica.block.map { ", stuck at \($0.index)" } ?? "")
                    + (group.isRotten ? ", rotten" : "")
            }
            return "\(host.id): " + groups.joined(separator: "; ")
        }
        let slots = self.options.instanceGroups > 1 ? [self.slots.restlessness] : []
        return (hosts + [self.clients.restlessness] + slots).joined(separator: " | ")
    }

    // MARK: Events

    /// Schedules an action.
    func plan(after delay: Int, _ body: @escaping () -> Void) { self.queue.plan(body, at: self.now + max(0, delay)) }

    /// Schedules an action on a node. It is dropped if the node stops first, and postponed while it is paused.
    func plan(on host: SimulatedHost, after delay: Int, _ body: @escaping () -> Void) {
        let life = host.life
        self.plan(after: delay) { [unowned self] in
            guard host.life == life, host.isUp else { return }
            guard host.pausedUntil <= self.now else {
                self.plan(on: host, after: host.pausedUntil - self.now, body)
                return
            }
            body()
        }
    }

    /// - Returns: whether it was done before `end`.
    @discardableResult
    func run(until end: Int, _ isDone: () -> Bool) -> Bool {
        var world = self
        return world.runEvents(until: end) { _ in isDone() }
    }

    var hasViolation: Bool { !self.report.violations.isEmpty }

    func handle(_ event: () -> Void) {
        self.trace.add(UInt64(self.now))
        event()
    }

    func note(_ number: UInt64) { self.trace.add(number) }

    func violation(_ sentence: String) {
        guard self.report.violations.count < 20 else { return }
        self.report.violations.append("seed \(self.options.seed), \(self.now) ms: \(sentence)")
    }

    func count(_ fault: FaultKind) { self.report.count(fault) }
    func count(_ path: WritableKeyPath<ScenarioReport, Int>) { self.report[keyPath: path] += 1 }

    // MARK: Randomness

    func draw(_ range: ClosedRange<Int>) -> Int { range.lowerBound + self.random.next(below: range.count) }

    var lossChance: Int { self.isDisabled(.loss) ? 0 : self.options.lossChance }
    var duplicateChance: Int { self.isDisabled(.duplication) ? 0 : self.options.duplicateChance }
    /// Whether the power may go while a node starts.
    var mayCutAtStart: Bool { !self.isDisabled(.crashAtWrite) }

    private func isDisabled(_ kind: FaultKind) -> Bool { self.options.scenario.disabledFaults.contains(kind) }

    /// Never in the healing phase.
    func chance(_ thousandths: Int) -> Bool { !self.isHealing && self.random.next(below: 1_000) < thousandths }

    func host(_ id: NodeID) -> SimulatedHost { self.hosts[Int(id.rawValue) - 1] }

    /// A random node that has not been removed, whether up or down.
    func anyHost() -> SimulatedHost {
        let present = self.hosts.filter { !$0.isGone }
        return present[self.random.next(below: present.count)]
    }

    /// The leader of a group as an operator would find it.
    func leaderHost(_ group: GroupID) -> SimulatedHost? {
        let leaders = self.hosts.filter { $0.group(group)?.isLeader ?? false }
        return leaders.isEmpty ? nil : leaders[self.random.next(below: leaders.count)]
    }

    /// A new node with an empty folder.
    func addHost() -> SimulatedHost {
        let host = SimulatedHost(NodeID(UInt64(self.hosts.count + 1)), founders: [], options: self.options)
        self.hosts.append(host)
        return host
    }
}
