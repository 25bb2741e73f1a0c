import Basics
import RaftCore
import StateMachine

/// The members of a group, and the changes that operators ask for: checks them, proposes them one at a time, and
/// answers when they are applied.
struct GroupMembers {
    /// The members as of the last entry that Raft has delivered.
    var membership: Membership
    private(set) var changes = MemberChangeQueue()
    private let group: GroupID
    private let limits: ReplicaLimits
    private let outbox: ReplicaOutbox

    init(_ membership: Membership, group: GroupID, limits: ReplicaLimits, outbox: ReplicaOutbox) {
        (self.membership, self.group, self.limits, self.outbox) = (membership, group, limits, outbox)
    }

    mutating func accept(_ change: MemberChange, _ id: RequestID) {
        guard changes.waitingCount < limits.waitingChanges else {
            return outbox.answer(id, .refused(reason: "\(changes.waitingCount) changes of members are waiting already"))
        }
        changes.append(change, id: id)
    }

    /// Proposes the next change that waits.
    ///
    /// - Returns: whether something was proposed.
    mutating func proposeChange(to raft: inout RaftNode, silence: PeerSilence) -> Bool {
        while let (id, change) = changes.next() {
            let naming = firstAddress(in: change, raft: raft)
            if naming == nil, change.isDone(in: raft.members, addresses: membership) {
                outbox.answer(id, .done)
                continue
            }
            if let objection = MemberChangeRules(raft: raft, silence: silence, group: group).objection(to: change) {
                outbox.answer(id, objection)
                continue
            }
            do {
                let entry = try raft.proposeConfigurationChange(naming ?? change.configurationChange(of: raft.members))
                changes.noteProposal(of: id, as: entry)
                return true
            } catch {
                outbox.answer(id, .impossible(reason: "the members cannot be changed like this: \(error)"))
            }
        }
        return false
    }

    /// A single server has no address for other nodes. When it opens as a cluster, it adds itself with one and stays a
    /// voter.
    private func firstAddress(in change: MemberChange, raft: RaftNode) -> ConfigurationChange? {
        guard case .addLearner(raft.id, let address) = change, raft.isAlone, membership.address(of: raft.id) == nil
        else {
            return nil
        }
        return ConfigurationChange([.init(.addVoter, raft.id)], context: Array(address.utf8))
    }

    /// Applies a committed change of members.
    ///
    /// - Returns: the members after it; nil when the entry changes none.
    mutating func apply(_ entry: LogEntry, to raft: inout RaftNode) -> Membership? {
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
    mutating func noteApplied(_ committed: CommittedEntry, raft: inout RaftNode) {
        if let membership = committed.membership { outbox.add(.membersChanged(membership)) }
        guard changes.isOpen else { return }
        outbox.add(contentsOf: changes.noteApplied(committed, isJoint: raft.members.isJoint, group: group))
    }

    mutating func noteLostLeadership() { outbox.add(contentsOf: changes.dropAll(group: group)) }
}

extension MemberChange {
    fileprivate func isDone(in members: ClusterConfiguration, addresses: Membership) -> Bool {
        if members.isJoint { return false }
        return switch self {
        case .addLearner(let node, _): members.allMembers.contains(node)
        case .setAddress(let node, let address): addresses.address(of: node) == address
        case .promote(let node): members.voters.contains(node)
        case .remove(let node): !members.allMembers.contains(node)
        case .replaceVoter(let old, let new): !members.allMembers.contains(old) && members.voters.contains(new)
        case .exchange(let promoted, let demoted):
            promoted.allSatisfy(members.voters.contains) && !demoted.contains(where: members.voters.contains)
        case .leaveJoint: true
        }
    }
}

/// Refuses the changes that Raft would allow, but that would leave the group without a working majority.
private struct MemberChangeRules {
    let raft: RaftNode
    let silence: PeerSilence
    let group: GroupID

    /// Nil if there is none.
    func objection(to change: MemberChange) -> RequestOutcome? {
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
        case .setAddress(let node, let address):
            guard raft.members.allMembers.contains(node) else {
                return .impossible(reason: "node \(node) is no member")
            }
            return objection(toAddress: address)
        case .addLearner(let node, let address):
            if let objection = objection(toAddress: address) { return objection }
            if raft.members.allMembers.count >= Membership.memberLimit {
                return .impossible(reason: "the cluster has too many members")
            }
            return node.rawValue == 0 ? .impossible(reason: "A node id must be at least 1") : nil
        case .leaveJoint: return nil
        }
    }

    private func objection(toAddress address: String) -> RequestOutcome? {
        guard address.isEmpty || address.utf8.count > Membership.addressByteLimit else { return nil }
        return .impossible(reason: "An address must have 1 to \(Membership.addressByteLimit) bytes")
    }

    private func objection(toVoters rest: [NodeID], without node: NodeID) -> RequestOutcome? {
        let live = rest.filter { silence.isAlive($0, in: raft) }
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
        guard silence.isAlive(promoted, in: raft) else {
            return .tooEarly(reason: "node \(promoted) has not been heard of lately; start it, and try again")
        }
        guard peer.isCaughtUp(with: raft.lastIndex) else {
            return .tooEarly(reason: "node \(promoted) has not caught up: \(lag) entries to go; try again later")
        }
        return nil
    }
}
