import Basics

/// Committing and applying entries (Raft paper, sections 5.3 and 5.4.2).
extension RaftNode {
    /// Advances the commit index to what a quorum holds, but only to an entry of the current term. Entries of earlier
    /// terms are committed indirectly, never by counting replicas.
    mutating func advanceCommit() -> Bool {
        precondition(self.role == .leader, "only a leader counts acknowledgements")
        let index = self.tracker.committed
        guard index > self.log.committed, self.log.term(of: index) == self.term else { return false }
        self.log.commit(to: index)
        return true
    }

    /// Whether an entry of the leader's own term is committed, so that its commit index is up to date.
    mutating func hasCommittedInTerm() -> Bool { self.log.term(of: self.log.committed) == self.term }

    mutating func noteApplied(to index: LogIndex, bytes: Int) {
        self.log.applied(to: index, bytes: bytes)
        let isSettled = self.log.applied >= self.pendingChangeIndex
        guard self.tracker.configuration.autoLeave, isSettled, self.role == .leader else { return }
        // Refused during a leadership transfer; this or the next leader retries with the next applied entry.
        _ = try? self.proposeConfigurationChange(.leaveJoint)
    }
}
