import Basics
import ProcessEngine
import RaftCore
import ReplicaCore
import Simulation

/// Adds groups during the run. The operator or `GroupGrowth` asks for them, each node starts its replica when it sees
/// the table, and the leader of group 0 makes the group visible and then lets it serve.
///
/// `SimulatedSlots` owns the table and stores the changes requested here.
final class SimulatedGrowth {
    /// How many instances are created once the added groups have their slots.
    private static let lateInstances = 12
    private static let policy = GrowthPolicy(addsGroups: true, busyPeriod: 600)

    private unowned let world: NodeWorld
    /// How many groups the operator has asked for so far, and when the next ones are wanted, the earliest first.
    private(set) var wanted: Int
    private var times: [Int] = []
    /// How many groups the searches of a node cover, which it keeps on its disk; nil before it has seen a table.
    private var visible: [NodeID: Int] = [:]
    private(set) var isDone: Bool
    private var decision = GroupGrowth()
    /// The table's version, and since when it has had that and the same members.
    private var unchanged: (version: Int64, members: [NodeID], since: Int) = (0, [], 0)

    /// Whether the cluster still has to decide for itself. Meanwhile the operator leaves the slots alone.
    var awaitsLoad: Bool { self.world.options.growsByLoad && self.wanted == self.world.options.foundedGroups }

    init(_ world: NodeWorld) {
        self.world = world
        self.wanted = world.options.foundedGroups
        self.isDone = world.options.addedGroups == 0
    }

    func begin() {
        let options = self.world.options
        self.times = (0..<options.addedGroups).map { _ in self.world.draw(0...(options.faultyTime * 2 / 3)) }.sorted()
        // For a cluster that has shrunk, or needs fewer groups than the run has.
        if options.growsByLoad { self.times = self.times.map { $0 + options.faultyTime + 3_000 } }
    }

    /// Nil for a node that has not seen a table yet, and so may know too few.
    func visibleGroups(at host: SimulatedHost) -> Int? {
        self.world.options.addedGroups == 0 ? self.world.options.foundedGroups : self.visible[host.id]
    }

    /// A node has the newest table.
    func follow(_ table: PlacementTable, at host: SimulatedHost) {
        self.visible[host.id] = table.counts.visible
        for (number, row) in zip(table.groups, table.rows).dropFirst(table.counts.founded) {
            self.world.startReplica(of: number, on: host, founders: row.founders)
        }
    }

    /// The table with a group added or one step closer to serving; nil if no change is needed.
    func nextTable(_ survey: PlacementSurvey) -> PlacementTable? {
        // Founders must not be about to be removed. The membership stays fixed until the new group has all members.
        let isFixed =
            self.world.operators.isIdle && self.world.operators.failing == nil && self.world.placement.isCarriedOut
        let isDue = self.times.first.map { $0 <= self.world.now } ?? false
        let total = self.awaitsLoad ? self.decide(survey, isWaiting: !isFixed) : nil
        if isFixed, isDue || total != nil {
            let count = min(self.times.count, total.map { $0 - self.wanted } ?? 1)
            self.times.removeFirst(count)
            self.wanted += count
        }
        guard survey.table.counts.total < self.wanted else { return survey.afterOpening() }
        var next = survey
        do {
            try next.addGroup(upTo: self.wanted)
            return next.table
        } catch {
            // Refused while a node is down; the operator tries again.
            return survey.afterOpening()
        }
    }

    /// Lets `GroupGrowth` see the run's nodes, leaders and slots, with every group busy. Here each group is on all
    /// nodes, so it is shown the leader and two more.
    private func decide(_ actual: PlacementSurvey, isWaiting: Bool) -> Int? {
        guard let members = self.world.newestLeader(of: .cluster)?.replica.configuration.allMembers else { return nil }
        let now = NodeWorld.epoch + Int64(self.world.now)
        var survey = PlacementSurvey(actual.table, members: members, directory: GroupDirectory(), slots: actual.slots)
        for node in members {
            guard var report = actual.directory.report(of: node) else { continue }
            report.led = report.led.filter { $0.group != .cluster && actual.directory.leader(of: $0.group) == node }
            for place in report.led.indices {
                let voters = ([node] + members.filter { $0 != node }.prefix(2)).sorted()
                report.led[place].members = ClusterConfiguration(voters: voters)
                survey.table[report.led[place].group]?.voters = voters
                survey.table[report.led[place].group]?.isPinned = true
            }
            survey.directory.note(report, from: node, now: now)
        }
        if (self.unchanged.version, self.unchanged.members) != (survey.table.version, members) {
            self.unchanged = (survey.table.version, members, self.world.now)
        }
        let loads = Dictionary(uniqueKeysWithValues: survey.table.groups.map { ($0, 100) })
        let total = self.decision.observe(survey, loads: loads, isWaiting: isWaiting, policy: Self.policy, now: now)
        guard total != nil else { return nil }
        self.world.count(.grownByLoad)
        if members.count <= 3 || !members.allSatisfy({ self.world.host($0).isUp })
            || Int64(self.world.now - self.unchanged.since) < Self.policy.busyPeriod
        {
            self.world.violation("groups are added only for more than three nodes that have stayed: \(members)")
        }
        return total
    }

    /// Faults may keep groups from serving until clients have done all they planned. So some more instances follow.
    func useAddedGroups(_ survey: PlacementSurvey) {
        guard !self.isDone, self.world.clients.isDeployed, survey.slotsToMove == 0,
            survey.table.counts.serving == self.world.options.instanceGroups
        else { return }
        self.isDone = true
        self.world.count(.groupsAdded)
        for number in 0..<Self.lateInstances {
            let command = Command.createInstance(
                .init(
                    definition: .processID(SimulatedModels.timer.rawValue, version: nil),
                    variables: .one("late", "\(number)")
                )
            )
            let check = { [unowned self] (outcome: CallOutcome) in
                guard case .answered(let answer) = outcome, answer.createdInstance == nil else { return }
                self.world.violation("a group that serves has all definitions: a creation came to \(answer)")
            }
            if number % 3 == 0 {
                self.world.clients.once(command, check)
            } else {
                self.world.clients.insist(command, key: "late-\(number)", check)
            }
        }
    }
}

extension NodeWorld {
    /// Starts the replica of an added group on a running node. If it cannot now, a later check does.
    fileprivate func startReplica(of number: GroupID, on host: SimulatedHost, founders: [NodeID]) {
        guard host.isUp, host.group(number) == nil, host.pausedUntil <= self.now, !self.isHung(host), !host.isDiskFull
        else { return }
        let seed = self.random.next()
        self.attempt(on: host) { try host.add(number, founders: founders, seed: seed, now: self.now) }
        guard let group = host.group(number) else { return }
        self.begin(group, on: host)
        guard host.isUp else { return }
        let reminders: [ReplicaInput] = host.presence?.reminders ?? []
        self.step(host, group, [.mayLead(host.right.mayLead)] + reminders)
    }
}
