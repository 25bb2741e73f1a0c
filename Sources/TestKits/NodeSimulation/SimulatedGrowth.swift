import Identifiers
import ProcessEngine
import RaftCore
import Randomness
import ReplicaCore
import Simulation

/// Adds groups during the run. The operator adds them one at a time with `PlacementSurvey`, each node starts its
/// replica when it sees the table, and the leader of group 0 makes the group visible and then lets it serve.
///
/// `SimulatedSlots` owns the table and stores the changes requested here.
final class SimulatedGrowth {
    /// How many instances are created once the added groups have their slots.
    private static let lateInstances = 12

    private unowned let world: NodeWorld
    /// How many groups the operator has asked for so far, and when the next ones are wanted, the earliest first.
    private(set) var wanted: Int
    private var times: [Int] = []
    /// How many groups the searches of a node cover, which it keeps on its disk; nil before it has seen a table.
    private var visible: [NodeID: Int] = [:]
    private(set) var isDone: Bool

    init(_ world: NodeWorld) {
        self.world = world
        self.wanted = world.options.foundedGroups
        self.isDone = world.options.addedGroups == 0
    }

    func begin() {
        let options = self.world.options
        self.times = (0..<options.addedGroups).map { _ in self.world.draw(0...(options.faultyTime * 2 / 3)) }.sorted()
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
        if let time = self.times.first, time <= self.world.now, self.world.operators.isIdle,
            self.world.operators.failing == nil, self.world.placement.isCarriedOut
        {
            self.times.removeFirst()
            self.wanted += 1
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
