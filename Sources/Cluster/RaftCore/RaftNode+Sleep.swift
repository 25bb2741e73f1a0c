package import Identifiers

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
    /// The leader's heartbeats let its followers sleep.
    case offering
    case asleep
}

/// A group in which nothing happens sends no heartbeats and holds no elections; its host watches the other nodes for it
/// (`docs/internals/node.md`). Sleep only holds up the clocks, and no rule of safety depends on those.
extension RaftNode {
    /// Whether this node leads, a majority lives, and all that live have all there is.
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

    /// Lets the followers sleep, and sleeps once they do. Nothing happens unless `canSleep`.
    package mutating func offerSleep() {
        guard self.sleepState == .awake, self.canSleep else { return }
        self.sleepState = .offering
        for position in self.tracker.peers.indices { self.tracker.peers[position].isAsleep = false }
        self.broadcastHeartbeat()
        self.reviewSleep()
    }

    /// A leader that sleeps makes sure that its followers are there, and lets them know that it is.
    package mutating func renewSleep() {
        guard self.role == .leader, self.sleepState == .asleep else { return }
        guard self.canSleep else { return self.wake() }
        self.stopSleeping()
        self.offerSleep()
    }

    /// Has a leader sleep when all have agreed, and wake when it can sleep no longer. Called after any inputs.
    package mutating func reviewSleep() {
        guard self.role == .leader, self.sleepState != .awake else { return }
        guard self.canSleep else { return self.wake() }
        if self.allLivingPeers(satisfy: \.isAsleep) {
            self.sleepState = .asleep
        } else if self.sleepState == .asleep {
            self.wake()
        }
    }

    /// A follower takes its leader's offer if it has all that the leader has.
    mutating func takeOffer(of heartbeat: Heartbeat, from leader: NodeID) {
        let agrees =
            heartbeat.offersSleep && self.acceptsSleep && heartbeat.commit == self.log.lastIndex
            && !self.silentNodes.contains(leader)
        self.sleepState = agrees ? .asleep : .awake
    }

    // MARK: Waking

    /// Counts ticks again, and wakes all other members: should the leader hang, their time-outs run side by side.
    package mutating func wake() {
        guard self.sleepState != .awake else { return }
        self.stopSleeping()
        guard self.fault == nil else { return }
        guard self.role != .leader else { return self.broadcastHeartbeat() }
        for member in self.tracker.configuration.allMembers where member != self.id { self.sayAwake(to: member) }
    }

    /// A message wakes whoever sleeps, unless it is about falling asleep. A follower has then just heard of its leader,
    /// as far as votes are concerned: sleep must not let a member that is cut off depose a leader that lives.
    mutating func wake(for message: RaftMessage) {
        guard self.sleepState == .asleep else { return }
        switch message.body {
        case .heartbeatResponse(let response) where response.isAsleep: break
        case .heartbeat, .appendRequest, .snapshot:
            // Its leader is awake, or offers sleep again; nobody else needs to be told.
            if message.from == self.leader, message.term == self.term { self.stopSleeping() } else { self.wake() }
        default: self.wake()
        }
    }

    private mutating func stopSleeping() {
        if self.role == .leader, self.sleepState == .asleep {
            // What was heard before the sleep says nothing of now: a quorum has one time-out to answer.
            self.electionElapsed = 0
            for position in self.tracker.peers.indices where self.tracker.peers[position].id != self.id {
                self.tracker.peers[position].isRecentlyActive = false
            }
        }
        self.sleepState = .awake
    }

    /// An answer that nobody has asked for. It confirms no read.
    private mutating func sayAwake(to member: NodeID) { self.send(.heartbeatResponse(HeartbeatResponse()), to: member) }

    // MARK: Other nodes

    /// The host has heard nothing of a node for so many ticks, or has lost its connection with it. A follower of that
    /// node goes on as if it had counted them itself.
    package mutating func reportSilent(_ node: NodeID, ticks: Int) {
        guard node != self.id else { return }
        self.silentNodes.insert(node)
        // It may come back as a new process, which knows no leader.
        if let position = self.tracker.position(of: node) { self.tracker.peers[position].isAsleep = false }
        guard self.fault == nil, self.sleepState == .asleep, self.leader == node else { return }
        self.sleepState = .awake
        self.electionElapsed = min(max(0, ticks), self.configuration.electionTicks)
        // The other followers notice by themselves; woken from here, they would begin to count anew.
        self.sayAwake(to: node)
    }

    /// The host hears a node again.
    package mutating func reportHeard(_ node: NodeID) { self.silentNodes.remove(node) }
}
