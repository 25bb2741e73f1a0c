import Basics
import RaftCore
import StateMachine

/// The state's digest after a check entry.
struct StateCheck {
    var index: LogIndex
    var digest: StateDigest
    var members: ClusterConfiguration
    /// The member whose state an operator chose there.
    var chosen: NodeID?
    /// An entry that was voided there.
    var voided: LogIndex?
    /// Whether this replica had skipped that entry.
    var didVoid = false
}

/// Decides whether this replica's state can be trusted. Members compare their digests at check entries, and those in
/// the minority fetch another state (`StateVote`). An entry that a majority cannot apply is voided.
///
/// A function that finds the state wrong returns the damage, for `Replica.noteDamage`.
final class StateIntegrity {
    /// What the log contains beyond the applied entries. A replica that cannot apply them still reads them for voided
    /// entries and membership changes. Otherwise it would wait for removed members and ignore their replacements.
    struct Lookahead {
        /// The members as of `scanned`: their reports count, and they can be asked for a state.
        var membership: Membership
        /// The last entry read.
        var scanned: LogIndex
    }

    var checks = CheckSchedule()
    private(set) var damage: StateDamage?
    private(set) var block: EntryBlock?
    private(set) var isSplit = false
    private(set) var confirmedIndex: LogIndex = .zero
    private(set) var lookahead: Lookahead?
    private var vote: StateVote
    private var voids = VoidedEntries()
    private let own: NodeID
    private let group: GroupID
    private let outbox: ReplicaOutbox

    init(own: NodeID, group: GroupID, outbox: ReplicaOutbox) {
        (self.own, self.group, self.outbox) = (own, group, outbox)
        vote = StateVote(own: own)
    }

    /// Whether the state is not known to be wrong, and entries can be applied to it.
    var isSound: Bool { damage == nil && block == nil }

    // MARK: Comparing

    /// Whether a settled check covers all entries up to an index.
    func hasCompared(through index: LogIndex) -> Bool { index <= checks.lastIndex && !vote.isOpen }

    /// Periodically proposes a check entry, if anything was applied since the last one or that one is unsettled.
    ///
    /// - Returns: the entry, if one was proposed.
    func proposeCheck(to raft: inout RaftNode, after index: LogIndex, now: WallTime) -> EntryID? {
        guard checks.isDue(now: now), damage == nil else { return nil }
        let isWanted = checks.takeRequest()
        checks.beginPeriod(now: now)
        guard raft.members.allMembers.count > 1 else { return nil }
        guard isWanted || !hasCompared(through: index) || isSplit else { return nil }
        return try? raft.propose(MarkerEntry.check(digestVersion: StateDigest.currentVersion).encoded())
    }

    /// Evaluates a marker entry after it was applied.
    ///
    /// - Parameter voidedIndex: the last entry that the state has skipped as void.
    func check(after entry: LogEntry, digest: StateDigest, members: ClusterConfiguration, voidedIndex: LogIndex) throws
        -> StateCheck?
    {
        let marker: MarkerEntry
        do {
            marker = try MarkerEntry(decoding: entry.payload)
        } catch {
            throw InapplicableEntry(index: entry.index, reason: "\(error)", isUnknown: true)
        }
        var check = StateCheck(index: entry.index, digest: digest, members: members)
        switch marker {
        case .check(let version):
            // Digests of another version cannot be compared; the next leader asks by a version that all know.
            return version == StateDigest.currentVersion ? check : nil
        case .void(let index):
            check.voided = index
            check.didVoid = voidedIndex >= index || voids.hasSkipped(index)
        case .choose(let node): check.chosen = node
        }
        return check
    }

    /// Announces this replica's digest at a check entry, and counts it.
    func announce(_ check: StateCheck) -> [StateVote.Verdict] {
        checks.note(check)
        outbox.add(.announce(StateReport(index: check.index, finding: .digest(check.digest))))
        return vote.reached(check.index, members: check.members, digest: check.digest)
    }

    /// Counts another member's report on its state.
    func count(
        _ report: StateReport,
        from node: NodeID,
        members: ClusterConfiguration,
        latest: ClusterConfiguration,
        applied: LogIndex
    ) -> [StateVote.Verdict] {
        vote.received(report, from: node, members: members, latest: latest, applied: applied)
    }

    func follow(_ verdict: StateVote.Verdict, raft: inout RaftNode, applied: LogIndex) -> StateDamage? {
        switch verdict {
        case .confirmed(let index):
            confirmedIndex = max(confirmedIndex, index)
            isSplit = false
        case .outvoted(let index, let others):
            outbox.statistics.divergences += 1
            let majority = others.map { "\($0)" }.joined(separator: ", ")
            return StateDamage(
                reason: "at entry \(index) a majority of the members (\(majority)) has another state",
                sources: others.filter { $0 != own },
                floor: max(index, applied)
            )
        case .mustVoid(let index): proposeVoid(index, to: &raft)
        case .doubted(let index):
            outbox.statistics.divergences += 1
            outbox.report(.stateDoubted("at entry \(index) the members' states differ, and not enough have answered"))
        case .split(let index):
            outbox.statistics.divergences += 1
            isSplit = true
            let reason = """
                at entry \(index) the members' states differ, and none has a majority: commands are refused until you \
                say whose is right with 'thalweg cluster choose-state NODE'; 'thalweg cluster compare' lists the rows \
                that differ
                """
            outbox.report(.stateDoubted(reason))
        }
        return nil
    }

    // MARK: An entry that cannot be applied

    /// Stops before an entry; those before it are applied.
    func stop(at failure: InapplicableEntry, membership: Membership) {
        block = EntryBlock(index: failure.index, reason: failure.reason, isUnknown: failure.isUnknown)
        lookahead = Lookahead(membership: membership, scanned: failure.index)
    }

    /// Tells the other members that an entry cannot be applied here, and counts that.
    func announceBlock(at index: LogIndex, members: ClusterConfiguration, latest: ClusterConfiguration)
        -> [StateVote.Verdict]
    {
        outbox.add(.announce(StateReport(index: index, finding: .inapplicable)))
        return vote.blocked(at: index, members: members, latest: latest)
    }

    /// Called with every tick.
    ///
    /// - Returns: the blocking entry, if it is time to announce it again: the last report may have been lost.
    func blockToRepeat() -> LogIndex? {
        guard let block, !block.isUnknown, damage == nil, voids.tickWhileBlocked() else { return nil }
        return block.index
    }

    /// A blocked leader executes nothing, so it would propose no checks. This proposes them anyway: if only the leader
    /// is blocked, the others outvote it and elect another. Called with every tick.
    func proposeCheckWhileBlocked(to raft: inout RaftNode, now: WallTime) {
        guard raft.role == .leader, let block, !block.isUnknown, damage == nil, checks.isPeriodOver(now: now),
            raft.members.allMembers.count > 1
        else { return }
        checks.beginPeriod(now: now)
        _ = try? raft.propose(MarkerEntry.check(digestVersion: StateDigest.currentVersion).encoded())
    }

    /// Proposes that all members skip an entry that a majority cannot apply.
    private func proposeVoid(_ index: LogIndex, to raft: inout RaftNode) {
        guard raft.role == .leader, let block, block.index == index else { return }
        if voids.hasProposed(index, in: raft.term) { return }
        guard (try? raft.propose(MarkerEntry.void(index).encoded())) != nil else { return }
        voids.noteProposed(index, in: raft.term)
    }

    /// Reads ahead in the log while nothing can be applied.
    ///
    /// - Returns: the blocking entry if it was voided, which ends the block.
    func readAhead(in raft: inout RaftNode) -> LogIndex? {
        while var ahead = lookahead, ahead.scanned < raft.commitIndex {
            guard let entries = raft.committedEntries(from: ahead.scanned.next, maxBytes: 1 << 20),
                let last = entries.last
            else { return nil }
            ahead.scanned = last.index
            let before = ahead.membership
            // Earlier changes were already applied, or came with a snapshot.
            for entry in entries where entry.kind != .normal && entry.index > raft.membersIndex {
                guard let members = try? raft.members(ahead.membership.configuration, after: entry) else { continue }
                ahead.membership.adopt(members, try? ConfigurationChange(of: entry))
            }
            lookahead = ahead
            if ahead.membership != before { outbox.add(.membersChanged(ahead.membership)) }
            guard let index = block?.index, entries.contains(where: { isVoid(index, by: $0) }) else { continue }
            (block, lookahead) = (nil, nil)
            voids.noteSkipped(index)
            return index
        }
        return nil
    }

    private func isVoid(_ index: LogIndex, by entry: LogEntry) -> Bool {
        entry.kind == .normal && MarkerEntry.isMarker(entry.payload)
            && (try? MarkerEntry(decoding: entry.payload)) == .void(index)
    }

    /// Handles the marker that voids an entry.
    func noteVoid(of index: LogIndex, _ check: StateCheck) -> StateDamage? {
        vote.voided(index)
        voids.noteMarker(for: index)
        if check.didVoid { return nil }
        return StateDamage(
            reason: "a majority of the members could not apply entry \(index), which this replica has applied",
            sources: check.members.allVoters.filter { $0 != own },
            floor: check.index
        )
    }

    // MARK: Damage

    func begin(_ found: StateDamage, membership: Membership, applied: LogIndex) {
        precondition(damage == nil, "what a replacement must include would be forgotten")
        (damage, block) = (found, nil)
        if lookahead == nil { lookahead = Lookahead(membership: membership, scanned: applied) }
        outbox.report(.stateDamaged(found.reason))
    }

    /// Raft considers these entries applied, so a replacement state must include them.
    func requireInReplacement(_ entries: [CommittedEntry]) {
        guard let floor = damage?.floor, let last = entries.last else { return }
        damage?.floor = max(floor, last.entry.index)
    }

    func noteNewState(at index: LogIndex) {
        (damage, block, lookahead) = (nil, nil, nil)
        checks.forgetDigest()
        voids.forgetSkipped()
        vote.replaced(at: index)
    }

    // MARK: An operator's choice

    var splitReason: String {
        "the members of group \(group) differ, and no state has a majority; an operator must say whose is right "
            + "('thalweg cluster choose-state NODE')"
    }

    /// A leader proposes that all members adopt the state of one.
    func choose(stateOf node: NodeID, raft: inout RaftNode) -> RequestOutcome {
        guard raft.members.allVoters.contains(node) else {
            return .impossible(reason: "node \(node) has no vote in group \(group)")
        }
        guard isSplit else {
            let reason = "the members of group \(group) agree, or settle it by themselves; nothing was changed"
            return .impossible(reason: reason)
        }
        do {
            _ = try raft.propose(MarkerEntry.choose(node).encoded())
            return .done
        } catch {
            return .refused(reason: "the log takes no entries now: \(error)")
        }
    }

    func noteChoice(of chosen: NodeID, at index: LogIndex) -> StateDamage? {
        isSplit = false
        guard chosen != own else { return nil }
        return StateDamage(reason: "an operator chose the state of node \(chosen)", sources: [chosen], floor: index)
    }
}
