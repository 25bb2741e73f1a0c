package import Identifiers
package import RaftCore

/// A snapshot that leaders offer to a replica, from the first offer until its state is in use.
///
/// What a snapshot holds is committed, so it stays true when the leader changes while it is fetched; only the message
/// that offered it is worth nothing then. A snapshot that is here is therefore given to the replica in the name of the
/// next leader that offers one, if it is ahead of what the replica has.
package struct SnapshotArrival: Sendable {
    package enum Action: Hashable, Sendable {
        /// Fetch its files from this node, then say `fetched` or `failed`. What has arrived of another may be of use.
        case fetch(Snapshot, from: NodeID)
        /// All is here: give this to the replica.
        case post(RaftMessage)
        /// The files are not needed any more: remove them, then say `removed`.
        case remove
        /// Tell a leader that it need not wait for what it has offered.
        case decline(NodeID)
    }

    private enum Stage: Equatable {
        /// Next: failed, complete, posted; or fetching what another leader offers.
        case fetching
        /// What has arrived is kept for the next offer. Next: fetching.
        case failed
        /// All is here; its leader leads no more. Next: posted, fetching.
        case complete
        /// The replica was told, at this turn, in the name of a leader of this term. Next: installing, posted,
        /// complete.
        case posted(turn: UInt64, term: Term)
        case installing
        /// It is not needed any more, and its files are being removed.
        case leaving
    }

    private struct Incoming {
        var snapshot: Snapshot
        /// Who sends the files.
        var source: NodeID
        /// The last offer of the latest leader that made one; nothing but its sender may be of use.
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

    /// After so many turns a replica has surely looked at what it was given before the first.
    private static let settlingTurns: UInt64 = 3

    private var incoming: Incoming?
    /// The last entry of a snapshot whose files are fetched while it is still being made.
    private var announcedIndex: LogIndex?
    private var turns: UInt64 = 0

    package init() {}

    /// Whether another leader offers something else than what is being fetched.
    package var isSuperseded: Bool { incoming?.isOther ?? true }

    /// A leader has begun to make a snapshot up to an entry, which it will offer if all goes well.
    ///
    /// - Returns: whether to fetch its files as they grow, in place of those of an earlier announcement. The next
    ///   `fetch` takes over what has arrived.
    package mutating func announced(_ index: LogIndex, committed: LogIndex) -> Bool {
        guard incoming == nil, index > committed else { return false }
        announcedIndex = index
        return true
    }

    /// Whether the replica has got by itself to what was announced, so that its files can go. True once.
    package mutating func outgrewAnnounced(committed: LogIndex) -> Bool {
        guard let index = announcedIndex, index <= committed else { return false }
        announcedIndex = nil
        return true
    }

    /// A leader offers a snapshot.
    ///
    /// - Parameter committed: how far the replica knows to be committed.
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

    /// Called now and then, unless the replica has taken the snapshot and only waits for its disk: by the next call it
    /// has looked at what it was given.
    package mutating func turned(committed: LogIndex) -> Action? {
        guard var known = incoming else { return nil }
        turns += 1
        switch known.stage {
        case .fetching, .installing, .leaving: return nil
        case .posted(let since, _) where turns - since < Self.settlingTurns: return nil
        case .posted, .failed, .complete: break
        }
        defer { incoming = known }
        // The replica has got there by itself, or has taken no notice.
        if known.snapshot.metadata.index <= committed {
            known.stage = .leaving
            return .remove
        }
        guard case .posted(_, let term) = known.stage else { return nil }
        known.stage = .complete
        return known.newest.term > term ? known.post(turn: turns) : nil
    }

    /// All is here. It is given to the replica at once, unless that knows of a later leader, which will make an offer.
    ///
    /// - Parameter term: the replica's.
    package mutating func fetched(term: Term) -> Action? {
        guard var known = incoming else { return nil }
        defer { incoming = known }
        known.stage = .complete
        return known.newest.term >= term ? known.post(turn: turns) : nil
    }

    /// It could not be fetched. What another leader has offered meanwhile is, now.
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

    /// The replica takes what it was given; more than once if there is no space for it at first.
    ///
    /// - Returns: whether that is here.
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
        // The leader waits for the snapshot that it has offered itself; it may go on from this one.
        return incoming.flatMap { $0.isOther ? .decline($0.newest.from) : nil }
    }

    package mutating func removed() { incoming = nil }
}
