import Basics
import RaftCore

/// Makes a correct node act like one with a classic bug, by tampering with what goes into it and what comes out.
final class CorePlants {
    /// Added to the last term of a candidate's log, so that no log is more up to date.
    private static let boast: UInt64 = 1 << 60

    let storage: MisreadStorage
    private let defects: Set<Defect>
    private let ignoresForks: Bool
    /// The commit index at which a read found a leader that had committed nothing in its term.
    private var earlyReads: [ReadRequestID: LogIndex] = [:]
    /// The other members that have voted for this one.
    private var grants: [Term: Set<NodeID>] = [:]

    init?(_ options: SimulationOptions, storage: MemoryStorage) {
        guard !options.defects.isEmpty || options.ignoresForks else { return nil }
        self.storage = MisreadStorage(storage)
        self.defects = options.defects
        self.ignoresForks = options.ignoresForks
    }

    private func has(_ defect: Defect) -> Bool { self.defects.contains(defect) }

    /// Only every other node does, so that the members disagree.
    func appliesChangesEarly(on id: NodeID) -> Bool { self.has(.changesAppliedAtAppend) && id.rawValue % 2 == 1 }

    // MARK: Inputs

    func step(_ node: inout RaftNode, _ received: RaftMessage) {
        var message = received
        message.body = self.forged(received.body, for: node)
        if self.has(.staleTermsAccepted) { message.term = max(message.term, node.term) }
        if case .readIndexRequest(let request) = message.body { self.noteRead(request, at: node) }
        if self.has(.commitsEarlierTermsByCounting) { self.passOffAsCurrent(whatIsCountedWith: message, by: node) }
        let outcome = node.step(message)
        self.storage.misread = nil
        guard outcome == .handled else { return }
        if self.has(.leadsBeforeOwnVotePersisted) { self.elect(&node, withoutOwnVoteAfter: message) }
        if let quorum = self.wrongQuorum(of: node.members) { self.commit(&node, by: quorum, after: message) }
    }

    private func forged(_ body: RaftMessage.Body, for node: RaftNode) -> RaftMessage.Body {
        switch body {
        case .voteRequest(var request) where self.has(.votesForShorterLogs):
            request.lastEntry.term = Term(request.lastEntry.term.rawValue + Self.boast)
            return .voteRequest(request)
        case .heartbeat(var heartbeat) where self.has(.heartbeatsCommitUnmatchedEntries):
            heartbeat.commit = min(heartbeat.commit, node.lastIndex)
            return .heartbeat(heartbeat)
        case .appendRequest(let request) where self.ignoresForks && request.previous.index < node.commitIndex:
            // It names no entry that the follower could compare with those that it has committed.
            return .appendRequest(AppendRequest(previous: EntryID(), commit: request.commit))
        case .appendResponse(var response) where self.ignoresForks:
            response.committed = nil
            return .appendResponse(response)
        case .heartbeatResponse(var response) where self.ignoresForks:
            response.committed = nil
            return .heartbeatResponse(response)
        default: return body
        }
    }

    func noteRead(_ request: ReadRequestID, at node: RaftNode) {
        guard self.has(.readsBeforeCommitInTerm), node.role == .leader else { return }
        if node.entryTerm(at: node.commitIndex) != node.term { self.earlyReads[request] = node.commitIndex }
    }

    /// Makes the acknowledgement of a write count for whichever entry has that index now.
    func freshen(_ work: inout StorageAppend, for node: RaftNode) {
        guard self.has(.staleAcknowledgements), let index = work.acknowledgement?.lastEntry?.index,
            let term = node.entryTerm(at: index)
        else { return }
        work.acknowledgement?.term = node.term
        work.acknowledgement?.lastEntry?.term = term
    }

    // MARK: Counting

    /// Lets a leader misread the term of the entry that a quorum holds once this response is counted.
    private func passOffAsCurrent(whatIsCountedWith message: RaftMessage, by node: RaftNode) {
        guard node.role == .leader, case .appendResponse(let response) = message.body, response.rejectionHint == nil
        else { return }
        var matches = Self.matches(of: node)
        matches[message.from] = max(matches[message.from] ?? 0, response.index.rawValue)
        let index = LogIndex(node.members.quorum.committed { matches[$0] })
        if index > node.commitIndex { self.storage.misread = EntryID(term: node.term, index: index) }
    }

    /// Forges a candidate's own vote once the others are a quorum without it.
    private func elect(_ node: inout RaftNode, withoutOwnVoteAfter message: RaftMessage) {
        guard node.role == .candidate, case .voteResponse(let response) = message.body, response.isGranted
        else { return }
        self.grants[node.term, default: []].insert(message.from)
        let voters = self.grants[node.term] ?? []
        guard node.members.quorum.result({ voters.contains($0) }) == .won else { return }
        var own = message
        own.from = node.id
        node.step(own)
    }

    private func wrongQuorum(of members: ClusterConfiguration) -> JointQuorum? {
        if self.has(.jointQuorumOfUnion) { return JointQuorum(incoming: members.allVoters) }
        if self.has(.jointQuorumOfIncomingHalf) { return JointQuorum(incoming: members.voters) }
        guard self.has(.learnersInQuorum) else { return nil }
        return JointQuorum(incoming: (members.voters + members.learners).sorted(), outgoing: members.votersOutgoing)
    }

    /// Forges acknowledgements until a leader has committed what the wrong quorum holds.
    private func commit(_ node: inout RaftNode, by quorum: JointQuorum, after message: RaftMessage) {
        guard node.role == .leader, case .appendResponse = message.body else { return }
        let matches = Self.matches(of: node)
        let index = LogIndex(quorum.committed { matches[$0] })
        guard index > node.commitIndex, node.entryTerm(at: index) == node.term else { return }
        for voter in node.members.allVoters where node.commitIndex < index {
            var forgery = message
            (forgery.from, forgery.body) = (voter, .appendResponse(AppendResponse(index: index)))
            node.step(forgery)
        }
    }

    private static func matches(of node: RaftNode) -> [NodeID: UInt64] {
        Dictionary(uniqueKeysWithValues: node.status.peers.map { ($0.id, $0.match.rawValue) })
    }

    // MARK: Outputs

    func ready(of node: inout RaftNode) -> Ready {
        var ready = node.ready()
        if self.has(.voteNotPersisted) {
            ready.hardState?.vote = nil
            ready.storageAppend?.hardState?.vote = nil
        }
        for position in ready.readStates.indices {
            if let early = self.earlyReads[ready.readStates[position].request] {
                ready.readStates[position].index = early
            }
        }
        ready.messages = ready.messages.map { self.forged($0, by: node) }
        let held = (ready.storageAppend?.responses ?? ready.messagesAfterPersist).map { self.forged($0, by: node) }
        let waiting = held.filter { !self.leavesEarly($0) }
        if ready.storageAppend == nil { ready.messagesAfterPersist = waiting }
        ready.storageAppend?.responses = waiting
        for message in held where self.leavesEarly(message) {
            if message.to == node.id { node.step(message) } else { ready.messages.append(message) }
        }
        if self.appliesChangesEarly(on: node.id) {
            for entry in ready.entries where entry.kind != .normal { _ = try? node.applyConfigurationChange(entry) }
        }
        return ready
    }

    private func forged(_ sent: RaftMessage, by node: RaftNode) -> RaftMessage {
        var message = sent
        switch sent.body {
        case .voteResponse(var response) where response.lastEntry.term.rawValue >= Self.boast:
            response.lastEntry.term = Term(response.lastEntry.term.rawValue - Self.boast)
            message.body = .voteResponse(response)
        case .heartbeat(var heartbeat) where self.has(.heartbeatsCommitUnmatchedEntries):
            heartbeat.commit = node.commitIndex
            message.body = .heartbeat(heartbeat)
        case .readIndexResponse(let request, let index?):
            message.body = .readIndexResponse(request, index: self.earlyReads[request] ?? index)
        default: break
        }
        return message
    }

    /// Whether a response does not wait until the write that it depends on is durable.
    private func leavesEarly(_ message: RaftMessage) -> Bool {
        switch message.body {
        case .voteResponse: message.to != message.from && self.has(.voteSentBeforePersisted)
        case .appendResponse where message.to == message.from: self.has(.ownEntriesCountedBeforePersisted)
        case .appendResponse: self.has(.entriesAcknowledgedBeforePersisted)
        default: false
        }
    }
}
