package import Basics

/// Snapshots (Raft paper, section 7).
extension RaftNode {
    /// Sends a snapshot to a follower whose next entries are compacted away; false when there is none to send yet.
    mutating func sendSnapshot(to position: Int) -> Bool {
        // A large transfer to a node that may be dead helps nobody.
        guard self.fault == nil, self.tracker.peers[position].isRecentlyActive else { return false }
        guard var snapshot = self.log.snapshot(), snapshot.id.index > .zero else { return false }
        snapshot.timeline = Timeline(self.timeline.entries.filter { $0.index <= snapshot.id.index })
        self.tracker.peers[position].becomeSnapshot(at: snapshot.id.index)
        self.send(.snapshot(snapshot), to: self.tracker.peers[position].id)
        return true
    }

    /// Tells the leader how the transfer of a snapshot ended. Until then, or until the follower acknowledges, nothing
    /// else is sent to it.
    package mutating func reportSnapshot(to peer: NodeID, succeeded: Bool) {
        guard self.fault == nil, self.role == .leader, let position = self.tracker.position(of: peer) else { return }
        guard self.tracker.peers[position].state == .snapshot else { return }
        if !succeeded { self.tracker.peers[position].abandonSnapshot() }
        self.tracker.peers[position].becomeProbe()
        // Wait for the next heartbeat response or the acknowledgement before sending more.
        self.tracker.peers[position].isFlowPaused = true
    }

    mutating func handleSnapshot(_ snapshot: Snapshot, from leader: NodeID) {
        let isRestored = self.restore(snapshot)
        let index = isRestored ? self.log.lastIndex : self.log.committed
        self.sendAfterPersist(.appendResponse(AppendResponse(index: index)), to: leader)
    }

    /// Restores from a snapshot; false if it contains nothing new.
    private mutating func restore(_ snapshot: Snapshot) -> Bool {
        guard snapshot.id.index > self.log.committed else { return false }
        // Accept a membership without this node too: the change that added it may come after the snapshot.
        let members = snapshot.metadata.configuration
        if self.log.matches(snapshot.id) {
            // The log already has every entry that the snapshot covers.
            self.log.commit(to: snapshot.id.index)
            return false
        }
        self.log.restore(snapshot)
        for entry in snapshot.timeline.entries { self.timeline.note(entry) }
        if self.supersededMembers == nil { self.supersededMembers = self.tracker.configuration }
        self.membersIndex = snapshot.id.index
        let window = self.tracker.emptyWindow
        self.tracker = ProgressTracker(members, nextIndex: self.log.lastIndex.next, window: window)
        if let own = self.tracker.position(of: self.id) {
            _ = self.tracker.peers[own].acknowledge(self.log.lastIndex)
        }
        return true
    }
}
