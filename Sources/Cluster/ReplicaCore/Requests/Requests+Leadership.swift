import Identifiers
import Outcomes
import RaftCore
import StateMachine

/// The wishes of operators that another node leads the group. A leader only says that it has heard of one; that it is
/// fulfilled is seen from who leads then. Until that, or until nobody waits any more, leaders are told again.
extension Requests {
    struct PendingLeaderTransfer {
        var id: RequestID
        /// Who is to lead; nil for anybody but the present leader.
        var target: NodeID?
        var deadline: WallTime
        /// The last leader that was told, and when it is told again.
        var told: NodeID?
        var nextTelling = WallTime.min
        /// On which the wish went to that leader; nil if it is this node.
        var journey: UInt64?
    }

    /// A little more than an election time-out, in milliseconds: until then a leader tries by itself, and does not take
    /// the same wish anew.
    private static let transferPatience: Int64 = 700

    mutating func wish(_ caller: Caller, _ id: RequestID, for target: NodeID?, deadline: WallTime) {
        wishes[caller] = PendingLeaderTransfer(id: id, target: target, deadline: deadline)
        pursue(caller)
    }

    /// Time has moved on, or another leader or other members are known.
    mutating func pursueWishes() {
        guard !wishes.isEmpty else { return }
        for caller in wishes.keys.sorted() { pursue(caller) }
    }

    /// Ends a wish that is fulfilled or in vain; tells the leader of any other when it is time.
    private mutating func pursue(_ caller: Caller) {
        guard var wish = wishes[caller] else { return }
        if let outcome = outcome(of: wish) { return endWish(caller, outcome) }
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

    /// What a wish has come to; nil while that is open.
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
            // Any other will do than the one that was told first.
            let isFulfilled = wish.target.map { $0 == leader } ?? (wish.told != nil && wish.told != leader)
            if isFulfilled { return .done }
        }
        guard wish.deadline <= now else { return nil }
        return .refused(reason: "group \(group) has not changed its leader in time; try again")
    }

    mutating func endWish(_ caller: Caller, _ outcome: RequestOutcome) {
        guard let wish = wishes.removeValue(forKey: caller) else { return }
        lanes.end(wish.id)
        act(.answer(caller, outcome))
    }

    // MARK: Other nodes

    /// What another node has said to a wish, or the network in its place.
    mutating func heard(_ caller: Caller, _ journey: UInt64, _ outcome: RequestOutcome) {
        guard wishes[caller]?.journey == journey else { return }
        switch outcome {
        // It surely knows nothing of it. Whoever leads at the next tick is told.
        case .misdirected: wishes[caller]?.nextTelling = now
        // It would be the same with any leader.
        case .failed: endWish(caller, outcome)
        case .answered, .unknown, .refused, .impossible, .tooEarly: break
        }
    }

    /// Another node tells this one of a wish, which waits there.
    mutating func hear(_ guest: Caller, _ forwarded: ForwardedLeaderRequest) {
        guard leader == node else {
            return act(.answer(guest, .misdirected(reason: "node \(node) does not lead group \(group)")))
        }
        give(forwarded, for: guest)
        act(.answer(guest, .done))
    }
}
