package import Basics
package import RaftCore

/// Tracks a snapshot offered to a replica, from the first offer until it is installed.
///
/// A snapshot's content is committed, so it stays valid if the leader changes during the fetch; only the offering
/// message becomes stale. A fetched snapshot is therefore passed to the replica under the next leader's offer, if it is
/// ahead of the replica.
package struct SnapshotArrival: Sendable {
    package enum Action: Hashable, Sendable {
        /// Fetch its files from this node, then reply `fetched` or `failed`. Files of an earlier fetch may be reused.
        case fetch(Snapshot, from: NodeID)
        /// The fetch is complete: pass this message to the replica.
        case post(RaftMessage)
        /// Delete the files, then reply `removed`.
        case remove
        /// Notify a leader that its offer is declined.
        case decline(NodeID)
    }

    private enum Stage: Equatable {
        /// Next: failed, complete, posted; or fetching what another leader offers.
        case fetching
        /// The partial download is kept for the next offer. Next: fetching.
        case failed
        /// Fetched, but its leader was deposed. Next: posted, fetching.
        case complete
        /// Passed to the replica at this turn, under a leader of this term. Next: installing, posted, complete.
        case posted(turn: UInt64, term: Term)
        case installing
        /// It is not needed any more, and its files are being removed.
        case leaving
    }

    private struct Incoming {
        var snapshot: Snapshot
        /// The node that sends the files.
        var source: NodeID
        /// The latest leader's last offer. It may name another snapshot, in which case only its sender matters.
        var newest: RaftMessage
        var stage = Stage.fetching

        /// Whether the latest offer is not the one that is being fetched.
        var isOther: Bool {
            guard case .snapshot(let offered) = newest.body else { return false }
            return newest.from != source || offered.data != snapshot.data
        }

        mutating func post(turn: UInt64) -> Action {
            stage = .posted(turn: turn, term: newest.term)
            var message = newest
            message.body = .snapshot(snapshot)
            return .post(message)
        }
    }

    /// After this many turns, a replica has certainly processed an input.
    private static let settlingTurns: UInt64 = 3

    private var incoming: Incoming?
    /// The last entry of a snapshot whose files are fetched while it is still being made.
    private var announcedIndex: LogIndex?
    private var turns: UInt64 = 0

    package init() {}

    /// Whether another leader offers something else than what is being fetched.
    package var isSuperseded: Bool { incoming?.isOther ?? true }

    /// Handles a leader's announcement that it is making a snapshot up to an entry.
    ///
    /// - Returns: whether to prefetch its files, instead of those of an earlier announcement. The next `fetch` reuses
    ///   them.
    package mutating func announced(_ index: LogIndex, committed: LogIndex) -> Bool {
        guard incoming == nil, index > committed else { return false }
        announcedIndex = index
        return true
    }

    /// Whether the replica has reached the announced index by itself, so that the files can be deleted. True once.
    package mutating func outgrewAnnounced(committed: LogIndex) -> Bool {
        guard let index = announcedIndex, index <= committed else { return false }
        announcedIndex = nil
        return true
    }

    /// A leader offers a snapshot.
    ///
    /// - Parameter committed: the replica's commit index.
    package mutating func offered(_ message: RaftMessage, committed: LogIndex) -> Action? {
        guard case .snapshot(let snapshot) = message.body else { return nil }
        let fresh = Incoming(snapshot: snapshot, source: message.from, newest: message)
        guard var known = incoming else {
            (incoming, announcedIndex) = (fresh, nil)
            return .fetch(snapshot, from: message.from)
        }
        guard message.term >= known.newest.term else { return nil }
        known.newest = message
        defer { incoming = known }
        switch known.stage {
        case .fetching, .posted, .installing, .leaving: return nil
        case .complete where known.snapshot.metadata.index > committed: return known.post(turn: turns)
        case .failed, .complete:
            known = fresh
            return .fetch(snapshot, from: message.from)
        }
    }

    /// Called periodically, unless the replica has accepted the snapshot and only waits for its disk. Between two calls
    /// the replica has processed its inputs.
    package mutating func turned(committed: LogIndex) -> Action? {
        guard var known = incoming else { return nil }
        turns += 1
        switch known.stage {
        case .fetching, .installing, .leaving: return nil
        case .posted(let since, _) where turns - since < Self.settlingTurns: return nil
        case .posted, .failed, .complete: break
        }
        defer { incoming = known }
        // The replica has caught up by itself, or has ignored the snapshot.
        if known.snapshot.metadata.index <= committed {
            known.stage = .leaving
            return .remove
        }
        guard case .posted(_, let term) = known.stage else { return nil }
        known.stage = .complete
        return known.newest.term > term ? known.post(turn: turns) : nil
    }

    /// Handles a completed fetch. Passes the snapshot to the replica at once, unless that knows of a later leader,
    /// which will make its own offer.
    ///
    /// - Parameter term: the replica's term.
    package mutating func fetched(term: Term) -> Action? {
        guard var known = incoming else { return nil }
        defer { incoming = known }
        known.stage = .complete
        return known.newest.term >= term ? known.post(turn: turns) : nil
    }

    /// Handles a failed fetch. If another snapshot was offered meanwhile, fetches that one.
    package mutating func failed() -> Action? {
        guard var known = incoming else { return nil }
        defer { incoming = known }
        guard known.isOther, case .snapshot(let snapshot) = known.newest.body else {
            known.stage = .failed
            return .decline(known.source)
        }
        known = Incoming(snapshot: snapshot, source: known.newest.from, newest: known.newest)
        return .fetch(snapshot, from: known.source)
    }

    /// Called when the replica installs the snapshot, repeatedly if the disk is full at first.
    ///
    /// - Returns: whether its files are present.
    package mutating func take() -> Bool {
        switch incoming?.stage {
        case .posted, .installing:
            incoming?.stage = .installing
            return true
        case .fetching, .failed, .complete, .leaving, nil: return false
        }
    }

    /// The state is in use.
    package mutating func installed() -> Action? {
        defer { incoming = nil }
        // Decline the latest leader's own offer, so that it continues from the installed snapshot.
        return incoming.flatMap { $0.isOther ? .decline($0.newest.from) : nil }
    }

    package mutating func removed() { incoming = nil }
}
