package import Identifiers
import Outcomes
import RaftCore
package import StateMachine

/// Why a replica's state is wrong. It serves nothing, but still appends and votes.
package struct StateDamage: Hashable, Sendable {
    package var reason: String
    /// Members whose state is known to be right; empty if any undamaged member will do.
    package var sources: [NodeID]
    /// The lowest acceptable index of a replacement, since earlier entries will not be applied again.
    package var floor: LogIndex
    /// The term in which it was noticed.
    package var term: Term

    package init(reason: String, sources: [NodeID], floor: LogIndex, term: Term = .zero) {
        self.reason = reason
        self.sources = sources
        self.floor = floor
        self.term = term
    }

    /// The next repair after the state from `node` could not be used.
    ///
    /// If it is the only known source, it is asked again: an empty list would allow any member, whose state may be
    /// wrong.
    package func repair(except node: NodeID?) -> StateRepair {
        let others = sources.filter { $0 != node }
        return StateRepair(atLeast: floor, sources: others.isEmpty ? sources : others, refused: node)
    }
}

/// What a damaged replica needs.
package struct StateRepair: Hashable, Sendable {
    /// The state must have the effects of this entry.
    package var atLeast: LogIndex
    /// The members to ask; empty for all others.
    package var sources: [NodeID]
    /// Whose state was fetched and could not be used.
    package var refused: NodeID?

    package init(atLeast: LogIndex, sources: [NodeID], refused: NodeID? = nil) {
        self.atLeast = atLeast
        self.sources = sources
        self.refused = refused
    }
}

/// A committed entry that cannot be applied. Nothing after it is applied.
package struct EntryBlock: Hashable, Sendable {
    package var index: LogIndex
    package var reason: String
    /// Whether its events come from a newer version. Such an entry is never voided.
    package var isUnknown: Bool
}

/// Events that do not fit the state, or cannot be read.
struct InapplicableEntry: Error, CustomStringConvertible {
    var index: LogIndex
    var reason: String
    var isUnknown: Bool

    var description: String {
        "Entry \(index) of the log does not fit the state: \(reason). The state or the log is damaged, and no other "
            + "member has a copy. Restore a backup"
    }
}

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

/// Keeps a diverged state from corrupting the group: members compare their digests, and those in the minority fetch
/// another state (`StateVote`).
extension Replica {
    // MARK: Comparing

    /// Whether the states are to be compared before the next batch.
    var isCheckDue: Bool { checks.isDue(now: time) }

    /// Periodically proposes a check entry, if anything was applied since the last one or that one is unsettled.
    ///
    /// - Returns: the entry, if one was proposed.
    func proposeCheck() -> EntryID? {
        guard isCheckDue, damage == nil else { return nil }
        let isWanted = checks.takeRequest()
        checks.beginPeriod(now: time)
        guard raft.members.allMembers.count > 1 else { return nil }
        guard isWanted || reachedIndex > checks.lastIndex || vote.isOpen || isSplit else { return nil }
        return try? raft.propose(MarkerEntry.check(digestVersion: StateDigest.currentVersion).encoded())
    }

    /// Evaluates a marker entry after it was applied.
    func check(after committed: CommittedEntry) throws -> StateCheck? {
        let entry = committed.entry
        guard entry.kind == .normal, MarkerEntry.isMarker(entry.payload) else { return nil }
        let marker: MarkerEntry
        do {
            marker = try MarkerEntry(decoding: entry.payload)
        } catch {
            throw InapplicableEntry(index: entry.index, reason: "\(error)", isUnknown: true)
        }
        var check = StateCheck(index: entry.index, digest: state.digest, members: raft.members)
        switch marker {
        case .check(let version):
            // Digests of another version cannot be compared; the next leader asks by a version that all know.
            return version == StateDigest.currentVersion ? check : nil
        case .void(let index):
            check.voided = index
            check.didVoid = isVoided(index)
        case .choose(let node): check.chosen = node
        }
        return check
    }

    /// Whether this replica has skipped an entry as void, saved or not.
    private func isVoided(_ index: LogIndex) -> Bool {
        position.voidedIndex >= index || voids.hasSkipped(index)
    }

    func note(_ check: StateCheck) {
        if let chosen = check.chosen { return noteChoice(chosen, check) }
        if let index = check.voided {
            vote.voided(index)
            voids.noteMarker(for: index)
            if check.didVoid { return }
            let others = check.members.allVoters.filter { $0 != raft.id }
            return noteDamage(
                "a majority of the members could not apply entry \(index), which this replica has applied",
                sources: others,
                floor: check.index
            )
        }
        checks.note(check)
        actions.append(.announce(StateReport(index: check.index, finding: .digest(check.digest))))
        follow(vote.reached(check.index, members: check.members, digest: check.digest))
    }

    /// Handles another member's report on its state.
    func take(_ report: StateReport, from node: NodeID) {
        let latest = latestMembership.configuration
        guard raft.members.allMembers.contains(node) || latest.allMembers.contains(node) else { return }
        if case .supports(let level) = report.finding { return levels.note(level, of: node) }
        let applied = position.appliedIndex
        follow(vote.received(report, from: node, members: raft.members, latest: latest, applied: applied))
        believe(report, from: node)
    }

    private func follow(_ verdicts: [StateVote.Verdict]) {
        for verdict in verdicts {
            switch verdict {
            case .confirmed(let index):
                confirmedIndex = max(confirmedIndex, index)
                isSplit = false
            case .outvoted where raft.role == .leader && has(.leaderDigestIsTruth): break
            case .outvoted(let index, let others):
                statistics.divergences += 1
                noteDamage(
                    "at entry \(index) a majority of the members (\(others.map { "\($0)" }.joined(separator: ", "))) "
                        + "has another state",
                    sources: others.filter { $0 != raft.id },
                    floor: max(index, position.appliedIndex)
                )
            case .mustVoid(let index): proposeVoid(index)
            case .doubted(let index):
                statistics.divergences += 1
                actions.append(
                    .report(.stateDoubted("at entry \(index) the members' states differ, and not enough have answered"))
                )
            case .split(let index):
                statistics.divergences += 1
                isSplit = true
                actions.append(
                    .report(
                        .stateDoubted(
                            "at entry \(index) the members' states differ, and none has a majority: commands are "
                                + "refused until you say whose is right with 'thalweg cluster choose-state NODE'; "
                                + "'thalweg cluster compare' lists the rows that differ"
                        )
                    )
                )
            }
        }
    }

    // MARK: An entry that cannot be applied

    /// Stops before an entry; those before it are applied.
    func stop(at failure: InapplicableEntry) {
        block = EntryBlock(index: failure.index, reason: failure.reason, isUnknown: failure.isUnknown)
        lookahead = Lookahead(membership: membership, scanned: failure.index)
    }

    /// Reports the failure to the operator and the other members.
    func report(_ failure: InapplicableEntry) {
        actions.append(
            .report(.stateDoubted("entry \(failure.index) cannot be applied to this state: \(failure.reason)"))
        )
        guard !failure.isUnknown else { return settleRightToLead() }
        actions.append(.announce(StateReport(index: failure.index, finding: .inapplicable)))
        follow(vote.blocked(at: failure.index, members: raft.members, latest: raft.members))
    }

    /// Repeats the report of a blocking entry, which may have been lost. Called with every tick.
    func repeatReport() {
        guard let block, !block.isUnknown, damage == nil, voids.tickWhileBlocked() else { return }
        actions.append(.announce(StateReport(index: block.index, finding: .inapplicable)))
        follow(vote.blocked(at: block.index, members: raft.members, latest: latestMembership.configuration))
    }

    /// A blocked leader executes nothing, so it would propose no checks. This proposes them anyway: if only the leader
    /// is blocked, the others outvote it and elect another. Called with every tick.
    func askWhileStuck() {
        guard raft.role == .leader, let block, !block.isUnknown, damage == nil, checks.isPeriodOver(now: time),
            raft.members.allMembers.count > 1
        else { return }
        checks.beginPeriod(now: time)
        _ = try? raft.propose(MarkerEntry.check(digestVersion: StateDigest.currentVersion).encoded())
    }

    /// Proposes that all members skip an entry that a majority cannot apply.
    private func proposeVoid(_ index: LogIndex) {
        guard raft.role == .leader, let block, block.index == index else { return }
        if voids.hasProposed(index, in: raft.term) { return }
        guard (try? raft.propose(MarkerEntry.void(index).encoded())) != nil else { return }
        voids.noteProposed(index, in: raft.term)
    }

    func leaveOut(_ index: LogIndex) {
        block = nil
        lookahead = nil
        voids.noteSkipped(index)
        for position in waitingEntries.indices where waitingEntries[position].entry.index == index {
            waitingEntries[position].isVoid = true
        }
        retryTime = min(retryTime, time)
        actions.append(.report(.entryVoided(index)))
        settleRightToLead()
    }

    // MARK: Damage

    /// Marks the state as wrong. The replica serves nothing until it is replaced.
    func noteDamage(_ reason: String, sources: [NodeID], floor: LogIndex) {
        guard damage == nil else { return }
        // Raft considers these entries applied, so the replacement must include them.
        let needed = max(floor, position.appliedIndex, waitingEntries.last?.entry.index ?? .zero)
        damage = StateDamage(reason: reason, sources: sources, floor: needed, term: raft.term)
        block = nil
        if lookahead == nil { lookahead = Lookahead(membership: membership, scanned: position.appliedIndex) }
        actions.append(.report(.stateDamaged(reason)))
        actions += reads.failAll()
        settleRightToLead()
        detachOpenBatches()
        // These are committed but will not be applied here. Resolve their orphans now, or later entries would decide
        // them wrongly.
        for work in applyQueue { for entry in work.entries { resolveOrphans(by: entry.id) } }
        // The replacement includes the unsaved changes.
        try? state.rollback()
        saves = SaveSchedule(limits)
        actions.append(.repair(StateRepair(atLeast: needed, sources: sources)))
    }

    func endDamage() {
        damage = nil
        block = nil
        lookahead = nil
        voids.forgetSkipped()
        vote.replaced(at: has(.repairedStateNotCompared) ? .max : state.position.appliedIndex)
        settleRightToLead()
    }

    /// Whether a state at this index may replace the damaged one now.
    package func canReplaceState(at index: LogIndex) -> Bool {
        guard let damage else { return false }
        return index >= damage.floor && index <= raft.commitIndex
    }

    /// Replaces the damaged state with another member's. The host closes the old files. The log is kept, and its later
    /// entries are applied.
    ///
    /// - Precondition: `canReplaceState`.
    /// - Throws: what `install` throws.
    package func replaceState(_ installed: any TransactionalState) throws {
        precondition(
            canReplaceState(at: installed.position.appliedIndex),
            "Expected a state from \(damage?.floor ?? .zero) to \(raft.commitIndex), but got one of "
                + "\(installed.position.appliedIndex)"
        )
        waitingEntries.removeAll { $0.entry.index <= installed.position.appliedIndex }
        try adopt(installed)
        actions.append(.report(.stateRepaired(position.appliedIndex)))
    }

    /// Handles damage found during execution. In a cluster, another member takes over. A single server fails the
    /// affected commands and continues with the rest.
    func giveUp(_ batch: BatchInProgress, _ failure: any StorageFailure) throws {
        if isAlone { return try isolate(batch, failure) }
        for id in batch.taken { answer(id, .misdirected(reason: "this node's state is damaged")) }
        for case .scheduled(let command) in batch.items where command.source != .state {
            queue.appendUrgent(.scheduled(command))
        }
        noteDamage("\(failure)", sources: [], floor: position.appliedIndex)
    }

    /// Finds the command that hits the damage, by executing each alone.
    private func isolate(_ batch: BatchInProgress, _ failure: any StorageFailure) throws {
        actions.append(.report(.stateDamaged("\(failure)")))
        try undoUncommitted()
        guard batch.items.count == 1, let item = batch.items.first else {
            isolatedUntil = time + 1_000
            // The scan for due items hit the damage. Postpone it, so that clients are still served.
            if batch.items.isEmpty { background.postpone(until: GroupTime(by: time + 1_000)) }
            for item in batch.items.reversed() { queue.putBack(item) }
            return
        }
        switch item {
        case .client(let request):
            answer(
                request.request.id,
                .failed(reason: "what this command needs is damaged on disk; restore a backup: \(failure)")
            )
        case .scheduled(let command): background.suspend(command)
        }
    }

    /// Whether this replica, if it leads, was elected with a wrong state, because nobody else could win.
    var leadsAsLastResort: Bool { damage.map { $0.term < raft.term } ?? false }

    /// Makes a leader with a wrong state step down if it could not transfer leadership. One elected as a last resort
    /// gets more time, to replicate the entries that the others lack. Called with every tick.
    func insistOnSteppingDown() {
        guard damage != nil, raft.role == .leader, !isAlone else {
            ticksOfDamagedLeader = 0
            return
        }
        ticksOfDamagedLeader += 1
        if ticksOfDamagedLeader > (leadsAsLastResort ? 40 : 5) { return raft.stepDown() }
        if leadsAsLastResort, ticksOfDamagedLeader % 4 == 1 { transferLeadership(to: nil) }
    }

    // MARK: An operator's choice

    var splitReason: String {
        "the members of group \(group) differ, and no state has a majority; an operator must say whose is right "
            + "('thalweg cluster choose-state NODE')"
    }

    func chooseState(of node: NodeID, _ id: RequestID) {
        guard raft.role == .leader else {
            return answer(id, .misdirected(reason: "this node does not lead group \(group)"))
        }
        guard raft.members.allVoters.contains(node) else {
            return answer(id, .impossible(reason: "node \(node) has no vote in group \(group)"))
        }
        guard isSplit else {
            return answer(
                id,
                .impossible(
                    reason: "the members of group \(group) agree, or settle it by themselves; nothing was changed"
                )
            )
        }
        do {
            _ = try raft.propose(MarkerEntry.choose(node).encoded())
            answer(id, .done)
        } catch {
            answer(id, .refused(reason: "the log takes no entries now: \(error)"))
        }
    }

    private func noteChoice(_ chosen: NodeID, _ check: StateCheck) {
        isSplit = false
        guard chosen != raft.id else { return }
        noteDamage("an operator chose the state of node \(chosen)", sources: [chosen], floor: check.index)
    }
}
