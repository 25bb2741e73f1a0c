import Basics
import ProcessEngine
import RaftCore
import RaftLog
import ReplicaCore
import Simulation
import StateStore

extension FaultKind {
    /// A row of a state is corrupted.
    static let rottenRow = Self("rotten-row")
    /// A row of a state is corrupted and the digest matches it, so only the other members can tell.
    static let wrongRow = Self("wrong-row")
    /// Spurious rows collide with future ones, so that an entry cannot be applied.
    static let strayRows = Self("stray-rows")
    /// A corrupted state was detected; not a fault, but counted like one.
    static let rottenFound = Self("rotten-found")
    /// A state was replaced by another member's.
    static let repair = Self("state-repair")
}

/// Corrupting, detecting and replacing states.
extension NodeWorld {
    private static let transferTime = 20...600
    /// Timeouts shortened for a run of a few seconds.
    private static let replacementTiming = StateReplacement.Timing(patience: 5_000, answer: 500, round: 50, rest: 200)

    // MARK: Reports

    func notify(_ report: StateReport, _ group: HostedGroup, of host: SimulatedHost) {
        let number = group.number
        if group.isRotten { self.lastWrongReport = self.now }
        self.plantEcho(of: report, in: group)
        // Reports may be duplicated, since the sender may not know that they arrived. This matters most for a corrupted
        // state.
        let repeats = group.isRotten || group.isWrong ? 500 : self.duplicateChance
        for member in group.replica.latestMembership.configuration.allMembers where member != host.id {
            for copy in 0...(self.chance(repeats) ? 1 : 0) {
                self.carry(from: host.id, to: member) { [unowned self] in
                    let target = self.host(member)
                    self.plan(on: target, after: 0) { [unowned self] in
                        guard let other = target.group(number) else { return }
                        self.step(target, other, self.inputs(for: report, from: host.id, to: other, isRepeat: copy > 0))
                    }
                }
            }
        }
    }

    /// Checks that a state known to be damaged serves no reads.
    func checkServesNothing(_ actions: [HostAction], _ host: SimulatedHost, _ group: HostedGroup) {
        for case .replica(.readReady(_)) in actions {
            return self.violation("a damaged state serves nothing: \(host.id) lets somebody read group \(group.number)")
        }
    }

    /// Checks that a state's rows match its stored digest, as a node's background scan does.
    func scan(_ group: HostedGroup, on host: SimulatedHost) throws {
        guard group.replica.damage == nil, !group.replica.isAlone else { return }
        if let damage = try self.damagedPage(of: group) { return self.step(host, group, [.damageFound(damage)]) }
        let (kept, found, index) = try group.recomputedDigest()
        if kept != found { return self.step(host, group, [.damageFound("the rows come to another digest")]) }
        // A power cut may have undone the corruption.
        if group.isRotten, self.checkers[group.number]?.digest(at: index) == found { host.isSound(group.number) }
    }

    // MARK: Corruption

    /// Corrupts one row of a state while its node is down. Only one state per group at a time, because the majority is
    /// taken to be right.
    func rot(_ host: SimulatedHost) {
        guard host.isUp, self.mayDamage else { return }
        host.rots = true
        self.crash(host, as: .crash)
        self.count(.rottenRow)
    }

    /// With three nodes, one lost and one damaged leave no majority to decide whose state is right.
    var mayDamage: Bool {
        self.options.founders > 1 && self.operators.failing == nil && !self.hosts.contains(where: \.isGone)
            && !self.isAnyDamaged
    }

    /// While any state is corrupted, detected or not, the other nodes are needed to outvote it, so none may be removed.
    var isAnyDamaged: Bool { self.isAnyDamaged(except: nil) }

    func isAnyDamaged(except ignored: SimulatedHost?) -> Bool {
        self.hosts.contains { host in
            !host.isGone && host !== ignored
                && (host.rots || host.isFlipped || !host.rotten.isEmpty
                    || host.groups.contains { $0.replica.damage != nil || $0.replica.block != nil })
        }
    }

    /// Whether every member of a group can catch up from a log. One that needs a snapshot cannot help to outvote a
    /// corrupted state.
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

    /// Corrupts rows while the node runs, in any role, as a memory fault during applying would. The digest then matches
    /// the rows.
    func makeWrong(_ host: SimulatedHost, by fault: FaultKind, attemptsLeft: Int = 40) {
        guard attemptsLeft > 0, !self.isHealing else { return }
        let place = self.random.next(below: 1_000)
        var isDone = false
        if let group = self.groupToSpoil(on: host) {
            // If the commit's sync fails, only the scan after the next start shows whether it took effect.
            host.isWrong(group.number)
            self.attempt(on: host) { isDone = try group.spoil(place: place, addsRows: fault == .strayRows) }
            guard host.isUp else { return }
            if isDone { return self.count(fault) }
            host.wasNeverWrong(group.number)
        }
        self.plan(after: 50) { [unowned self] in self.makeWrong(host, by: fault, attemptsLeft: attemptsLeft - 1) }
    }

    /// The instance group, if its state can safely be corrupted now.
    private func groupToSpoil(on host: SimulatedHost) -> HostedGroup? {
        guard host.isUp, self.mayDamage, host.pausedUntil <= self.now, !self.isHung(host), !host.isDiskFull,
            let group = host.group(EngineGroups.instances), !group.replica.isAlone,
            !group.replica.hasOpenBatch, self.isEveryMemberClose(in: group)
        else { return nil }
        return group
    }

    /// A copy for another node, with the current event stream; nil if none can be made now, or if copying detects
    /// corruption.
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

    /// Starts looking for another member's state, abandoning any earlier attempt.
    func beginReplacement(_ repair: StateRepair, _ group: HostedGroup) {
        group.fetched = nil
        group.replacement = StateReplacement(repair, for: group.host.id, timing: Self.replacementTiming)
        group.replacements += 1
        let members = group.replica.latestMembership.configuration.allMembers
        self.decide(group) { $0.begin(members: members, now: $1) }
    }

    private func decide(_ group: HostedGroup, _ body: (inout StateReplacement, WallTime) -> StateReplacement.Action?) {
        guard var replacement = group.replacement else { return }
        let time = group.host.localTime(self.now)
        let action = body(&replacement, time)
        group.replacement = replacement
        switch action {
        case .ask(let node, let timeout): self.ask(node, for: replacement.stateRequest, timeout: Int(timeout), group)
        case .fetch(let offer, let node): self.fetch(offer, from: node, group)
        case .wait(let end):
            self.planReplacement(of: group, after: Int(end - time)) { [unowned self] group in
                self.decide(group) { $0.turned(now: $1) }
            }
        case .giveUp: self.failReplacement(of: group)
        case nil: break
        }
    }

    /// Schedules an action that is dropped if a newer replacement has started.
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

    /// Asks another node. One that has crashed refuses the connection; one that is paused or out of reach is silent.
    private func ask(_ node: NodeID, for stateRequest: StateRequest, timeout: Int, _ group: HostedGroup) {
        let (host, other) = (group.host, self.host(node))
        self.planReplacement(of: group, after: 2 * self.draw(self.options.latency)) { [unowned self] group in
            let isCut = self.isCut(host.id, node) || self.isCut(node, host.id) || self.chance(self.lossChance)
            guard !isCut, other.pausedUntil <= self.now else {
                return self.planReplacement(of: group, after: timeout) { [unowned self] group in
                    self.decide(group) { $0.answered(nil, now: $1) }
                }
            }
            let answer = other.group(group.number).map { self.answer(stateRequest, of: $0) }
            self.decide(group) { $0.answered(answer, now: $1) }
        }
    }

    private func answer(_ stateRequest: StateRequest, of group: HostedGroup) -> StateResponse {
        stateRequest.answer(
            isLeader: group.isLeader,
            isDamaged: group.replica.damage != nil,
            applied: group.replica.appliedIndex,
            snapshot: { self.snapshot(of: group, atLeast: stateRequest.atLeast) }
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
            self.notify(host, group, .stateFetched(item.manifest.position.appliedIndex, from: node))
        }
    }

    /// Replaces the damaged state with the fetched one.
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
            // The sender's state is corrupted too, and it does not know yet.
            return .stateRefused(isDamaged: true)
        }
    }
}
