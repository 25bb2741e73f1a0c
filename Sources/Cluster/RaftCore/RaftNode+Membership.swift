import Basics

/// Membership changes (Raft thesis, chapter 4). A change takes effect when its entry is applied.
extension RaftNode {
    /// Applies the membership change of a committed entry. The host calls this for every applied configuration entry,
    /// in log order, and stores the result with its applied index.
    ///
    /// - Returns: the new membership.
    /// - Throws: if the change is invalid, which every member decides alike; nothing changes then. `superseded` if the
    ///   entry was applied before.
    @discardableResult
    package mutating func applyConfigurationChange(
        _ entry: LogEntry
    ) throws(ConfigurationChangeError) -> ClusterConfiguration {
        guard entry.index > self.membersIndex else { return try self.applySupersededChange(entry) }
        self.membersIndex = entry.index
        let change = try ConfigurationChange(of: entry)
        var changer = ConfigurationChanger(self.tracker, lastIndex: self.log.lastIndex)
        try changer.apply(change)
        self.tracker.adopt(changer)
        self.membersChanged()
        return self.tracker.configuration
    }

    /// Tracks the membership of a state machine that a received snapshot is about to replace. The node itself uses the
    /// snapshot's membership, but until it is installed, what the host stores must match its applied index.
    private mutating func applySupersededChange(
        _ entry: LogEntry
    ) throws(ConfigurationChangeError) -> ClusterConfiguration {
        guard let members = self.supersededMembers else { throw .superseded }
        let changed = try self.members(members, after: entry)
        self.supersededMembers = changed
        return changed
    }

    /// The membership after a committed change, without applying it; for a host that looks ahead.
    ///
    /// - Throws: if the change is invalid.
    package func members(
        _ members: ClusterConfiguration,
        after entry: LogEntry
    ) throws(ConfigurationChangeError) -> ClusterConfiguration {
        let change = try ConfigurationChange(of: entry)
        let window = self.tracker.emptyWindow
        let tracker = ProgressTracker(members, nextIndex: self.log.lastIndex.next, window: window)
        var changer = ConfigurationChanger(tracker, lastIndex: self.log.lastIndex)
        try changer.apply(change)
        return changer.configuration
    }

    private mutating func membersChanged() {
        guard self.role == .leader else { return }
        let own = self.tracker[self.id]
        if own == nil || own?.isLearner == true {
            // A removed leader hands out what is committed and leaves the rest to its successor.
            if self.configuration.stepDownOnRemoval { self.becomeFollower(term: self.term, leader: nil) }
            return
        }
        if self.advanceCommit() {
            // The quorum became smaller.
            self.releaseHeldReads()
            self.broadcastAppend()
        } else {
            // Newcomers are probed at once.
            self.broadcastMissing()
        }
        self.releaseConfirmedReads()
        if let transferee = self.transferee, !self.tracker.configuration.isVoter(transferee) { self.transferee = nil }
    }
}
