import Basics
import ProcessEngine
import RaftCore
import ReplicaCore
import Simulation
import StateMachine
import StateStore

/// An operator who adds and removes nodes and replaces those whose disk is lost. It does one task at a time, and
/// retries each step until it succeeds in every group that does not follow automatically.
final class SimulatedOperator {
    private static let mostVoters = 5
    /// Distinct from the request IDs of any node.
    private static let requests = GatewayID(.local, incarnation: 0)

    private unowned let world: NodeWorld
    private var steps: [(group: GroupID, change: MemberChange)] = []
    /// The node to stop once the task is done.
    private var leaving: SimulatedHost?
    /// The node whose log is damaged, detected or not.
    private(set) var failing: SimulatedHost?
    private var request: RequestID?
    private var lastRequest: UInt64 = 0
    /// By group: the index from which a member knows of the last completed change.
    private var settled: [GroupID: LogIndex] = [:]

    init(_ world: NodeWorld) { self.world = world }

    private var groups: [GroupID] { self.world.placement.isInUse ? [.cluster] : self.world.groupNumbers }

    func newRequest() -> RequestID {
        self.lastRequest += 1
        return .gateway(Self.requests, sequence: self.lastRequest)
    }

    /// Begins a task unless one is in progress.
    func begin(_ fault: FaultKind) {
        guard self.steps.isEmpty, self.leaving == nil, self.failing == nil, self.world.placement.isCarriedOut,
            let host = self.world.leaderHost(EngineGroups.instances),
            let group = host.group(EngineGroups.instances), !group.replica.configuration.isJoint
        else { return }
        let voters = group.replica.configuration.voters
        if fault == .diskLoss {
            if self.isSettled { self.replaceDisk(among: voters) }
        } else {
            self.changeMembers(voters)
        }
        if !self.steps.isEmpty {
            self.world.count(fault)
            self.advance()
        }
    }

    /// A disk is lost with its node: another node takes its place, under another id.
    private func replaceDisk(among voters: [NodeID]) {
        guard voters.count >= 3 else { return }
        let victim = self.world.host(voters[self.world.random.next(below: voters.count)])
        guard victim.isUp else { return }
        // Some disks first show their failure as a bit flip in the log.
        if self.world.random.next(below: 3) == 0, victim.flipLog(place: self.world.random.next()) {
            self.failing = victim
            return self.world.count(.logFlip)
        }
        self.lose(victim)
    }

    /// The node's votes and acknowledgements may be lost, so it never comes back.
    private func lose(_ victim: SimulatedHost) {
        self.failing = nil
        victim.isGone = true
        self.world.end(victim)
        let fresh = self.join()
        for group in self.groups {
            self.steps += [
                (group, .addLearner(fresh, address: "node-\(fresh):1")), (group, .promote(fresh)),
                (group, .remove(victim.id)),
            ]
        }
    }

    /// A node has detected damage in its log.
    func noticedDamagedLog(of host: SimulatedHost) {
        guard self.failing === host else { return }
        self.world.count(.logFlipFound)
        self.lose(host)
        self.advance()
    }

    /// The damaged page was overwritten before it was read.
    func foundSoundLog(of host: SimulatedHost) { if self.failing === host { self.failing = nil } }

    /// Whether every member durably knows the membership. Until then a removed or lost node may be the only one that
    /// knows, and the others may need its vote, so it must not be destroyed yet. Also, with three nodes, one lost and
    /// one damaged leave no majority.
    private var isSettled: Bool {
        // Nobody repairs the state of a node that was removed, so in the end the operator stops waiting for that.
        let removed = self.world.isHealing ? self.leaving : nil
        if self.world.isAnyDamaged(except: removed) || !self.world.placement.isCarriedOut { return false }
        for group in self.world.presentGroups {
            guard let leader = self.world.leaderHost(group)?.group(group), !leader.replica.configuration.isJoint else {
                return false
            }
            for member in leader.replica.configuration.allMembers {
                guard let state = self.world.host(member).group(group)?.state,
                    state.durableAppliedIndex >= self.world.placement.seen[group]?.index ?? self.settled[group] ?? 0
                else { return false }
            }
        }
        return true
    }

    private func changeMembers(_ voters: [NodeID]) {
        if voters.count < Self.mostVoters, self.world.random.next(below: 2) == 0 {
            let fresh = self.join()
            for group in self.groups {
                self.steps += [(group, .addLearner(fresh, address: "node-\(fresh):1")), (group, .promote(fresh))]
            }
            return
        }
        let old = voters[self.world.random.next(below: voters.count)]
        if self.world.random.next(below: 2) == 0 {
            let fresh = self.join()
            for group in self.groups {
                self.steps += [
                    (group, .addLearner(fresh, address: "node-\(fresh):1")), (group, .replaceVoter(old, by: fresh)),
                ]
            }
        } else {
            guard voters.count > 3 else { return }
            for group in self.groups {
                self.steps.append((group, .remove(old)))
            }
        }
        self.leaving = self.world.host(old)
    }

    private func join() -> NodeID {
        let host = self.world.addHost()
        self.world.start(host)
        return host.id
    }

    private func advance() {
        guard let step = self.steps.first else {
            if let leaving = self.leaving {
                guard self.isSettled else {
                    self.world.plan(after: 500) { [unowned self] in if self.steps.isEmpty { self.advance() } }
                    return
                }
                self.leaving = nil
                leaving.isGone = true
                self.world.end(leaving)
            }
            return
        }
        self.world.plan(after: 100 + self.world.random.next(below: 300)) { [unowned self] in
            self.advanceLater(step.group, step.change)
        }
    }

    private func advanceLater(_ number: GroupID, _ change: MemberChange) {
        guard let host = self.world.leaderHost(number), host.pausedUntil <= self.world.now,
            let group = host.group(number)
        else { return self.advance() }
        let id = self.newRequest()
        self.request = id
        self.world.step(host, group, [.changeMembers(id, change)])
        // A node that stops or is cut off never responds.
        self.world.plan(after: 2_000) { [unowned self] in
            guard self.request == id else { return }
            self.request = nil
            self.advance()
        }
    }

    /// Whether nothing is in progress.
    var isIdle: Bool { self.steps.isEmpty && self.leaving == nil && self.request == nil }

    /// The injected bug: a node promoted in one group counts as a voter in all.
    private func forgetPromotions(like change: MemberChange) {
        guard case .promote(let node) = change else { return }
        self.steps.removeAll { step in
            if case .promote(node) = step.change { true } else { false }
        }
    }

    /// Checks that a voter of one group is a voter of all, once no change is in progress.
    func checkRoles() {
        guard self.isIdle else { return }
        let voters = self.world.groupNumbers.compactMap { number in
            self.world.leaderHost(number)?.group(number).map { (number, $0.replica.configuration.voters.sorted()) }
        }
        guard let (first, expected) = voters.first else { return }
        for (group, found) in voters where found != expected {
            self.world.violation(
                "a role is the least of all groups: \(expected) vote in \(first), \(found) in \(group)"
            )
        }
    }

    /// Handles the responses to the operator's own requests.
    func answered(_ id: RequestID, _ answer: RequestOutcome) -> Bool {
        guard case .gateway(Self.requests, _) = id else { return false }
        guard self.request == id else { return true }
        self.request = nil
        if case .done = answer, let step = self.steps.first {
            self.steps.removeFirst()
            if self.world.options.has(.promotionInOneGroup) { self.forgetPromotions(like: step.change) }
            if let leader = self.world.leaderHost(step.group)?.group(step.group) {
                self.settled[step.group] = leader.replica.appliedIndex
            }
        }
        self.advance()
        return true
    }
}
