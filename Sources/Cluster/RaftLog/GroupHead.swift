import Basics
import RaftCore

/// The per-group state needed to validate a write, and the effect of a write on it. Does no I/O.
struct GroupHead: Equatable {
    var status: GroupStatus

    /// Keys have twelve bits for the group, and no log ever reaches index 2^51.
    static let groupLimit: UInt32 = 1 << 12
    static let indexLimit: UInt64 = 1 << 51
    /// The largest payload of one entry in bytes; far above the size of any batch.
    static let payloadBytesLimit = 64 << 20

    /// The effect of an accepted write on the stored log.
    struct Plan: Equatable {
        /// Entries from this index on are removed before any is added.
        var removedFrom: LogIndex?
        /// Hard state or snapshot differ, so the group's record must be written.
        var changesRecord = false
    }

    /// A new group whose log starts after a snapshot.
    init(group: GroupID, incarnation: IncarnationID, snapshot: SnapshotMetadata) throws(RaftLogError) {
        self.status = GroupStatus(
            group: group,
            incarnation: incarnation,
            hardState: HardState(term: snapshot.term, commit: snapshot.index),
            snapshot: snapshot,
            lastIndex: snapshot.index,
            lastTerm: snapshot.term
        )
        guard group.rawValue < Self.groupLimit else {
            throw self.invalid("a group below \(Self.groupLimit)", "\(group)")
        }
        guard snapshot.index.rawValue < Self.indexLimit else {
            throw self.invalid("an index below \(Self.indexLimit)", "\(snapshot.index)")
        }
        guard (snapshot.index == .zero) == (snapshot.term == .zero) else {
            throw self.invalid("index and term of an entry, or zero for both", "\(snapshot.index) and \(snapshot.term)")
        }
        try self.checkTerm(snapshot.term)
    }

    init(_ status: GroupStatus) { self.status = status }

    func check(_ incarnation: IncarnationID) throws(RaftLogError) {
        guard incarnation == self.status.incarnation else {
            throw RaftLogError(
                .wrongIncarnation,
                group: self.status.group,
                "Expected incarnation \(self.status.incarnation), but got \(incarnation)"
            )
        }
    }

    /// Validates a write and, if it is valid, applies it to this head.
    mutating func accept(_ write: LogWrite) throws(RaftLogError) -> Plan {
        try self.check(write.incarnation)
        var next = self
        var plan = Plan()
        if let snapshot = write.snapshot { try next.restore(snapshot, &plan) }
        if let generation = write.stateGeneration {
            try next.replaceState(with: generation)
            plan.changesRecord = true
        }
        try next.extend(with: write.entries, committed: self.status.hardState.commit, &plan)
        if let hardState = write.hardState {
            try next.replaceHardState(with: hardState)
            plan.changesRecord = plan.changesRecord || hardState != self.status.hardState
        }
        guard next.status.lastTerm <= next.status.hardState.term || write.entries.isEmpty else {
            throw next.invalid("entries of at most term \(next.status.hardState.term)", "\(next.status.lastTerm)")
        }
        self = next
        return plan
    }

    /// Discards entries up to the snapshot's index. Returns whether anything changed.
    mutating func compact(through snapshot: SnapshotMetadata) throws(RaftLogError) -> Bool {
        guard snapshot.index > self.status.snapshot.index else { return false }
        guard snapshot.index <= self.status.hardState.commit else {
            throw self.invalid("a compaction up to \(self.status.hardState.commit)", "\(snapshot.index)")
        }
        self.status.snapshot = snapshot
        return true
    }

    private mutating func restore(_ snapshot: SnapshotMetadata, _ plan: inout Plan) throws(RaftLogError) {
        guard snapshot.index > self.status.snapshot.index, snapshot.index.rawValue < Self.indexLimit else {
            throw self.invalid("a snapshot after index \(self.status.snapshot.index)", "\(snapshot.index)")
        }
        guard snapshot.index >= self.status.hardState.commit else {
            throw RaftLogError(
                .belowCommitted,
                group: self.status.group,
                index: snapshot.index,
                "Expected a snapshot from index \(self.status.hardState.commit) on, but got an older one"
            )
        }
        try self.checkTerm(snapshot.term)
        if self.status.lastIndex > snapshot.index { plan.removedFrom = LogIndex(snapshot.index.rawValue + 1) }
        plan.changesRecord = true
        self.status.snapshot = snapshot
        self.status.lastIndex = snapshot.index
        self.status.lastTerm = snapshot.term
        self.status.hardState.commit = snapshot.index
        // A snapshot proves that its term existed. The caller supplies the vote for that term, if any.
        if snapshot.term > self.status.hardState.term {
            self.status.hardState.term = snapshot.term
            self.status.hardState.vote = nil
        }
    }

    /// Without a snapshot, the new state replaces a damaged one and the log continues; with one, the log restarts.
    private mutating func replaceState(with generation: UInt64) throws(RaftLogError) {
        guard generation > self.status.stateGeneration else {
            throw self.invalid("a state generation after \(self.status.stateGeneration)", "\(generation)")
        }
        self.status.stateGeneration = generation
    }

    private func checkTerm(_ term: Term) throws(RaftLogError) {
        guard term.rawValue <= UInt64(Int64.max) else { throw self.invalid("a term of 63 bits", "more") }
    }

    private mutating func extend(
        with entries: [LogEntry],
        committed: LogIndex,
        _ plan: inout Plan
    ) throws(RaftLogError) {
        guard let first = entries.first?.index, let newest = entries.last else { return }
        guard first >= self.status.firstIndex, first.rawValue <= self.status.lastIndex.rawValue + 1 else {
            let range = "\(self.status.firstIndex) to \(self.status.lastIndex.rawValue + 1)"
            throw self.invalid("entries beginning at index \(range)", "\(first)")
        }
        guard first > committed else {
            throw RaftLogError(
                .belowCommitted,
                group: self.status.group,
                index: first,
                "Expected entries after the committed index \(committed), but got index \(first)"
            )
        }
        guard newest.index.rawValue < Self.indexLimit else {
            throw self.invalid("an index below \(Self.indexLimit)", "\(newest.index)")
        }
        var expected = first.rawValue
        var term = first.rawValue == self.status.lastIndex.rawValue + 1 ? self.status.lastTerm : .zero
        for entry in entries {
            guard entry.index.rawValue == expected else { throw self.invalid("index \(expected)", "\(entry.index)") }
            guard entry.term >= term else { throw self.invalid("a term of at least \(term)", "\(entry.term)") }
            try self.checkTerm(entry.term)
            guard entry.payload.count <= Self.payloadBytesLimit else {
                throw self.invalid("a payload of at most \(Self.payloadBytesLimit) bytes", "\(entry.payload.count)")
            }
            expected += 1
            term = entry.term
        }
        if first <= self.status.lastIndex { plan.removedFrom = first }
        self.status.lastIndex = newest.index
        self.status.lastTerm = newest.term
    }

    private mutating func replaceHardState(with next: HardState) throws(RaftLogError) {
        let current = self.status.hardState
        guard next.term >= current.term else {
            throw self.invalid("a term of at least \(current.term)", "\(next.term)")
        }
        if next.term == current.term, let vote = current.vote, next.vote != vote {
            let got = next.vote.map { "\($0)" } ?? "none"
            throw self.invalid("the vote for \(vote) to last as long as term \(current.term)", got)
        }
        guard next.commit >= current.commit, next.commit <= self.status.lastIndex else {
            let range = "\(current.commit) to \(self.status.lastIndex)"
            throw self.invalid("a commit index from \(range)", "\(next.commit)")
        }
        self.status.hardState = next
    }

    private func invalid(_ expected: String, _ got: String) -> RaftLogError {
        RaftLogError(.invalidWrite, group: self.status.group, "Expected \(expected), but got \(got)")
    }
}
