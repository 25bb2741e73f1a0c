import Basics
import RaftCore
import StateMachine

/// Operators' requests to transfer leadership. A leader only acknowledges the request; success is seen from who leads
/// afterwards. The request is repeated until then, or until its caller leaves.
extension Requests {
    struct PendingLeaderTransfer {
        var id: RequestID
        /// The new leader; nil for any but the current one.
        var target: NodeID?
        var deadline: WallTime
        /// The last leader that was asked, and when to ask again.
        var told: NodeID?
        var nextTelling = WallTime.min
        /// The attempt that took the request to that leader; nil if it is this node.
        var forwardID: UInt64?
    }

    /// Slightly more than an election time-out, in milliseconds. Until then a leader is still trying, and ignores a
    /// repeated request.
    private static let transferPatience: Int64 = 700

    mutating func requestTransfer(_ caller: Caller, _ id: RequestID, for target: NodeID?, deadline: WallTime) {
        leaderTransfers[caller] = PendingLeaderTransfer(id: id, target: target, deadline: deadline)
        pursue(caller)
    }

    /// Called on ticks, and when the leader or the members change.
    mutating func advanceTransfers() {
        guard !leaderTransfers.isEmpty else { return }
        for caller in leaderTransfers.keys.sorted() { pursue(caller) }
    }

    /// Ends a transfer that has succeeded or failed. Otherwise asks the leader, when that is due.
    private mutating func pursue(_ caller: Caller) {
        guard var leaderTransfer = leaderTransfers[caller] else { return }
        if let outcome = outcome(of: leaderTransfer) { return endTransfer(caller, outcome) }
        guard let leader, leader != leaderTransfer.told || leaderTransfer.nextTelling <= now else { return }
        leaderTransfer.told = leader
        leaderTransfer.nextTelling = now + Self.transferPatience
        let operation = LeaderRequest.transferLeadership(to: leaderTransfer.target)
        let forwarded = ForwardedLeaderRequest(
            id: leaderTransfer.id,
            operation: operation,
            timeout: Self.transferPatience
        )
        if leader == node {
            leaderTransfer.forwardID = nil
            give(forwarded, for: caller)
        } else {
            lastForwardID += 1
            leaderTransfer.forwardID = lastForwardID
            act(.forward(caller, forwardID: lastForwardID, to: leader, forwarded))
        }
        leaderTransfers[caller] = leaderTransfer
    }

    /// A transfer's outcome; nil while it is pending.
    private func outcome(of leaderTransfer: PendingLeaderTransfer) -> RequestOutcome? {
        if isAlone { return .impossible(reason: "this server runs alone") }
        if let conflict { return .refused(reason: conflict) }
        if let target = leaderTransfer.target, !members.voters.contains(target) {
            return .impossible(reason: "node \(target) is no voter of group \(group)")
        }
        guard members.voters.count > 1 else {
            return .impossible(reason: "there is no other voter to lead group \(group)")
        }
        if let leader {
            // Without a target, any leader other than the one that was asked will do.
            let isFulfilled =
                leaderTransfer.target.map { $0 == leader }
                ?? (leaderTransfer.told != nil && leaderTransfer.told != leader)
            if isFulfilled { return .done }
        }
        guard leaderTransfer.deadline <= now else { return nil }
        return .refused(reason: "group \(group) has not changed its leader in time; try again")
    }

    mutating func endTransfer(_ caller: Caller, _ outcome: RequestOutcome) {
        guard let leaderTransfer = leaderTransfers.removeValue(forKey: caller) else { return }
        lanes.end(leaderTransfer.id)
        act(.answer(caller, outcome))
    }

    // MARK: Other nodes

    /// Handles the remote leader's response to a transfer request, or a network error.
    mutating func heard(_ caller: Caller, _ forwardID: UInt64, _ outcome: RequestOutcome) {
        guard leaderTransfers[caller]?.forwardID == forwardID else { return }
        switch outcome {
        // It certainly did not get the request. Ask whoever leads at the next tick.
        case .misdirected: leaderTransfers[caller]?.nextTelling = now
        // Retrying with another leader would fail too.
        case .failed: endTransfer(caller, outcome)
        case .answered, .unknown, .refused, .impossible, .tooEarly: break
        }
    }

    /// Handles a transfer request from another node, where its caller waits.
    mutating func hear(_ remoteCaller: Caller, _ forwarded: ForwardedLeaderRequest) {
        guard leader == node else {
            return act(.answer(remoteCaller, .misdirected(reason: "node \(node) does not lead group \(group)")))
        }
        give(forwarded, for: remoteCaller)
        act(.answer(remoteCaller, .done))
    }
}
