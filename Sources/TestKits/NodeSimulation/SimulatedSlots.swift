import Basics
import ProcessEngine
import RaftCore
import Records
import ReplicaCore
import Simulation
import StateStore

/// The slots of a simulation with several instance groups. The leader of group 0 moves them with `PlacementSurvey`, as
/// on real nodes. An operator drains one group, and sometimes unbalances the slots so that there is more to move.
///
/// All state here is derived from committed events.
final class SimulatedSlots {
    /// One of each runs at a time.
    private enum Job: Hashable {
        case table
        case move
        case retirement(GroupID)
    }

    private static let patience = 3_000

    private unowned let world: NodeWorld
    /// Includes those that will be added.
    private let groups: [GroupID]
    /// What each group knows, group 0 included.
    private var known: [GroupID: SlotTable] = [:]
    private var table: PlacementTable
    private var retired: Set<GroupID> = []
    /// The group that the operator drains, and from when on.
    private var drain: (group: GroupID, time: Int)?
    private var jobs: Set<Job> = []

    init(_ world: NodeWorld) {
        self.world = world
        self.groups = world.instanceCheckers.map(\.group)
        let founders = world.hosts.prefix(world.options.founders).map(\.id)
        self.table = PlacementTable(voters: Array(repeating: founders, count: world.options.foundedGroups))
    }

    /// As group 0 has them.
    var counts: GroupCounts { self.table.counts }

    private func slots(of group: GroupID) -> SlotTable { self.known[group] ?? SlotTable(founded: self.counts.founded) }

    /// The group that serves a correlation key, as group 0 knows.
    func owner(of key: String) -> GroupID {
        self.slots(of: EngineGroups.cluster).run(of: Slot(of: key, tenantID: defaultTenantID)).group
    }

    func begin() {
        guard self.groups.count > 1 else { return }
        for number in self.world.groupNumbers {
            self.world.checkers[number]?.onEvent { [unowned self] in self.note($0, in: number) }
            self.world.checkers[number]?.findReceipts { [unowned self] id in
                let others = self.groups.filter { $0 != number }
                let receipts = others.compactMap { self.world.checkers[$0]?.events.receipts[id] }
                // A repeated activation whose jobs are no longer held gets new ones, from the added group that owns its
                // key by then.
                let isAdded = Int(number.rawValue) > self.world.options.foundedGroups
                return receipts.first { !isAdded || $0.activations == nil }
            }
        }
        // A single server keeps the slots of its first start.
        guard self.world.placement.isInUse else { return }
        let time = self.world.options.faultyTime
        self.drain = (self.groups[self.world.draw(1...(self.groups.count - 1))], self.world.draw((time / 3)...time))
        self.reconcile()
    }

    // MARK: Moves

    private var survey: PlacementSurvey {
        var directory = GroupDirectory()
        for host in self.world.hosts where host.isUp {
            let led = host.groups.filter(\.isLeader).map { group in
                let replica = group.replica
                return GroupReport(
                    group.number,
                    term: replica.term,
                    index: replica.appliedIndex,
                    members: replica.configuration
                )
            }
            let visible = self.world.growth.visibleGroups(at: host) ?? self.counts.founded
            let report = NodeReport(version: self.table.version, visibleGroups: visible, led: led)
            directory.note(report, from: host.id, now: NodeWorld.epoch + Int64(self.world.now))
        }
        let members = self.world.hosts.filter { !$0.isGone }.map(\.id)
        return PlacementSurvey(
            self.table,
            members: members,
            directory: directory,
            slots: self.slots(of: EngineGroups.cluster)
        )
    }

    private func reconcile() {
        self.world.plan(after: self.world.draw(100...300)) { [unowned self] in self.reconcile() }
        let survey = self.survey
        // A node whose replica of group 0 is behind goes on routing by what it knew.
        let newest = self.world.checkers[EngineGroups.cluster]?.highestApplied
        for host in self.world.hosts where host.group(EngineGroups.cluster)?.replica.appliedIndex == newest {
            self.world.gateway.follow(survey, at: host)
            self.world.growth.follow(survey.table, at: host)
        }
        self.world.growth.useAddedGroups(survey)
        guard let leader = self.world.newestLeader(of: EngineGroups.cluster), leader.replica.isReady else { return }
        let host = leader.host
        if let next = self.world.growth.nextTable(survey) ?? self.afterOperator(survey) ?? survey.afterNextSlotMove() {
            self.store(next, at: host)
        }
        if let move = survey.slotMoveInProgress { self.ask(.moveSlots(move), as: .move, at: host) {} }
        for group in survey.retiringGroups {
            self.ask(.retireGroup(group), as: .retirement(group), at: host) { [unowned self] in
                var next = self.table
                if next.retiredGroups.insert(group).inserted { self.store(next, at: host) }
            }
        }
    }

    /// The table as the operator wants it; nil if no change is needed.
    private func afterOperator(_ survey: PlacementSurvey) -> PlacementTable? {
        guard !self.world.growth.awaitsLoad else { return nil }
        var next = survey.table
        let serving = GroupCounts.groups(next.counts.serving)
        if let drain = self.drain, drain.time <= self.world.now, serving.contains(drain.group),
            next.drainedGroups.insert(drain.group).inserted
        {
            return next
        }
        guard survey.slotMoveInProgress == nil, self.world.chance(300) else { return nil }
        // Pick slots that are in use.
        let slot = Slot(of: self.world.messages.someKey(), tenantID: defaultTenantID)
        var run = survey.slots.run(of: slot)
        run.slots = ((slot.number - 2_000)..<(slot.number + 2_000)).clamped(to: run.slots)
        let targets = serving.filter { $0 != run.group && !next.drainedGroups.contains($0) }
        guard !targets.isEmpty else { return nil }
        next.slotMove = SlotMove(run, to: targets[self.world.random.next(below: targets.count)])
        return next
    }

    private func store(_ next: PlacementTable, at host: SimulatedHost) {
        let layout = ClusterLayoutRecord(version: next.version + 1, counts: next.counts, content: next.content)
        self.ask(.changeLayout(layout), as: .table, at: host) {}
    }

    /// A failure is retried by the next check.
    private func ask(_ command: Command, as job: Job, at host: SimulatedHost, onSuccess: @escaping () -> Void) {
        guard self.jobs.insert(job).inserted else { return }
        self.world.gateway.submit(command, key: nil, at: host, timeLimit: Self.patience) { [unowned self] outcome in
            self.jobs.remove(job)
            if case .answered(.done) = outcome { onSuccess() }
        }
    }

    // MARK: Checks

    private func note(_ event: Event, in group: GroupID) {
        switch event.content {
        case let assigned as SlotsAssigned:
            var slots = self.slots(of: group)
            slots.learn(assigned.run)
            self.known[group] = slots
            if assigned.run.group == group { self.checkIsOnlyServer(assigned.run) }
        case let changed as LayoutChanged where group == EngineGroups.cluster:
            let row = changed.row
            do {
                self.table = try PlacementTable(version: row.version, counts: row.counts, content: row.content)
            } catch {
                self.world.violation("a stored placement can be read: \(error)")
            }
        case let published as MessagePublished:
            let slot = Slot(of: published.row.correlationKey, tenantID: published.row.tenantID)
            if self.slots(of: group).run(of: slot).group != group {
                self.world.violation("a message is published in its slot: \(published.row.key) is not")
            }
        case is GroupRetired:
            self.retired.insert(group)
            self.world.count(.groupRetired)
        case let created as InstanceCreated where self.retired.contains(group):
            self.world.violation("a retired group takes no instances: \(created.row.key) begins")
        default: self.world.messages.note(event)
        }
    }

    /// Checks that all other groups released these slots before this one got them.
    private func checkIsOnlyServer(_ run: SlotRun) {
        self.world.count(.slotMove)
        for checker in self.world.instanceCheckers where checker.group != run.group {
            let other = checker.group
            checker.whenRead(through: checker.highestCommit) { [unowned self] _ in
                // In a later epoch they have moved on meanwhile.
                for held in self.slots(of: other).runs
                where held.group == other && held.epoch <= run.epoch && held.slots.overlaps(run.slots) {
                    self.world.violation("a slot is served by at most one group: \(run) beside \(held)")
                }
            }
        }
    }

    /// Whether the slots are balanced, the drained group has retired, and nothing is in flight between groups.
    var isAtRest: Bool {
        guard self.groups.count > 1 else { return true }
        if let drain = self.drain, !self.table.retiredGroups.contains(drain.group) { return false }
        return self.survey.slotsToMove == 0
            && self.groups.allSatisfy { (try? self.world.newestLeader(of: $0)?.state.openLinks().isEmpty) ?? false }
    }

    var restlessness: String {
        let survey = self.survey
        return "\(survey.slotsToMove) slots to move, in progress \(String(describing: survey.slotMoveInProgress)), "
            + "\(self.counts), drained \(self.table.drainedGroups.sorted()), retired \(self.retired.sorted())"
    }

    /// Every slot is served by exactly the group that group 0 names.
    func checkAtTheEnd() {
        let wanted = self.slots(of: EngineGroups.cluster).runs
        for group in self.groups {
            let served = self.slots(of: group).runs.filter { $0.group == group }
            let given = wanted.filter { $0.group == group }
            if served != given {
                self.world.violation("every slot is served by one group: \(group) has \(served), not \(given)")
            }
        }
        if self.retired != self.table.retiredGroups {
            self.world.violation("only drained groups retire: \(self.restlessness)")
        }
    }
}
