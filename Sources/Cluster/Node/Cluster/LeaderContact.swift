import Basics
import RaftCore
import Synchronization

/// The latest commit index and contact time of a group's leaders, from which a follower computes its lag.
final class LeaderContact: Sendable {
    struct Seen: Hashable, Sendable {
        /// The highest commit index that any leader has reported. Heartbeats cap it at what this node has; entries,
        /// snapshots and read index responses do not.
        var committed = LogIndex.zero
        /// The time of the last message from a leader, by the node's clock; nil before the first.
        var heardAt: WallTime?
        fileprivate var term = Term.zero
    }

    private let state = Mutex(Seen())

    var seen: Seen { state.withLock { $0 } }

    /// Updates the state from a peer's message.
    func note(_ message: RaftMessage, at now: WallTime) {
        switch message.body {
        case .appendRequest(let request): heard(request.commit, message.term, now)
        case .heartbeat(let heartbeat): heard(heartbeat.commit, message.term, now)
        case .snapshot(let snapshot): heard(snapshot.metadata.index, message.term, now)
        case .readIndexResponse(_, let index):
            guard let index else { return }
            state.withLock { $0.committed = max($0.committed, index) }
        default: return
        }
    }

    private func heard(_ committed: LogIndex, _ term: Term, _ now: WallTime) {
        state.withLock { seen in
            // The leader of an earlier term is deposed, but its commit index is still valid.
            if term >= seen.term { seen.heardAt = now }
            seen.term = max(seen.term, term)
            seen.committed = max(seen.committed, committed)
        }
    }
}

/// A replica's own estimate of how far it is behind its leader.
struct ReplicaLag: Hashable, Sendable {
    /// A lag of more entries is abnormal.
    static let entryLimit: UInt64 = 1_000
    /// A longer silence, in milliseconds, is abnormal: heartbeats come ten times a second.
    static let silenceLimit: Int64 = 2_000

    /// Committed entries that are not applied yet, or are not readable because the disk accepts no writes.
    var entries: UInt64
    var applied: LogIndex
    var committed: LogIndex
    /// Milliseconds since the last message from a leader; nil for a leader, and before the first message.
    var silence: Int64?
    var leader: UInt64?

    init(_ snapshot: GroupView, _ seen: LeaderContact.Seen, now: WallTime) {
        applied = snapshot.readableIndex
        committed = snapshot.isLeader ? snapshot.commitIndex : max(snapshot.commitIndex, seen.committed)
        entries = snapshot.isLeader || committed < applied ? 0 : committed.rawValue - applied.rawValue
        // While a follower sleeps, the heartbeats of the leader's node stand in for the leader's.
        let watched = snapshot.isAsleep ? now : snapshot.wakingTime ?? WallTime.min
        silence = snapshot.isLeader ? nil : seen.heardAt.map { max(0, now - max($0, watched)) }
        leader = snapshot.leader?.rawValue
    }

    /// Explains why a read on this node has to wait; nil if the replica does not lag.
    func reason(node: UInt64, group: GroupID) -> String? {
        guard entries > 0 else { return nil }
        let who = leader.map { "node \($0), which leads" } ?? "the leader of that moment"
        return "node \(node) is behind by \(entries) entries: its state of group \(group) ends at \(applied), while "
            + "\(who), is at \(committed) or later"
    }
}
