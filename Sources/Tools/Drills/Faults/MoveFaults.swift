import JSON
import ProcessKit

/// Moves of replicas and of slots, each interrupted by `kill -9` at one of its steps.
extension FaultInjector {
    /// The node to kill. For slots, source and target are the leaders of the two groups, and `leader` is group 0's.
    private enum Victim: String, CaseIterable {
        case source, target, leader
    }

    private static let placementPath = "/thalweg/v1/cluster/placement"
    /// The group whose replica moves.
    private static let movedGroup: Int64 = 2
    /// A step may be missed, in which case another move is tried.
    private static let movesPerStep = 3
    /// Enough messages that a group's share takes more than one step of a move to copy.
    private static let keptMessages = 8_000

    /// Kills each party of a move at each of its steps, in a move of its own. Slow links make the steps last.
    func killDuringMoves(_ plan: FaultPlan, _ record: inout FaultRecord) throws {
        record.target = "source, target and leader at each step of a move"
        record.nodes = []
        self.begin(&record)
        let began = record.began
        // Each kill is only a part of this fault.
        defer { (record.began, record.ended) = (began, nil) }
        let published = self.publishKeptMessages(round: 1, expecting: 200)
        record.prove("\(published) messages are kept", published == Self.keptMessages)
        self.awaitPlacement("every group has its replicas", &record) { _ in true }
        try self.setAllLinks(LinkCondition(delay: plan.delay))
        defer { try? self.setAllLinks(.good) }
        try self.strike(each: MoveStep.ofReplicas, of: "a replica", &record) { step, victim, record in
            try self.moveReplica(killing: victim, at: step, plan, &record)
        }
        try self.strike(each: MoveStep.ofSlots, of: "slots", &record) { step, victim, record in
            try self.moveSlots(killing: victim, at: step, plan, &record)
        }
        try self.setAllLinks(.good)
        // The id of a buffered message cannot be used again.
        let kept = self.publishKeptMessages(round: 2, expecting: 409)
        record.prove("\(kept) of them are still in their slots", kept == published)
    }

    /// Records for each step and victim whether the kill took place.
    /// - Parameter move: runs one move, and returns the node that it killed; nil if it missed the step.
    private func strike(
        each steps: [MoveStep],
        of what: String,
        _ record: inout FaultRecord,
        by move: (MoveStep, Victim, inout FaultRecord) throws -> Int?
    ) throws {
        for step in steps {
            for victim in Victim.allCases {
                var killed: Int?
                for _ in 0..<Self.movesPerStep where killed == nil && !self.isAborted.value {
                    killed = try move(step, victim, &record)
                }
                let outcome = killed.map { "struck, node \($0 + 1)" } ?? "missed"
                let text = "move of \(what), step '\(step.rawValue)', \(victim.rawValue): \(outcome)"
                self.note(text)
                record.prove(text, killed != nil)
            }
        }
    }

    private func moveReplica(
        killing victim: Victim,
        at step: MoveStep,
        _ plan: FaultPlan,
        _ record: inout FaultRecord
    ) throws -> Int? {
        let group = Self.movedGroup
        let (leader, old, new) = try self.partiesOfNextMove(of: group)
        try self.changePlacement("move", #"{"group":\#(group),"from":\#(old),"to":\#(new)}"#, at: leader)
        var killed: Int?
        // The leader is the first to know of each step.
        _ = waitFor(seconds: Self.moveLimit, every: 0.005) { () -> Bool? in
            let placement = self.cluster.ask(Self.placementPath, of: leader)
            let seen = MoveStep.ofReplica(of: group, from: old, to: new, in: placement)
            guard seen == step else { return seen == .removal || self.isAborted.value ? false : nil }
            switch victim {
            case .source: killed = self.node(withID: old)
            case .target: killed = self.node(withID: new)
            case .leader: killed = self.node(withID: placement.row(of: group).integer("leader"))
            }
            return killed != nil
        }
        if let killed { try self.kill(plan, [killed], &record) }
        self.awaitPlacement("group \(group) has moved from node \(old) to node \(new)", &record) { placement in
            MoveStep.ofReplica(of: group, from: old, to: new, in: placement) == .removal
        }
        return killed
    }

    /// The node that leads a group, the id of a follower, and the id of a node that has no files of the group.
    private func partiesOfNextMove(of group: Int64) throws -> (leader: Int, old: Int64, new: Int64) {
        let parties = waitFor(seconds: Self.returnLimit, every: 0.2) { () -> (leader: Int, old: Int64, new: Int64)? in
            let row = self.cluster.ask(Self.placementPath, of: 0).row(of: group)
            let voters = row.numbers("voters")
            let spare = self.cluster.present.map { self.cluster.member($0) }.first { member in
                !voters.contains(Int64(member.id)) && Files.names(in: "\(member.data)/state/\(group)").isEmpty
            }
            guard let spare, let leader = self.node(withID: row.integer("leader")),
                let old = voters.first(where: { $0 != row.integer("leader") })
            else { return nil }
            return (leader: leader, old: old, new: Int64(spare.id))
        }
        guard let parties else { throw DrillFailure("Group \(group) has no leader, or every node has a replica of it") }
        return parties
    }

    /// Adds a group, or drains the one that was added last: either moves several ranges of slots.
    private func moveSlots(
        killing victim: Victim,
        at step: MoveStep,
        _ plan: FaultPlan,
        _ record: inout FaultRecord
    ) throws -> Int? {
        let groups = self.cluster.ask(Self.placementPath, of: 0)["groups"].arrayValue ?? []
        let planner = self.cluster.ask("/thalweg/v1/cluster/status", of: 0).row(of: 0).integer("leader")
        if groups.count > self.cluster.settings.groups, groups.last?.text("state") == "serving" {
            try self.changePlacement("drain-group", #"{"group":\#(groups.count)}"#, at: 0)
        } else {
            try self.changePlacement("groups", #"{"total":\#(groups.count + 1)}"#, at: 0)
        }
        var killed: Int?
        if let leaders = self.awaitSlotMove(at: step) {
            switch victim {
            case .source: killed = leaders.source
            case .target: killed = leaders.target
            case .leader: killed = self.node(withID: planner)
            }
        }
        if let killed { try self.kill(plan, [killed], &record) }
        self.awaitPlacement("all slots have arrived", &record) { _ in true }
        return killed
    }

    /// The nodes that lead the two groups of a move of slots, once one is at this step; nil if all are over before.
    private func awaitSlotMove(at step: MoveStep) -> (source: Int, target: Int)? {
        var leaders: (source: Int, target: Int)?
        var seen: [Int64: MoveStep] = [:]
        _ = waitFor(seconds: Self.moveLimit, every: 0.005) { () -> Bool? in
            let placement = self.cluster.ask(Self.placementPath, of: 0)
            if placement["isSettled"].boolValue == true || self.isAborted.value { return false }
            guard let move = placement["slotMoves"].arrayValue?.first, move.text("state") == "moving",
                let first = move.integer("firstSlot"),
                let source = self.node(withID: placement.row(of: move.integer("from")).integer("leader")),
                let target = self.node(withID: placement.row(of: move.integer("to")).integer("leader"))
            else { return nil }
            // Only one group gives slots away at a time, so the sum over all is its phase.
            let now = MoveStep.ofSlots(phase: self.metricSum("thalweg_slot_move_phase", of: source), after: seen[first])
            seen[first] = now
            guard now == step else { return nil }
            leaders = (source: source, target: target)
            return true
        }
        return leaders
    }

    /// The index of the member that the cluster knows by this id.
    func node(withID id: Int64?) -> Int? {
        self.cluster.present.first { Int64(self.cluster.member($0).id) == id }
    }

    /// Uses the API, because the first step would be over before a command line had exited.
    private func changePlacement(_ action: String, _ body: String, at node: Int) throws {
        let request = HTTPRequest.post("\(Self.placementPath)/\(action)", body)
        var last = "no answer"
        let isTaken = waitFor(seconds: Self.returnLimit, every: 0.5) { () -> Bool? in
            guard let reply = try? HTTPConnection.send(request, to: self.cluster.addresses[node]) else { return nil }
            last = reply.text
            return reply.isSuccess ? true : nil
        }
        guard isTaken == true else { throw DrillFailure("The change \(action) \(body) failed: \(last)") }
    }

    private func setAllLinks(_ condition: LinkCondition) throws {
        for from in 0..<self.nodes {
            for to in 0..<self.nodes where from != to { try self.cluster.network.set(condition, from: from, to: to) }
        }
    }

    /// Publishes messages without subscribers, the same ones in each round.
    /// - Returns: how many got the status.
    private func publishKeptMessages(round: Int, expecting status: Int) -> Int {
        var client = RetryingClient(
            addresses: self.cluster.addresses,
            node: 0,
            stopwatch: self.stopwatch,
            ledger: Ledger()
        )
        let deadline = self.stopwatch.seconds + 4 * Self.moveLimit
        let isOver = { self.isAborted.value || self.stopwatch.seconds > deadline }
        var count = 0
        for number in 0..<Self.keptMessages where !isOver() {
            let body = #"{"name":"drill-kept","correlationKey":"\#(number)","messageId":"1","timeToLive":86400000}"#
            let key = "drill-kept-\(round)-\(number)"
            let outcome = client.settle(.post("/v2/messages/publication", body, idempotencyKey: key), isOver: isOver)
            if case .answered(let reply, _) = outcome, reply.status == status { count += 1 }
        }
        return count
    }
}
