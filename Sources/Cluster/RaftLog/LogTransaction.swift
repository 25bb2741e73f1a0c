import Basics
import RaftCore

/// The requests of one transaction. They are validated against copies of the heads, passed to the store, and published
/// only after the commit.
struct LogTransaction {
    /// A change to apply to the entry cache.
    struct CacheChange {
        var group: GroupID
        var truncatedFrom: LogIndex?
        var compactedThrough: LogIndex?
        var entries: [LogEntry] = []
    }

    private var heads: [GroupID: GroupHead]
    private(set) var changed: [GroupID: GroupHead] = [:]
    private(set) var removed: [GroupID] = []
    private(set) var cacheChanges: [CacheChange] = []

    init(heads: [GroupID: GroupHead]) { self.heads = heads }

    /// Releases the reference to the heads, so that publishing does not trigger a copy.
    mutating func forgetHeads() { self.heads = [:] }

    /// Performs one request.
    ///
    /// - Throws: if it is invalid or cannot be done; it then has no effect.
    mutating func perform(_ request: PendingWork.Request, _ store: SegmentStore) throws(RaftLogError) {
        switch request {
        case .append(let writes): try self.append(writes, store)
        case .create(let head): try self.create(head, store)
        case .delete(let group, let incarnation): try self.delete(group, incarnation, store)
        case .compact(let group, let incarnation, let index, let configuration):
            try self.compact(group, incarnation, through: index, configuration, store)
        }
    }

    /// The group's head including this transaction's changes; nil if the group does not exist.
    private func head(of group: GroupID) -> GroupHead? {
        if let head = self.changed[group] { return head }
        return self.removed.contains(group) ? nil : self.heads[group]
    }

    private func knownHead(of group: GroupID) throws(RaftLogError) -> GroupHead {
        if let head = self.head(of: group) { return head }
        throw RaftLogError(.unknownGroup, group: group, "The log does not have this group")
    }

    private mutating func append(_ writes: [LogWrite], _ store: SegmentStore) throws(RaftLogError) {
        let accepted = try self.judge(writes)
        for (write, (head, plan)) in zip(writes, accepted) {
            store.write(write, plan, head.status)
            var change = CacheChange(group: write.group, truncatedFrom: plan.removedFrom, entries: write.entries)
            if let snapshot = write.snapshot {
                change.truncatedFrom = LogIndex(snapshot.index.rawValue + 1)
                change.compactedThrough = snapshot.index
            }
            self.cacheChanges.append(change)
            self.changed[write.group] = head
        }
    }

    /// Validates all writes and returns the resulting heads.
    private func judge(_ writes: [LogWrite]) throws(RaftLogError) -> [(head: GroupHead, plan: GroupHead.Plan)] {
        var accepted: [(head: GroupHead, plan: GroupHead.Plan)] = []
        accepted.reserveCapacity(writes.count)
        for (position, write) in writes.enumerated() {
            guard !writes[..<position].contains(where: { $0.group == write.group }) else {
                throw RaftLogError(.invalidWrite, group: write.group, "Expected one write a group, but got two")
            }
            var head = try self.knownHead(of: write.group)
            let plan = try head.accept(write)
            accepted.append((head, plan))
        }
        return accepted
    }

    private mutating func create(_ head: GroupHead, _ store: SegmentStore) throws(RaftLogError) {
        let group = head.status.group
        guard self.head(of: group) == nil else {
            throw RaftLogError(.groupExists, group: group, "The log has this group already")
        }
        store.save(head.status)
        self.changed[group] = head
    }

    private mutating func delete(
        _ group: GroupID,
        _ incarnation: IncarnationID,
        _ store: SegmentStore
    ) throws(RaftLogError) {
        try self.knownHead(of: group).check(incarnation)
        store.removeGroup(group)
        self.changed[group] = nil
        self.removed.append(group)
        self.cacheChanges.removeAll { $0.group == group }
    }

    private mutating func compact(
        _ group: GroupID,
        _ incarnation: IncarnationID,
        through index: LogIndex,
        _ configuration: ClusterConfiguration,
        _ store: SegmentStore
    ) throws(RaftLogError) {
        var head = try self.knownHead(of: group)
        try head.check(incarnation)
        let before = head.status
        // Validate with a placeholder term first, so that no entry is looked up that may not exist.
        let snapshot = SnapshotMetadata(index: index, term: before.lastTerm, configuration: configuration)
        guard try head.compact(through: snapshot) else { return }
        if index < before.lastIndex { head.status.snapshot.term = try Self.term(of: index, in: before, store) }
        store.save(head.status)
        self.changed[group] = head
        self.cacheChanges.append(CacheChange(group: group, compactedThrough: index))
    }

    private static func term(
        of index: LogIndex,
        in status: GroupStatus,
        _ store: SegmentStore
    ) throws(RaftLogError) -> Term {
        do {
            return try store.term(of: index, in: status)
        } catch {
            throw RaftLogError(wrapping: error, group: status.group, index: index)
        }
    }
}
