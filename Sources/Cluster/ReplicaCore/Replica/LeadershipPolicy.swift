import Basics
import RaftCore

/// Decides when this replica campaigns, declines to lead, and transfers leadership, beyond what Raft does by itself.
struct LeadershipPolicy {
    /// Whether the host lets this node lead.
    var hostLetsLead = true
    var silence = PeerSilence()
    private var campaign = EarlyCampaign()
    private var ticksOfDamagedLeader = 0
    private let integrity: StateIntegrity

    init(integrity: StateIntegrity) { self.integrity = integrity }

    var nextCampaign: WallTime? { campaign.time }

    /// Transfers leadership to a voter; nil picks the one with the longest log.
    func transfer(to node: NodeID?, raft: inout RaftNode) {
        if let target = node ?? bestSuccessor(in: raft) { raft.transferLeadership(to: target) }
    }

    func renewTerm(_ raft: inout RaftNode) {
        guard raft.role == .leader else { return }
        raft.stepDown()
        raft.campaign()
    }

    private func bestSuccessor(in raft: RaftNode) -> NodeID? {
        let sound = integrity.damage?.sources ?? []
        let alive = raft.status.peers.filter { $0.id != raft.id && !$0.isLearner && silence.isAlive($0.id, in: raft) }
        let known = alive.filter { sound.isEmpty || sound.contains($0.id) }
        let peers = known.isEmpty && isLastResort(in: raft.term) ? alive : known
        return peers.max { ($0.match, $1.id) < ($1.match, $0.id) }?.id
    }

    /// Whether this replica, if it leads, was elected with a wrong state, because nobody else could win.
    private func isLastResort(in term: Term) -> Bool { integrity.damage.map { $0.term < term } ?? false }

    /// A leader that may not lead transfers leadership at once, or steps down if there is no successor. A replica with
    /// a wrong state, or with events of a newer version, campaigns only if no other can win, to pass on the entries
    /// that only its log has.
    func review(_ raft: inout RaftNode, isHeldUpBySave: Bool) {
        let may = hostLetsLead && integrity.damage == nil && !(integrity.block?.isUnknown ?? false)
        // A single server has no successor.
        guard may || !raft.isAlone else { return }
        // A follower that waits for a save could execute nothing. A leader stays, since under overload the next would
        // do no better.
        raft.setElectionPriority(may && !isHeldUpBySave ? .rank(0) : hostLetsLead ? .lastResort : .never)
        guard !may, raft.role == .leader else { return }
        if let successor = bestSuccessor(in: raft) { raft.transferLeadership(to: successor) } else { raft.stepDown() }
    }

    /// Makes a leader with a wrong state step down if it could not transfer leadership. One elected as a last resort
    /// gets more time, to replicate the entries that the others lack. Called with every tick.
    mutating func stepDownIfDamaged(_ raft: inout RaftNode) {
        guard integrity.damage != nil, raft.role == .leader, !raft.isAlone else {
            ticksOfDamagedLeader = 0
            return
        }
        ticksOfDamagedLeader += 1
        let leadsAsLastResort = isLastResort(in: raft.term)
        if ticksOfDamagedLeader > (leadsAsLastResort ? 40 : 5) { return raft.stepDown() }
        if leadsAsLastResort, ticksOfDamagedLeader % 4 == 1 { transfer(to: nil, raft: &raft) }
    }

    /// Schedules a campaign after the leader's process has exited. All survivors notice at the same moment, so they are
    /// staggered: the first has its votes before the second asks.
    mutating func scheduleCampaign(of raft: RaftNode, among survivors: [NodeID], random: UInt64, now: WallTime) {
        let turn = survivors.firstIndex(of: raft.id) ?? survivors.count
        campaign.schedule(after: Int64(10 + 30 * turn) + Int64(random % 11), in: raft.term, now: now)
    }

    mutating func campaignIfDue(_ raft: inout RaftNode, now: WallTime) {
        guard campaign.time != nil else { return }
        if raft.leader != nil || raft.role == .leader {
            campaign.cancel()
        } else if campaign.takeAttempt(in: raft.term, now: now) {
            raft.campaign()
        }
    }
}

extension PeerSilence {
    /// Whether a member was heard from recently. Raft resets its own flag at every quorum check, so that alone is not
    /// enough.
    func isAlive(_ node: NodeID, in raft: RaftNode) -> Bool {
        if node == raft.id { return true }
        if let ticks = self.ticks(of: node) { return ticks < raft.configuration.electionTicks }
        return raft.status.peers.contains { $0.id == node && $0.isRecentlyActive }
    }
}

extension RaftNode {
    /// Whether this node is the only voter.
    var isAlone: Bool { members.voters.count == 1 && members.voters.first == id && !members.isJoint }
}
