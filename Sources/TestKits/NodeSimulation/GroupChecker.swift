import Basics
import ProcessEngine
import RaftCore
import RaftLog
import ReplicaCore
import Simulation
import StateStore
import TestCatalogue

/// Checks one group across all nodes after each step: the externally visible properties of the Raft paper (figure 3),
/// the durability of acknowledged writes, and the equality of states.
final class GroupChecker {
    /// What a node's log has acknowledged.
    private struct Mirror {
        var base = EntryID()
        var terms: [Term] = []
        var hardState = HardState()

        var last: EntryID {
            self.terms.last.map { EntryID(term: $0, index: self.base.index + self.terms.count) } ?? self.base
        }

        /// Nil where nothing is known.
        func term(at index: LogIndex) -> Term? {
            if index == self.base.index { return self.base.term }
            let place = index.distance(from: self.base.index)
            return place > 0 && place <= self.terms.count ? self.terms[place - 1] : nil
        }

        mutating func begin(after id: EntryID) {
            self.base = id
            self.terms = []
        }

        mutating func take(_ work: StorageAppend, _ hardState: HardState?) {
            if let hardState { self.hardState = hardState }
            if let snapshot = work.snapshot {
                self.base = snapshot.id
                self.terms = []
            }
            guard let first = work.entries.first else { return }
            let kept = first.index.previous.distance(from: self.base.index)
            if kept < self.terms.count { self.terms.removeLast(self.terms.count - kept) }
            self.terms += work.entries.map(\.term)
        }
    }

    let group: GroupID
    private(set) var events: EventModel
    private(set) var highestCommit = LogIndex(1)
    /// The last entry whose events are in `events`.
    private(set) var highestApplied = LogIndex(1)
    private(set) var elections = 0
    private let report: (String) -> Void
    private var leaders: [Term: NodeID] = [:]
    private var votes: [NodeID: [Term: NodeID]] = [:]
    private var contents: [EntryID: UInt64] = [:]
    private var committed: [LogIndex: Term] = [LogIndex(1): Term(1)]
    /// An upper bound on the term in which each entry was committed.
    private var committingTerms: [LogIndex: Term] = [:]
    private var digests: [LogIndex: StateDigest] = [:]
    private var mirrors: [NodeID: Mirror] = [:]
    /// What a log may also hold when it is opened: writes that were not acknowledged before a power cut.
    private var unacknowledged: [NodeID: Mirror] = [:]
    private var applied: [NodeID: LogIndex] = [:]
    private var terms: [NodeID: Term] = [:]
    private var commits: [NodeID: LogIndex] = [:]
    /// The membership that each node used after its last step.
    private var members: [NodeID: ClusterConfiguration] = [:]
    /// Checks that wait for the events up to an entry to be read.
    private var questions: [(index: LogIndex, ask: (EventModel) -> Void)] = []

    init(group: GroupID, report: @escaping (String) -> Void) {
        self.group = group
        let prefix = "group \(group): "
        self.report = { report(prefix + $0) }
        self.events = EventModel()
    }

    // MARK: The log

    /// Called before a write goes to a log.
    func willPersist(_ work: StorageAppend, hardState: HardState?, by node: NodeID) {
        for entry in work.entries {
            var hash = TraceHash()
            hash.add(UInt64(entry.kind.rawValue))
            hash.add(entry.payload)
            if let known = self.contents[entry.id], known != hash.value {
                self.report("log matching: \(entry.id) differs on \(node)")
            }
            self.contents[entry.id] = hash.value
            // A follower of a deposed leader may append obsolete entries, but never over committed ones.
            if let term = self.committed[entry.index], term != entry.term,
                self.mirrors[node]?.term(at: entry.index) == term
            {
                self.report("committed is immutable: \(node) writes \(entry.id) over the entry of term \(term)")
            }
        }
        var mirror = self.mirrors[node] ?? Mirror()
        mirror.take(work, hardState)
        self.unacknowledged[node] = mirror
    }

    /// Called when a write is durable; no power cut may lose it from now on.
    func didPersist(by node: NodeID) {
        guard let mirror = self.unacknowledged.removeValue(forKey: node) else { return }
        self.mirrors[node] = mirror
        self.noteVote(mirror.hardState, by: node)
    }

    /// A node never votes twice in a term.
    private func noteVote(_ hardState: HardState, by node: NodeID) {
        guard let vote = hardState.vote else { return }
        if let known = self.votes[node]?[hardState.term], known != vote {
            self.report("one vote a term: \(node) votes for \(known) and \(vote) in term \(hardState.term)")
        }
        self.votes[node, default: [:]][hardState.term] = vote
    }

    /// Called when a closed log was restarted after another member's state.
    func reset(_ node: NodeID, to id: EntryID) {
        self.mirrors[node]?.begin(after: id)
        self.unacknowledged[node] = nil
    }

    /// Called when a write was dropped for lack of space.
    func didNotPersist(by node: NodeID) { self.unacknowledged[node] = nil }

    /// Calls `body` with the due time of each timer that is triggered, when that is committed.
    func onTimer(_ body: @escaping (GroupTime) -> Void) { self.events.timerTriggered = body }

    /// Calls `body` with each event, when that is committed. It must not look at `events`, which is changing.
    func onEvent(_ body: @escaping (Event) -> Void) {
        let earlier = self.events.eventCommitted
        self.events.eventCommitted = { event in
            earlier(event)
            body(event)
        }
    }

    /// Sets the lookup for the receipts of the other groups.
    func findReceipts(_ body: @escaping (RequestID) -> Receipt?) { self.events.receiptElsewhere = body }

    /// Checks that a reopened log has everything that it acknowledged.
    func opened(_ group: HostedGroup, by node: NodeID) {
        self.terms[node] = nil
        self.commits[node] = nil
        self.applied[node] = group.state.position.appliedIndex
        guard let status = try? group.reader.status() else {
            self.report("the log of \(node) cannot be read")
            return
        }
        if group.state.position.appliedIndex > status.lastIndex {
            self.report("applied is durable: \(node) has applied \(group.state.position) beyond \(status.lastIndex)")
        }
        let known = [self.mirrors[node], self.unacknowledged[node]].compactMap { $0 }
        guard !known.isEmpty else {
            self.mirrors[node] = Mirror(base: EntryID(term: status.snapshot.term, index: status.snapshot.index))
            return
        }
        guard let found = known.first(where: { Self.isIn($0, status, group.reader) }) else {
            self.report(
                "acknowledged is durable: the log of \(node) ends at \(status.lastTerm)/\(status.lastIndex) with "
                    + "\(status.hardState), but had acknowledged \(known[0].last) with \(known[0].hardState)"
            )
            return
        }
        self.mirrors[node] = found
        self.unacknowledged[node] = nil
        self.noteVote(found.hardState, by: node)
    }

    private static func isIn(_ mirror: Mirror, _ status: RaftLog.GroupStatus, _ reader: SimulatedLogReader) -> Bool {
        let hardState = status.hardState
        guard hardState.term >= mirror.hardState.term, status.lastIndex == mirror.last.index else { return false }
        if hardState.term == mirror.hardState.term, mirror.hardState.vote != nil,
            hardState.vote != mirror.hardState.vote
        {
            return false
        }
        return (try? reader.term(of: mirror.last.index)) == mirror.last.term
    }

    // MARK: Steps

    /// Checks a replica after a step.
    func stepped(_ group: HostedGroup, on node: NodeID) {
        let replica = group.replica
        if let fault = replica.fault { self.report("\(node) stopped: \(fault)") }
        if replica.term < self.terms[node] ?? .zero { self.report("monotonic terms: \(node) fell to \(replica.term)") }
        self.terms[node] = replica.term
        if replica.commitIndex < self.commits[node] ?? .zero {
            self.report("monotonic commit: \(node) fell to \(replica.commitIndex)")
        }
        self.commits[node] = replica.commitIndex
        if replica.role == .leader { self.checkLeader(group, node) }
        self.members[node] = replica.configuration
        self.highestCommit = max(self.highestCommit, replica.commitIndex)
        self.follow(group, node)
    }

    private func checkLeader(_ group: HostedGroup, _ node: NodeID) {
        let replica = group.replica
        if let other = self.leaders[replica.term] {
            if other != node { self.report("election safety: \(other) and \(node) lead term \(replica.term)") }
        } else {
            self.leaders[replica.term] = node
            self.elections += 1
            if self.votes[node]?[replica.term] != node {
                self.report("a leader's own vote is durable: \(node) leads term \(replica.term) without")
            }
            self.checkCompleteness(group, node)
        }
        guard replica.commitIndex > self.highestCommit else { return }
        // The step may have applied a membership change that an older quorum committed.
        let isDurable = [replica.configuration, self.members[node] ?? replica.configuration].contains { members in
            members.quorum.result { self.hasDurable(replica.commitIndex, of: replica.term, $0) } == .won
        }
        guard !isDurable else { return }
        let known = replica.configuration.voters.map { "\($0): \(self.mirrors[$0]?.last ?? EntryID())" }
        self.report(
            "committed is durable on a quorum: \(replica.commitIndex) by \(node), leader of term \(replica.term), is "
                + "not: \(known.joined(separator: ", "))"
        )
    }

    private func hasDurable(_ index: LogIndex, of term: Term, _ node: NodeID) -> Bool {
        guard let mirror = self.mirrors[node] else { return false }
        return mirror.base.index >= index || mirror.term(at: index) == term
    }

    private func checkCompleteness(_ group: HostedGroup, _ node: NodeID) {
        guard var mirror = self.mirrors[node] else { return }
        // Entries that are queued for the disk count as part of its log.
        for work in group.core.unwritten { mirror.take(work, nil) }
        var index = mirror.base.index.next
        while index <= self.highestApplied {
            // A leader elected late, for a term that others have left, may lack what they have committed since.
            if let term = self.committed[index], self.committingTerms[index] ?? .zero < group.replica.term,
                mirror.term(at: index) != term
            {
                self.report(
                    "leader completeness: \(node), leader of term \(group.replica.term), lacks \(term)/\(index)"
                )
                return
            }
            index = index.next
        }
    }

    /// Tracks what a replica has applied, and reads the events that no replica had applied before.
    private func follow(_ group: HostedGroup, _ node: NodeID) {
        let position = group.replica.position
        let index = position.appliedIndex
        if group.replica.commitIndex < index { self.report("applied is committed: \(node) has applied \(index)") }
        let saved = group.state.position.appliedIndex
        let isReplaced = group.replica.damage != nil
        if saved < self.applied[node] ?? .zero, !isReplaced { self.report("monotonic state: \(node) fell to \(saved)") }
        if saved > index { self.report("saved is applied: \(node) has saved \(saved), but applied \(index)") }
        self.applied[node] = saved
        if index > self.highestApplied {
            let first = self.highestApplied.next
            self.readNew(group, through: index, node)
            for index in stride(from: first.rawValue, through: self.highestApplied.rawValue, by: 1) {
                self.committingTerms[LogIndex(index)] = group.replica.term
            }
        }
        if let term = self.committed[index], term != position.appliedTerm {
            self.report("state machine safety: \(node) applied \(position.appliedTerm)/\(index), others \(term)")
        }
        // Skip a leader that has opened its next batch, and a corrupted state, which the nodes must detect themselves.
        if !group.replica.hasOpenBatch, !group.isRotten, group.replica.damage == nil {
            self.compare(group.replica.digest, at: index, "\(node)")
        }
    }

    private func readNew(_ group: HostedGroup, through last: LogIndex, _ node: NodeID) {
        do {
            while self.highestApplied < last {
                let entries = try group.reader.entries(from: self.highestApplied.next, to: last.next, maxBytes: 1 << 20)
                for entry in entries { try self.read(entry) }
                if entries.isEmpty { break }
            }
        } catch {
            if self.isExcused(node) { return }
            self.report("\(node) has applied \(last), but its log cannot tell what: \(error)")
            self.highestApplied = last
        }
        self.answerQuestions()
    }

    /// Whether a node cannot read its log because of an injected bit flip.
    var isExcused: (NodeID) -> Bool = { _ in false }

    /// Runs a check on the events up to an entry, now or once they are known. An entry can be committed but applied
    /// nowhere, if the node's state is found damaged in the step that commits it.
    func whenRead(through index: LogIndex, _ ask: @escaping (EventModel) -> Void) {
        if index <= self.highestApplied { ask(self.events) } else { self.questions.append((index, ask)) }
    }

    private func answerQuestions() {
        guard !self.questions.isEmpty else { return }
        let due = self.questions.filter { $0.index <= self.highestApplied }
        self.questions.removeAll { $0.index <= self.highestApplied }
        for question in due { question.ask(self.events) }
    }

    private func read(_ entry: LogEntry) throws {
        self.committed[entry.index] = entry.term
        self.highestApplied = entry.index
        guard entry.kind == .normal, !entry.payload.isEmpty, !MarkerEntry.isMarker(entry.payload) else { return }
        var time: GroupTime = 0
        try BatchEntry.decode(
            entry.payload,
            by: .simulated,
            header: { header in
                time = header.time
                self.events.begin(header, report: self.report)
            },
            event: { self.events.apply($0, at: time, report: self.report) }
        )
    }

    /// The term of an entry that is known to be committed.
    func committedTerm(at index: LogIndex) -> Term? { self.committed[index] }

    /// The digest of the state after an entry, if any replica has reached it.
    func digest(at index: LogIndex) -> StateDigest? { self.digests[index] }

    private func compare(_ digest: StateDigest, at index: LogIndex, _ who: String) {
        if let known = self.digests[index] {
            if known != digest { self.report("equal states: \(who) differs at \(index)") }
        } else {
            self.digests[index] = digest
        }
    }
}
