package import Basics

/// Whether a member counts ticks.
///
/// ```
///           offerSleep             all that are not silent have agreed
/// awake ───────────────▶ offering ─────────────────────────────────────▶ asleep       a leader
///                            ▲                renewSleep                   │
///                            └─────────────────────────────────────────────┘
/// ```
///
/// A follower goes from `awake` to `asleep` with the offer. `wake` and every change of role or term lead to `awake`.
package enum SleepState: Hashable, Sendable {
    case awake
    /// The leader's heartbeats offer its followers to sleep.
    case offering
    case asleep
}

/// An idle group sends no heartbeats and holds no elections; its host monitors the other nodes instead
/// (`docs/internals/node.md`). Sleep only stops the timers, and safety does not depend on those.
extension RaftNode {
    /// Whether this node leads, a majority is reachable, and all reachable members are up to date.
    package var canSleep: Bool {
        let last = self.log.lastIndex
        guard self.fault == nil, self.role == .leader, self.transferee == nil, self.reads.count == 0,
            self.log.applied == last, !self.tracker.configuration.isJoint
        else { return false }
        return self.allLivingPeers { $0.state == .replicate && $0.match == last }
            && self.tracker.quorum.result { !self.silentNodes.contains($0) } == .won
    }

    private func allLivingPeers(satisfy condition: (PeerProgress) -> Bool) -> Bool {
        self.tracker.peers.allSatisfy { $0.id == self.id || self.silentNodes.contains($0.id) || condition($0) }
    }

    // MARK: Falling asleep

    /// Offers sleep to the followers; the leader sleeps once they do. Does nothing unless `canSleep`.
    package mutating func offerSleep() {
        guard self.sleepState == .awake, self.canSleep else { return }
        self.sleepState = .offering
        for position in self.tracker.peers.indices { self.tracker.peers[position].isAsleep = false }
        self.broadcastHeartbeat()
        self.reviewSleep()
    }

    /// Has a sleeping leader exchange a round of heartbeats with its followers.
    package mutating func renewSleep() {
        guard self.role == .leader, self.sleepState == .asleep else { return }
        guard self.canSleep else { return self.wake() }
        self.stopSleeping()
        self.offerSleep()
    }

    /// Puts a leader to sleep once all have agreed, and wakes it when `canSleep` no longer holds. Called after inputs.
    package mutating func reviewSleep() {
        guard self.role == .leader, self.sleepState != .awake else { return }
        guard self.canSleep else { return self.wake() }
        if self.allLivingPeers(satisfy: \.isAsleep) {
            self.sleepState = .asleep
        } else if self.sleepState == .asleep {
            self.wake()
        }
    }

    /// A follower accepts the offer to sleep if it is up to date.
    mutating func takeOffer(of heartbeat: Heartbeat, from leader: NodeID) {
        let agrees =
            heartbeat.offersSleep && self.acceptsSleep && heartbeat.commit == self.log.lastIndex
            && !self.silentNodes.contains(leader)
        self.sleepState = agrees ? .asleep : .awake
    }

    // MARK: Waking

    /// Resumes the timers and wakes all other members, so that their timeouts run concurrently if the leader hangs.
    package mutating func wake() {
        guard self.sleepState != .awake else { return }
        self.stopSleeping()
        guard self.fault == nil else { return }
        guard self.role != .leader else { return self.broadcastHeartbeat() }
        for member in self.tracker.configuration.allMembers where member != self.id { self.announceAwake(to: member) }
    }

    /// Any message that is not about falling asleep wakes a sleeping member. For voting, a follower then counts as
    /// having just heard from its leader: sleep must not let a partitioned member depose a live leader.
    mutating func wake(for message: RaftMessage) {
        guard self.sleepState == .asleep else { return }
        switch message.body {
        case .heartbeatResponse(let response) where response.isAsleep: break
        case .heartbeat, .appendRequest, .snapshot:
            // Its leader is awake, or offers sleep again; no other node needs to be notified.
            if message.from == self.leader, message.term == self.term { self.stopSleeping() } else { self.wake() }
        default: self.wake()
        }
    }

    private mutating func stopSleeping() {
        if self.role == .leader, self.sleepState == .asleep {
            // Activity from before the sleep is stale: a quorum has one election timeout to respond.
            self.electionElapsed = 0
            for position in self.tracker.peers.indices where self.tracker.peers[position].id != self.id {
                self.tracker.peers[position].isRecentlyActive = false
            }
        }
        self.sleepState = .awake
    }

    /// An unsolicited heartbeat response. It confirms no read.
    private mutating func announceAwake(to member: NodeID) {
        self.send(.heartbeatResponse(HeartbeatResponse()), to: member)
    }

    // MARK: Other nodes

    /// Reports that the host has not heard from a node for `ticks`, or has lost its connection. A follower of that node
    /// continues as if it had counted those ticks itself.
    package mutating func reportSilent(_ node: NodeID, ticks: Int) {
        guard node != self.id else { return }
        self.silentNodes.insert(node)
        // It may come back as a new process, which knows no leader.
        if let position = self.tracker.position(of: node) { self.tracker.peers[position].isAsleep = false }
        guard self.fault == nil, self.sleepState == .asleep, self.leader == node else { return }
        self.sleepState = .awake
        self.electionElapsed = min(max(0, ticks), self.configuration.electionTicks)
        // The other followers notice by themselves; waking them would restart their timers.
        self.announceAwake(to: node)
    }

    /// Reports that the host hears from a node again.
    package mutating func reportHeard(_ node: NodeID) { self.silentNodes.remove(node) }
}
