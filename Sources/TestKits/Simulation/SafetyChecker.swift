package import Basics
package import RaftCore

/// A simulated server, as the checker sees it.
package protocol CheckedServer {
    var id: NodeID { get }
    /// Nil while the server is down.
    var node: RaftNode? { get }
    /// Where the log on its disk begins.
    var firstIndex: LogIndex { get }
    /// Whether the entry, or a snapshot that covers it, is on this server's disk.
    func hasDurable(_ id: EntryID) -> Bool
}

/// Checks the properties of the Raft paper (figure 3) over the whole cluster, from what each step changed.
package struct SafetyChecker {
    /// What is known about one committed entry.
    private struct Committed {
        var term: Term
        /// A term by which it was committed.
        var byTerm: Term
    }

    /// What is known about one applied entry.
    private struct Applied {
        var digest: UInt64
        var members: ClusterConfiguration
    }

    /// One entry's content and predecessor.
    private struct Content: Hashable {
        var kind: EntryKind
        var payload: [UInt8]
        var previous: Term?
    }

    /// What a leader looked like after its last step.
    private struct Leading {
        var term: Term
        var lastIndex: LogIndex
    }

    package private(set) var violations: [String] = []
    package private(set) var highestCommit = LogIndex.zero
    package private(set) var highestApplied = LogIndex.zero
    package private(set) var elections = 0
    /// Whether different entries were committed at one index, or a leader lacked a committed one.
    private(set) var hasFork = false
    /// Set after a fault outside the atlas, which voids Raft's properties.
    var isMuted = false

    private var leaders: [Term: NodeID] = [:]
    private var contents: [EntryID: Content] = [:]
    private var committed: [LogIndex: Committed] = [:]
    private var applied: [LogIndex: Applied] = [:]
    private var votes: [NodeID: [Term: NodeID]] = [:]
    private var sentVotes: [NodeID: [Term: NodeID]] = [:]
    private var terms: [NodeID: Term] = [:]
    private var commits: [NodeID: LogIndex] = [:]
    private var leading: [NodeID: Leading] = [:]
    private var durableTerms: [NodeID: Term] = [:]

    private static let violationsLimit = 20

    package init() {}

    package mutating func report(_ sentence: String) {
        if !self.isMuted, self.violations.count < Self.violationsLimit { self.violations.append(sentence) }
    }

    /// The term of an entry that was committed anywhere.
    package func committedTerm(at index: LogIndex) -> Term? { self.committed[index]?.term }

    /// A restarted node may have lost volatile state, but nothing durable.
    package mutating func restarted(_ node: RaftNode) {
        self.commits[node.id] = nil
        self.leading[node.id] = nil
        self.terms[node.id] = nil
        if node.term < self.durableTerms[node.id] ?? .zero {
            self.report("monotonic terms: \(node.id) restarts in term \(node.term)")
        }
    }

    /// Checks one server after a step.
    package mutating func check<Server: CheckedServer>(_ server: Server, among servers: [Server]) {
        guard var node = server.node else { return }
        let id = server.id
        for sentence in node.checkInvariants() { self.report("invariant of a node: \(sentence)") }
        if let fault = node.fault { self.report("no node stops: \(id) does, for \(fault)") }
        if node.term < self.terms[id] ?? .zero { self.report("monotonic terms: \(id) fell to term \(node.term)") }
        self.terms[id] = node.term
        let known = self.commits[id] ?? .zero
        if node.commitIndex < known { self.report("monotonic commit: \(id) fell to \(node.commitIndex)") }
        if node.role == .leader { self.checkLeader(node, of: server) }
        if node.commitIndex > known {
            self.checkCommitRule(node)
            self.checkCommit(node, of: server, after: known, among: servers)
            self.commits[id] = node.commitIndex
        }
        self.leading[id] = node.role == .leader ? Leading(term: node.term, lastIndex: node.lastIndex) : nil
    }

    /// A leader commits only by an entry of its own term; those before it follow (Raft paper, section 5.4.2).
    private mutating func checkCommitRule(_ node: RaftNode) {
        // Ignore what it learned as a follower, or in the step that made it leader.
        guard node.role == .leader, self.leading[node.id]?.term == node.term else { return }
        guard let term = node.entryTerm(at: node.commitIndex) else { return }
        if term != node.term {
            self.report("commit rule: \(node.id), leader of term \(node.term), commits \(node.commitIndex) by counting")
        }
    }

    private mutating func checkLeader<Server: CheckedServer>(_ node: RaftNode, of server: Server) {
        if let before = self.leading[node.id], before.term == node.term, node.lastIndex < before.lastIndex {
            self.report("leader append-only: \(node.id), leader of term \(node.term), lost \(before.lastIndex)")
        }
        if let other = self.leaders[node.term] {
            if other != node.id { self.report("election safety: \(other) and \(node.id) lead term \(node.term)") }
            return
        }
        self.leaders[node.term] = node.id
        self.elections += 1
        // Otherwise a crash could lose the term, and after a restart it could lead the same term with different
        // entries.
        if self.votes[node.id]?[node.term] != node.id {
            self.report("a leader's own vote is durable: \(node.id) leads term \(node.term) without")
        }
        var index = server.firstIndex
        while let entry = self.committed[index] {
            if entry.byTerm < node.term, node.entryTerm(at: index) != entry.term {
                self.hasFork = true
                self.report("leader completeness: \(node.id), leader of term \(node.term), lacks \(index)")
                return
            }
            index = index.next
        }
    }

    private mutating func checkCommit<Server: CheckedServer>(
        _ node: RaftNode,
        of server: Server,
        after known: LogIndex,
        among servers: [Server]
    ) {
        var index = max(known.next, server.firstIndex)
        while index <= node.commitIndex {
            let term = node.entryTerm(at: index) ?? .zero
            if let entry = self.committed[index] {
                let isPendingSnapshot = term == .zero
                if entry.term != term, !isPendingSnapshot {
                    self.hasFork = true
                    self.report("committed is immutable: \(index) has terms \(entry.term) and \(term)")
                }
            } else if term > .zero {
                self.committed[index] = Committed(term: term, byTerm: node.term)
            }
            index = index.next
        }
        guard node.role == .leader, node.commitIndex > self.highestCommit else {
            self.highestCommit = max(self.highestCommit, node.commitIndex)
            return
        }
        self.highestCommit = node.commitIndex
        let last = EntryID(term: node.entryTerm(at: node.commitIndex) ?? .zero, index: node.commitIndex)
        let durable = node.members.quorum.result { member in
            servers.first { $0.id == member }?.hasDurable(last) ?? false
        }
        if durable != .won { self.report("committed is durable on a quorum: \(last) by \(node.id) is not") }
    }

    /// Checks entries that a server is about to write: an index and term determine the content and the predecessor.
    package mutating func appended(_ entries: [LogEntry], by node: RaftNode?, _ id: NodeID) {
        guard let first = entries.first else { return }
        var previous = node?.entryTerm(at: first.index.previous)
        for entry in entries {
            let content = Content(kind: entry.kind, payload: entry.payload, previous: previous)
            if let known = self.contents[entry.id] {
                let isSame = known.kind == content.kind && known.payload == content.payload
                let isSamePlace = known.previous == nil || previous == nil || known.previous == previous
                if !isSame || !isSamePlace { self.report("log matching: \(entry.id) differs on \(id)") }
            } else {
                self.contents[entry.id] = content
            }
            previous = entry.term
        }
    }

    /// Checks an entry that is about to be applied: it must be the one that was committed, and what was proposed.
    package mutating func applying(_ entry: LogEntry, by id: NodeID) {
        if let committed = self.committed[entry.index], committed.term != entry.term {
            self.report("state machine safety: \(id) applies \(entry.id), committed was term \(committed.term)")
        }
        if let content = self.contents[entry.id], content.payload != entry.payload || content.kind != entry.kind {
            self.report("state machine safety: \(id) applies another content of \(entry.id)")
        }
    }

    /// Checks a state machine after it applied an entry or installed a snapshot.
    package mutating func applied(at index: LogIndex, digest: UInt64, members: ClusterConfiguration, by node: NodeID) {
        self.highestApplied = max(self.highestApplied, index)
        if let known = self.applied[index] {
            if known.digest != digest { self.report("state machine safety: \(node) differs at \(index)") }
            if known.members != members { self.report("equal members: those of \(node) differ at \(index)") }
        } else {
            self.applied[index] = Applied(digest: digest, members: members)
        }
    }

    /// Checks a persisted hard state: a node never votes twice in a term.
    package mutating func persisted(_ hardState: HardState, by node: NodeID) {
        if hardState.term < self.durableTerms[node] ?? .zero {
            self.report("monotonic terms: \(node) stores term \(hardState.term)")
        }
        self.durableTerms[node] = hardState.term
        guard let vote = hardState.vote else { return }
        if let known = self.votes[node]?[hardState.term], known != vote {
            self.report("one vote a term: \(node) voted for \(known) and \(vote) in term \(hardState.term)")
        }
        self.votes[node, default: [:]][hardState.term] = vote
    }

    /// Checks a sent message: one durable vote per term, and only a leader sends entries.
    package mutating func sent(_ message: RaftMessage) {
        switch message.body {
        case .voteResponse(let response) where response.phase == .vote && response.isGranted:
            if let known = self.sentVotes[message.from]?[message.term], known != message.to {
                let votes = "\(known) and \(message.to) in term \(message.term)"
                self.report("one vote a term: \(message.from) votes for \(votes)")
            }
            // A later durable term also rules out a second vote.
            let isPast = self.durableTerms[message.from] ?? .zero > message.term
            if !isPast, self.votes[message.from]?[message.term] != message.to {
                self.report("a vote is durable before it is sent: that of \(message.from) in term \(message.term)")
            }
            self.sentVotes[message.from, default: [:]][message.term] = message.to
        case .appendRequest, .heartbeat, .snapshot:
            if let leader = self.leaders[message.term], leader != message.from {
                self.report("election safety: \(message.from) speaks for term \(message.term) of \(leader)")
            }
        default: break
        }
    }

    /// Checks a read that may be served: it sees all that was committed anywhere when it was asked.
    package mutating func served(_ read: ReadState, askedAt commit: LogIndex, by node: NodeID) {
        if read.index < commit {
            self.report("linearizable reads: \(node) serves one at \(read.index), asked when \(commit) was committed")
        }
    }
}
