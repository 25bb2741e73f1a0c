import Identifiers
import Outcomes
import RaftCore
package import StateMachine

extension StateDigest {
    /// 32 hexadecimal digits.
    package var text: String {
        [high, low].map { number in
            let digits = String(number, radix: 16)
            return String(repeating: "0", count: 16 - digits.utf8.count) + digits
        }.joined()
    }
}

/// Members, leadership and reads: what a replica does beside executing and applying.
extension Replica {
    // MARK: Members

    func accept(_ change: MemberChange, _ id: RequestID) {
        guard raft.role == .leader else {
            answer(id, .misdirected(reason: "this node does not lead group \(group)"))
            return
        }
        guard memberChanges.waitingCount < limits.waitingChanges else {
            answer(id, .refused(reason: "\(memberChanges.waitingCount) changes of members are waiting already"))
            return
        }
        memberChanges.append(change, id: id)
    }

    /// Proposes the next change that waits.
    ///
    /// - Returns: whether something was proposed.
    func proposeChange() -> Bool {
        while let (id, change) = memberChanges.next() {
            let naming = firstAddress(in: change)
            if naming == nil, isDone(change) {
                answer(id, .done)
                continue
            }
            if let objection = objection(to: change) {
                answer(id, objection)
                continue
            }
            do {
                let entry = try raft.proposeConfigurationChange(naming ?? change.configurationChange)
                memberChanges.noteProposal(of: id, as: entry)
                return true
            } catch {
                answer(id, .impossible(reason: "the members cannot be changed like this: \(error)"))
            }
        }
        return false
    }

    /// A single server has no address for other nodes. When it opens as a cluster, it adds itself with one and stays a
    /// voter.
    private func firstAddress(in change: MemberChange) -> ConfigurationChange? {
        guard case .addLearner(raft.id, let address) = change, isAlone, membership.address(of: raft.id) == nil else {
            return nil
        }
        return ConfigurationChange([.init(.addVoter, raft.id)], context: Array(address.utf8))
    }

    private func isDone(_ change: MemberChange) -> Bool {
        let members = raft.members
        if members.isJoint { return false }
        return switch change {
        case .addLearner(let node, _): members.allMembers.contains(node)
        case .promote(let node): members.voters.contains(node)
        case .remove(let node): !members.allMembers.contains(node)
        case .replaceVoter(let old, let new): !members.allMembers.contains(old) && members.voters.contains(new)
        case .exchange(let promoted, let demoted):
            promoted.allSatisfy(members.voters.contains) && !demoted.contains(where: members.voters.contains)
        case .leaveJoint: true
        }
    }

    /// Whether a member was heard from recently. Raft resets its own flag at every quorum check, so that alone is not
    /// enough.
    private func isAlive(_ node: NodeID) -> Bool {
        if node == raft.id { return true }
        if let ticks = silence.ticks(of: node) { return ticks < raft.configuration.electionTicks }
        return raft.status.peers.contains { $0.id == node && $0.isRecentlyActive }
    }

    /// The reason for refusing a change that Raft would allow; nil if there is none.
    private func objection(to change: MemberChange) -> RequestOutcome? {
        switch change {
        case .promote(let node), .replaceVoter(_, let node): return objection(toPromoting: node)
        case .remove(let node):
            guard raft.members.voters.contains(node), node != raft.id else { return nil }
            return objection(toVoters: raft.members.voters.filter { $0 != node }, without: node)
        case .exchange(let promoted, let demoted):
            guard demoted.allSatisfy(raft.members.allMembers.contains), !demoted.contains(raft.id) else {
                return .tooEarly(reason: "the members of group \(group) have just changed; try again")
            }
            if let early = promoted.lazy.compactMap(objection(toPromoting:)).first { return early }
            let voters = Set(raft.members.voters + promoted).subtracting(demoted).sorted()
            return demoted.first.flatMap { objection(toVoters: voters, without: $0) }
        case .addLearner(let node, let address):
            guard !address.isEmpty, address.utf8.count <= Membership.addressByteLimit else {
                return .impossible(
                    reason: "An address must have 1 to \(Membership.addressByteLimit) bytes"
                )
            }
            if raft.members.allMembers.count >= Membership.memberLimit {
                return .impossible(reason: "the cluster has too many members")
            }
            return node.rawValue == 0 ? .impossible(reason: "A node id must be at least 1") : nil
        case .leaveJoint: return nil
        }
    }

    private func objection(toVoters rest: [NodeID], without node: NodeID) -> RequestOutcome? {
        let live = rest.filter { isAlive($0) }
        guard live.count * 2 <= rest.count else { return nil }
        return .impossible(
            reason: "without node \(node) only \(live.count) of \(rest.count) voters would be alive, which is no "
                + "majority"
        )
    }

    private func objection(toPromoting promoted: NodeID) -> RequestOutcome? {
        guard let peer = raft.status.peers.first(where: { $0.id == promoted }) else {
            return .impossible(reason: "node \(promoted) is no learner of this cluster; add it first")
        }
        let lag = raft.lastIndex.distance(from: peer.match)
        guard isAlive(promoted) else {
            return .tooEarly(reason: "node \(promoted) has not been heard of lately; start it, and try again")
        }
        guard peer.state == .replicate, lag <= 1_000 else {
            return .tooEarly(reason: "node \(promoted) has not caught up: \(lag) entries to go; try again later")
        }
        return nil
    }

    /// Applies a committed change of members.
    ///
    /// - Returns: the members after it; nil when the entry changes none.
    func changeMembers(_ entry: LogEntry) -> Membership? {
        guard entry.kind != .normal else { return nil }
        do throws(ConfigurationChangeError) {
            let configuration = try raft.applyConfigurationChange(entry)
            membership.adopt(configuration, try? ConfigurationChange(of: entry))
            return membership
        } catch {
            // Either it is invalid, on all members alike, or the state already has it.
            return nil
        }
    }

    /// Notifies the host of new members, and answers the operator, once the entry is applied.
    func noteChange(_ committed: CommittedEntry) {
        if let membership = committed.membership { actions.append(.membersChanged(membership)) }
        guard memberChanges.isOpen else { return }
        actions += memberChanges.noteApplied(committed, isJoint: raft.members.isJoint, group: group)
    }

    // MARK: Leadership

    /// Transfers leadership to a voter; nil picks the one with the longest log.
    func transferLeadership(to node: NodeID?) {
        if let target = node ?? bestSuccessor { raft.transferLeadership(to: target) }
    }

    private var bestSuccessor: NodeID? {
        let sound = damage?.sources ?? []
        let alive = raft.status.peers.filter { $0.id != raft.id && !$0.isLearner && isAlive($0.id) }
        let known = alive.filter { sound.isEmpty || sound.contains($0.id) }
        let peers = known.isEmpty && leadsAsLastResort ? alive : known
        return peers.max { ($0.match, $1.id) < ($1.match, $0.id) }?.id
    }

    /// A leader that may not lead transfers leadership at once, or steps down if there is no successor. A replica with
    /// a wrong state, or with events of a newer version, campaigns only if no other can win, to pass on the entries
    /// that only its log has.
    func settleRightToLead() {
        let may = hostLetsLead && damage == nil && !(block?.isUnknown ?? false)
        // A single server has no successor.
        guard may || !isAlone else { return }
        // A follower that waits for a save could execute nothing. A leader stays, since under overload the next would
        // do no better.
        raft.setElectionPriority(may && !isHeldUpBySave ? .rank(0) : hostLetsLead ? .lastResort : .never)
        guard !may, raft.role == .leader else { return }
        if let successor = bestSuccessor { raft.transferLeadership(to: successor) } else { raft.stepDown() }
    }

    /// A refused connection shows that a process has exited. If it was the leader, there is no need to wait for the
    /// election time-out, and the other followers that noticed will not defend it (`docs/internals/cluster.md`).
    func notePeerDied(_ node: NodeID, random: UInt64) {
        raft.reportUnreachable(node)
        guard raft.role != .leader, raft.leader == node else { return }
        raft.forgetLeader()
        // Let healthier members campaign first.
        guard damage == nil, !isHeldUpBySave else { return }
        campaign.schedule(after: electionTurn(without: node, random: random), now: time)
    }

    /// The delay before campaigning, in milliseconds. All survivors notice at the same moment, so they are staggered:
    /// the first has its votes before the second asks.
    private func electionTurn(without dead: NodeID, random: UInt64) -> Int64 {
        let voters = latestMembership.configuration.allVoters.filter { $0 != dead }
        let turn = voters.firstIndex(of: raft.id) ?? voters.count
        return Int64(10 + 30 * turn) + Int64(random % 11)
    }

    func campaignIfDue() {
        guard campaign.time != nil else { return }
        if raft.leader != nil || raft.role == .leader {
            campaign.cancel()
        } else if campaign.takeAttempt(now: time) {
            raft.campaign()
        }
    }

    // MARK: Reads

    func read(_ id: ReadRequestID) {
        guard reads.count < limits.waitingReads, damage == nil || has(.damagedStateServes) else {
            actions.append(.readFailed(id))
            return
        }
        do {
            try raft.readIndex(id)
        } catch {
            actions.append(.readFailed(id))
        }
    }

    func note(reads ready: [ReadState], failed: [ReadRequestID]) {
        for id in failed { actions.append(.readFailed(id)) }
        guard !ready.isEmpty else { return }
        if damage != nil {
            actions += ready.map { has(.damagedStateServes) ? .readReady($0.request) : .readFailed($0.request) }
            return
        }
        reads.add(ready)
        releaseReads()
    }

    var hasReadToRelease: Bool { reads.waitsOnlyForSave(applied: position.appliedIndex) }

    func releaseReads() {
        guard reads.count > 0 else { return }
        actions += reads.release(applied: position.appliedIndex, saved: state.position.appliedIndex)
    }
}
