import Basics

/// Proposals: how entries enter the leader's log.
extension RaftNode {
    /// Appends a payload to the leader's log.
    ///
    /// - Returns: the entry's ID. It is committed if and only if an entry of that index *and* term is handed out as
    ///   committed; after a change of leader another entry may replace it.
    @discardableResult
    package mutating func propose(_ payload: [UInt8]) throws(ProposalRejection) -> EntryID {
        try self.propose(CollectionOfOne(payload))
    }

    /// Appends several payloads at once, which costs one message per follower instead of one per payload.
    ///
    /// - Returns: the ID of the last one; the others directly precede it. An empty list returns the log's end.
    @discardableResult
    package mutating func propose(_ payloads: some Collection<[UInt8]>) throws(ProposalRejection) -> EntryID {
        if let rejection = self.proposalRejection { throw rejection }
        if payloads.isEmpty { return self.log.lastEntry() }
        var bytes = 0
        for payload in payloads { bytes += payload.count }
        guard self.mayAppend(payloadBytes: bytes) else { throw .uncommittedLimit }
        self.uncommittedBytes += bytes
        self.log.reserve(payloads.count)
        var index = self.log.lastIndex
        for payload in payloads {
            index = index.next
            self.log.append(LogEntry(term: self.term, index: index, payload: payload))
        }
        self.acknowledgeOwnAppend()
        self.broadcastAppend()
        return EntryID(term: self.term, index: index)
    }

    /// Appends a membership change to the leader's log. It takes effect when it is applied.
    ///
    /// - Parameter asSingleChange: use the older encoding for one node; only for a change of one step.
    @discardableResult
    package mutating func proposeConfigurationChange(
        _ change: ConfigurationChange,
        asSingleChange: Bool = false
    ) throws(ProposalRejection) -> EntryID {
        if let rejection = self.proposalRejection { throw rejection }
        let kind: EntryKind = asSingleChange ? .configurationChange : .configurationChangeV2
        guard change.isEncodable, let payload = asSingleChange ? change.encodedAsSingleChange() : change.encoded()
        else { throw .invalidChange(.malformed) }
        if let rejection = self.rejection(of: change) { throw rejection }
        let entry = LogEntry(term: self.term, index: self.log.lastIndex.next, kind: kind, payload: payload)
        guard self.mayAppend(payloadBytes: payload.count) else { throw .uncommittedLimit }
        self.pendingChangeIndex = entry.index
        self.appendOwn([entry])
        self.broadcastAppend()
        return entry.id
    }

    /// Why any proposal would be refused now; nil if it would be accepted.
    package var proposalRejection: ProposalRejection? {
        if let fault = self.fault { return .stopped(fault) }
        guard self.role == .leader else { return .notLeader(leader: self.leader) }
        guard self.tracker[self.id] != nil else { return .notMember }
        if let transferee = self.transferee { return .transferInProgress(to: transferee) }
        return nil
    }

    /// Why a membership change cannot be proposed now.
    private func rejection(of change: ConfigurationChange) -> ProposalRejection? {
        guard self.configuration.validatesConfigurationChanges else { return nil }
        if self.pendingChangeIndex > self.log.applied { return .changeInProgress(index: self.pendingChangeIndex) }
        if self.tracker.configuration.isJoint, !change.steps.isEmpty { return .mustLeaveJoint }
        if !self.tracker.configuration.isJoint, change.steps.isEmpty { return .notJoint }
        var changer = ConfigurationChanger(self.tracker, lastIndex: self.log.lastIndex)
        do throws(ConfigurationChangeError) {
            try changer.apply(change)
            return nil
        } catch {
            return .invalidChange(error)
        }
    }

    /// Handles proposals that arrived as a message: the leader appends them, a follower forwards them if allowed.
    ///
    /// A membership change that cannot be proposed now becomes an empty entry, since its sender waits for an index.
    mutating func handleProposal(_ proposed: [LogEntry], from sender: NodeID) -> StepOutcome {
        guard self.role == .leader else {
            guard self.configuration.forwardsProposals, self.role == .follower, let leader = self.leader else {
                return .ignored(.proposalDropped)
            }
            self.send(.proposal(proposed), to: leader, term: .zero)
            return .handled
        }
        guard self.proposalRejection == nil, !proposed.isEmpty else { return .ignored(.proposalDropped) }
        var entries: [LogEntry] = []
        var changeIndex: LogIndex?
        for proposal in proposed {
            var entry = proposal
            entry.term = self.term
            entry.index = self.log.lastIndex + (entries.count + 1)
            if entry.kind != .normal {
                let change = try? ConfigurationChange(of: entry)
                if let change, changeIndex == nil, self.rejection(of: change) == nil {
                    changeIndex = entry.index
                } else {
                    entry.kind = .normal
                    entry.payload = []
                }
            }
            entries.append(entry)
        }
        guard self.mayAppend(payloadBytes: entries.reduce(0) { $0 + $1.payload.count }) else {
            return .ignored(.proposalDropped)
        }
        if let changeIndex { self.pendingChangeIndex = changeIndex }
        self.appendOwn(entries)
        self.broadcastAppend()
        return .handled
    }

    /// Bounds the memory of a leader that cannot commit. Empty entries always pass, because a new leader's no-op or the
    /// end of a joint configuration may be what unblocks the group.
    private func mayAppend(payloadBytes: Int) -> Bool {
        if payloadBytes == 0 || self.uncommittedBytes == 0 { return true }
        return payloadBytes <= self.configuration.maxUncommittedBytes - self.uncommittedBytes
    }

    /// Appends entries that already have their term and index.
    mutating func appendOwn(_ entries: [LogEntry]) {
        precondition(self.role == .leader, "only a leader creates entries")
        self.log.reserve(entries.count)
        for entry in entries {
            self.uncommittedBytes += entry.payload.count
            self.log.append(entry)
        }
        self.acknowledgeOwnAppend()
    }

    /// The leader counts itself like a follower: once its own write is durable (Raft thesis, section 10.2.1).
    private mutating func acknowledgeOwnAppend() {
        self.sendAfterPersist(.appendResponse(AppendResponse(index: self.log.lastIndex)), to: self.id)
    }

    mutating func reduceUncommitted(by bytes: Int) {
        // Entries of earlier leaders were not counted, so this may be more than was added.
        self.uncommittedBytes = max(0, self.uncommittedBytes - bytes)
    }
}
