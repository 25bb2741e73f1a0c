import Identifiers
import Outcomes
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
        var journey: UInt64?
    }

    /// Slightly more than an election time-out, in milliseconds. Until then a leader is still trying, and ignores a
    /// repeated request.
    private static let transferPatience: Int64 = 700

    mutating func requestTransfer(_ caller: Caller, _ id: RequestID, for target: NodeID?, deadline: WallTime) {
        wishes[caller] = PendingLeaderTransfer(id: id, target: target, deadline: deadline)
        pursue(caller)
    }

    /// Called on ticks, and when the leader or the members change.
    mutating func advanceTransfers() {
        guard !wishes.isEmpty else { return }
        for caller in wishes.keys.sorted() { pursue(caller) }
    }

    /// Ends a transfer that has succeeded or failed. Otherwise asks the leader, when that is due.
    private mutating func pursue(_ caller: Caller) {
        guard var wish = wishes[caller] else { return }
        if let outcome = outcome(of: wish) { return endTransfer(caller, outcome) }
        guard let leader, leader != wish.told || wish.nextTelling <= now else { return }
        wish.told = leader
        wish.nextTelling = now + Self.transferPatience
        let errand = LeaderRequest.transferLeadership(to: wish.target)
        let forwarded = ForwardedLeaderRequest(id: wish.id, errand: errand, timeout: Self.transferPatience)
        if leader == node {
            wish.journey = nil
            give(forwarded, for: caller)
        } else {
            lastJourney += 1
            wish.journey = lastJourney
            act(.forward(caller, journey: lastJourney, to: leader, forwarded))
        }
        wishes[caller] = wish
    }

    /// A transfer's outcome; nil while it is pending.
    private func outcome(of wish: PendingLeaderTransfer) -> RequestOutcome? {
        if isAlone { return .impossible(reason: "this server runs alone") }
        if let conflict { return .refused(reason: conflict) }
        if let target = wish.target, !members.voters.contains(target) {
            return .impossible(reason: "node \(target) is no voter of group \(group)")
        }
        guard members.voters.count > 1 else {
            return .impossible(reason: "there is no other voter to lead group \(group)")
        }
        if let leader {
            // Without a target, any leader other than the one that was asked will do.
            let isFulfilled = wish.target.map { $0 == leader } ?? (wish.told != nil && wish.told != leader)
            if isFulfilled { return .done }
        }
        guard wish.deadline <= now else { return nil }
        return .refused(reason: "group \(group) has not changed its leader in time; try again")
    }

    mutating func endTransfer(_ caller: Caller, _ outcome: RequestOutcome) {
        guard let wish = wishes.removeValue(forKey: caller) else { return }
        lanes.end(wish.id)
        act(.answer(caller, outcome))
    }

    // MARK: Other nodes

    /// Handles the remote leader's response to a transfer request, or a network error.
    mutating func heard(_ caller: Caller, _ journey: UInt64, _ outcome: RequestOutcome) {
        guard wishes[caller]?.journey == journey else { return }
        switch outcome {
        // It certainly did not get the request. Ask whoever leads at the next tick.
        case .misdirected: wishes[caller]?.nextTelling = now
        // Retrying with another leader would fail too.
        case .failed: endTransfer(caller, outcome)
        case .answered, .unknown, .refused, .impossible, .tooEarly: break
        }
    }

    /// Handles a transfer request from another node, where its caller waits.
    mutating func hear(_ guest: Caller, _ forwarded: ForwardedLeaderRequest) {
        guard leader == node else {
            return act(.answer(guest, .misdirected(reason: "node \(node) does not lead group \(group)")))
        }
        give(forwarded, for: guest)
        act(.answer(guest, .done))
    }
}
