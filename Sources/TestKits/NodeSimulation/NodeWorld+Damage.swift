import Identifiers
import ProcessEngine
import RaftCore
import RaftLog
import Randomness
import ReplicaCore
import Simulation
import StateStore

extension FaultKind {
    /// A row of a state is not what was written.
    static let rottenRow = Self("rotten-row")
    /// A row of a state, and what is kept of all rows, are not what was written: only the other members can tell.
    static let wrongRow = Self("wrong-row")
    /// Rows that were never written are in the way of those to come, so that an entry cannot be applied.
    static let strayRows = Self("stray-rows")
    /// A rotten state was noticed; not a fault, but counted like one.
    static let rottenFound = Self("rotten-found")
    /// A state was replaced by another member's.
    static let repair = Self("state-repair")
}

/// States that rot, are found, and are replaced.
extension NodeWorld {
    private static let transferTime = 20...600
    /// In a run of some seconds everything goes faster.
    private static let replacementTiming = StateReplacement.Timing(patience: 5_000, answer: 500, round: 50, rest: 200)

    // MARK: Reports

    func tell(_ report: StateReport, _ group: HostedGroup, of host: SimulatedHost) {
        let number = group.number
        if group.isRotten { self.lastWrongReport = self.now }
        // What was said may be said again: the sender may not know that it has arrived. Where somebody is wrong it
        // matters most.
        let repeats = group.isRotten || group.isWrong ? 500 : self.duplicateChance
        for member in group.replica.latestMembership.configuration.allMembers where member != host.id {
            for _ in 0...(self.chance(repeats) ? 1 : 0) {
                self.carry(from: host.id, to: member) { [unowned self] in
                    let target = self.host(member)
                    self.plan(on: target, after: 0) { [unowned self] in
                        guard let other = target.group(number) else { return }
                        self.step(target, other, [.stateReported(host.id, report)])
                    }
                }
            }
        }
    }

    /// A state that is known to be wrong is read by nobody.
    func checkServesNothing(_ actions: [HostAction], _ host: SimulatedHost, _ group: HostedGroup) {
        for case .replica(.readReady(_)) in actions {
            return self.violation("a damaged state serves nothing: \(host.id) lets somebody read group \(group.number)")
        }
    }

    /// Looks whether the rows of a state come to what is kept of them, as a node's background scan does.
    func scan(_ group: HostedGroup, on host: SimulatedHost) throws {
        guard group.replica.damage == nil, !group.replica.isAlone else { return }
        if let damage = try self.damagedPage(of: group) { return self.step(host, group, [.damageFound(damage)]) }
        let (kept, found, index) = try group.recomputedDigest()
        if kept != found { return self.step(host, group, [.damageFound("the rows come to another digest")]) }
        // A power cut may have taken back what was wrong.
        if group.isRotten, self.checkers[group.number]?.digest(at: index) == found { host.isSound(group.number) }
    }

    // MARK: Rot

    /// One row of one state changes while its node is down. Only one state of a group at a time: what more than half of
    /// them say is taken for right.
    func rot(_ host: SimulatedHost) {
        guard host.isUp, self.mayDamage else { return }
        host.rots = true
        self.crash(host, as: .crash)
        self.count(.rottenRow)
    }

    /// Of three, one that is lost and one that is damaged leave no majority to say whose state is right.
    var mayDamage: Bool {
        self.options.founders > 1 && self.operators.failing == nil && !self.hosts.contains(where: \.isGone)
            && !self.isAnyDamaged
    }

    /// While a state is wrong, known or not, the others are needed to say so: nobody may take one of them away.
    var isAnyDamaged: Bool { self.isAnyDamaged(except: nil) }

    func isAnyDamaged(except ignored: SimulatedHost?) -> Bool {
        self.hosts.contains { host in
            !host.isGone && host !== ignored
                && (host.rots || host.isFlipped || !host.rotten.isEmpty
                    || host.groups.contains { $0.replica.damage != nil || $0.replica.block != nil })
        }
    }

    /// Whether every member of a group can get all that it lacks from a log: one that needs a snapshot has no state
    /// that would count against a wrong one.
    private func isEveryMemberClose(in group: HostedGroup) -> Bool {
        let members = group.replica.configuration.allMembers
        let first = self.hosts.compactMap { try? $0.group(group.number)?.reader.status().firstIndex }.max()
        return members.allSatisfy { member in
            guard let other = self.host(member).group(group.number), let first else { return false }
            return other.reader.lastIndex.next >= first
        }
    }

    /// A node whose state was replaced: the same memory or device may fail again.
    func struckBefore() -> SimulatedHost? {
        guard self.random.next(below: 2) == 0 else { return nil }
        return self.hosts.first { $0.repairs > 0 && !$0.isGone }
    }

    /// Rows change while the node runs, whatever it is, as by a fault of its memory while it applies something. So what
    /// is kept of the rows fits to them.
    func makeWrong(_ host: SimulatedHost, by fault: FaultKind, attemptsLeft: Int = 40) {
        guard attemptsLeft > 0, !self.isHealing else { return }
        let place = self.random.next(below: 1_000)
        var isDone = false
        if let group = self.groupToSpoil(on: host) {
            // Whether a commit counts whose sync fails is known after the next start: the scan finds out.
            host.isWrong(group.number)
            self.attempt(on: host) { isDone = try group.spoil(place: place, addsRows: fault == .strayRows) }
            guard host.isUp else { return }
            if isDone { return self.count(fault) }
            host.wasNeverWrong(group.number)
        }
        self.plan(after: 50) { [unowned self] in self.makeWrong(host, by: fault, attemptsLeft: attemptsLeft - 1) }
    }

    /// Nil as long as nothing may, or can, go wrong with the state of instances.
    private func groupToSpoil(on host: SimulatedHost) -> HostedGroup? {
        guard host.isUp, self.mayDamage, host.pausedUntil <= self.now, !self.isHung(host), !host.isDiskFull,
            let group = host.group(EngineGroups.instances), !group.replica.isAlone,
            !group.replica.hasOpenBatch, self.isEveryMemberClose(in: group)
        else { return nil }
        return group
    }

    /// A copy for another node, with the event stream as it is; nil when none can be made now, or when making it shows
    /// that the state is rotten.
    func copyState(of group: HostedGroup) -> SimulatedSnapshot? {
        do {
            return try group.copyState()
        } catch {
            if let failure = error as? any StorageFailure, failure.isDamage, group.isRotten {
                let host = group.host
                self.plan(on: host, after: 0) { [unowned self, unowned group] in
                    self.step(host, group, [.damageFound("\(error)")])
                }
            }
            return nil
        }
    }

    // MARK: Repair

    /// Begins to look for another member's state. What is under way for an earlier damage is void.
    func beginReplacement(_ repair: StateRepair, _ group: HostedGroup) {
        group.fetched = nil
        group.replacement = StateReplacement(repair, for: group.host.id, timing: Self.replacementTiming)
        group.replacements += 1
        let members = group.replica.latestMembership.configuration.allMembers
        self.decide(group) { $0.begin(members: members, now: $1) }
    }

    private func decide(
        _ group: HostedGroup,
        _ body: (inout StateReplacement, WallTime) -> StateReplacement.Action?
    ) {
        guard var replacement = group.replacement else { return }
        let time = group.host.localTime(self.now)
        let action = body(&replacement, time)
        group.replacement = replacement
        switch action {
        case .ask(let node, let timeout): self.ask(node, for: replacement.wish, timeout: Int(timeout), group)
        case .fetch(let offer, let node): self.fetch(offer, from: node, group)
        case .wait(let end):
            self.planReplacement(of: group, after: Int(end - time)) { [unowned self] group in
                self.decide(group) { $0.turned(now: $1) }
            }
        case .giveUp: self.failReplacement(of: group)
        case nil: break
        }
    }

    /// Plans what is void as soon as the replica needs yet another state.
    private func planReplacement(of group: HostedGroup, after delay: Int, _ body: @escaping (HostedGroup) -> Void) {
        let number = group.replacements
        self.plan(on: group.host, after: delay) { [unowned group] in
            if group.replacements == number { body(group) }
        }
    }

    private func failReplacement(of group: HostedGroup) {
        guard let replacement = group.replacement else { return }
        let time = group.host.localTime(self.now)
        self.planReplacement(of: group, after: Int(replacement.failed(now: time) - time)) { [unowned self] group in
            let members = group.replica.latestMembership.configuration.allMembers
            let isDamaged = group.replica.damage != nil
            self.decide(group) { $0.rested(members: members, isDamaged: isDamaged, now: $1) }
        }
    }

    /// Asks another node. One that has ended refuses the connection; one that is paused or out of reach is silent.
    private func ask(_ node: NodeID, for wish: StateRequest, timeout: Int, _ group: HostedGroup) {
        let (host, other) = (group.host, self.host(node))
        self.planReplacement(of: group, after: 2 * self.draw(self.options.latency)) { [unowned self] group in
            let isCut = self.isCut(host.id, node) || self.isCut(node, host.id) || self.chance(self.lossChance)
            guard !isCut, other.pausedUntil <= self.now else {
                return self.planReplacement(of: group, after: timeout) { [unowned self] group in
                    self.decide(group) { $0.answered(nil, now: $1) }
                }
            }
            let answer = other.group(group.number).map { self.answer(wish, of: $0) }
            self.decide(group) { $0.answered(answer, now: $1) }
        }
    }

    private func answer(_ wish: StateRequest, of group: HostedGroup) -> StateResponse {
        wish.answer(
            isLeader: group.isLeader,
            isDamaged: group.replica.damage != nil,
            applied: group.replica.appliedIndex,
            snapshot: { self.snapshot(of: group, atLeast: wish.atLeast) }
        )
    }

    private func fetch(_ offer: [UInt8], from node: NodeID, _ group: HostedGroup) {
        let (host, sender) = (group.host, self.host(node))
        self.planReplacement(of: group, after: self.draw(Self.transferTime)) { [unowned self] group in
            // Nothing can be written now.
            guard !self.isHung(host) else { return self.fetch(offer, from: node, group) }
            let isCut = self.isCut(node, host.id) || self.isCut(host.id, node)
            let maker = isCut || host.isDiskFull ? nil : sender.group(group.number)
            guard let item = maker?.read(offer, time: sender.localTime(self.now)) else {
                return self.failReplacement(of: group)
            }
            group.fetched = item
            self.tell(host, group, .stateFetched(item.manifest.position.appliedIndex, from: node))
        }
    }

    /// Puts the fetched state in the place of the damaged one.
    func installFetched(_ host: SimulatedHost, _ group: HostedGroup) throws -> HostInput {
        guard let item = group.fetched else { return .stateRefused(isDamaged: false) }
        do {
            guard let installed = try group.prepareGeneration(item) else { return .stateRefused(isDamaged: false) }
            let write = LogWrite(
                group: group.number,
                incarnation: IncarnationID(1),
                stateGeneration: installed.generation
            )
            try host.log?.append(write)
            group.fetched = nil
            group.change(to: installed.generation, installed.state)
            return .stateInstalled(installed.state)
        } catch let error as RaftLogError where error.code == .diskFull && host.isDiskFull {
            return .stateRefused(isDamaged: false)
        } catch let error as StateStoreError where error.code == .invalidSnapshot {
            // Its sender has a rotten state, too, and does not know it yet.
            return .stateRefused(isDamaged: true)
        }
    }
}
