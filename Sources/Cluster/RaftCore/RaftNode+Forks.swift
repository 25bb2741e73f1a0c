import Basics

/// Notices a log that has forked, because a majority was started from old copies of its disks. Raft cannot prevent
/// that, and an old copy cannot know that it is one. But a follower tells a new leader what it has committed, and stops
/// if that is not in the leader's log (`docs/internals/raft.md`).
extension RaftNode {
    /// Remembers where terms change, so that entries can be judged after they are compacted away.
    mutating func extendTimeline(by committed: [LogEntry]) {
        guard let first = committed.first, committed.last?.term != self.timeline.entries.last?.term else { return }
        var previous = self.log.term(of: first.index.previous).map { EntryID(term: $0, index: first.index.previous) }
        for entry in committed {
            if entry.term != self.timeline.entries.last?.term {
                if let previous, previous.index > .zero { self.timeline.note(previous) }
                self.timeline.note(entry.id)
            }
            previous = entry.id
        }
    }

    /// The last committed entry, for a leader that has matched this log only up to an earlier one.
    mutating func commit(beyond matched: LogIndex) -> EntryID? {
        guard self.log.committed > matched, let term = self.log.term(of: self.log.committed) else { return nil }
        return EntryID(term: term, index: self.log.committed)
    }

    /// Whether the committed part of this log is known to have another entry in that place.
    mutating func contradicts(_ entry: EntryID) -> Bool {
        guard entry.index <= self.log.committed else { return false }
        if let term = self.log.term(of: entry.index) { return term != entry.term }
        if let last = self.log.term(of: self.log.firstIndex.previous), entry.term > last { return true }
        return self.timeline.contradicts(entry)
    }

    /// Makes a follower stop if it has committed an entry that this leader lacks or contradicts.
    ///
    /// - Returns: whether it has. Nothing else may be sent to it then, least of all a snapshot.
    mutating func disowns(_ committed: EntryID?, of position: Int) -> Bool {
        guard let committed else { return false }
        let peer = self.tracker.peers[position].id
        if committed.index > self.log.committed, !self.log.matches(committed) {
            // A deposed leader may lack what a later one has committed. But then no quorum would be in its term since.
            self.membersAhead.insert(peer)
            let isQuorum = self.tracker.quorum.result { $0 == self.id || self.membersAhead.contains($0) } == .won
            guard isQuorum || self.hasCommittedInTerm() else { return false }
        } else if !self.contradicts(committed) {
            return false
        }
        self.tracker.peers[position].isRecentlyActive = false
        self.raise(.followerForked(node: peer, committed: committed))
        var heartbeat = Heartbeat(commit: .zero)
        heartbeat.disowned = committed
        self.send(.heartbeat(heartbeat), to: peer)
        return true
    }
}

extension AppendRequest {
    /// The last entry that the request names at or before an index.
    func lastEntry(through index: LogIndex) -> EntryID {
        precondition(self.previous.index <= index, "the request names no entry up to that index")
        return self.entries.last { $0.index <= index }?.id ?? self.previous
    }
}
