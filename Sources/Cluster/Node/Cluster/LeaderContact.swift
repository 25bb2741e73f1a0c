import Identifiers
import RaftCore
import Synchronization

/// What the leaders of a group have let this node know lately: how far the group is, and that they live. A follower
/// sees from it how far it is behind.
final class LeaderContact: Sendable {
    struct Seen: Hashable, Sendable {
        /// The highest index that any leader said to be committed. Heartbeats only name what this node has anyway;
        /// entries, snapshots and the answers to reads name all.
        var committed = LogIndex.zero
        /// When a leader was last heard, by the node's clock; nil before the first.
        var heardAt: WallTime?
        fileprivate var term = Term.zero
    }

    private let state = Mutex(Seen())

    var seen: Seen { state.withLock { $0 } }

    /// Looks at a message from another node of the group.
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
            // Whoever leads an earlier term leads no more, though what it said to be committed is.
            if term >= seen.term { seen.heardAt = now }
            seen.term = max(seen.term, term)
            seen.committed = max(seen.committed, committed)
        }
    }
}

/// How far a replica is behind its leader, as it knows itself.
struct ReplicaLag: Hashable, Sendable {
    /// More than this is no ordinary moment.
    static let entryLimit: UInt64 = 1_000
    /// Heartbeats come ten times a second; so long a silence is no ordinary one, in milliseconds.
    static let silenceLimit: Int64 = 2_000

    /// Committed entries that are not in the state yet, or cannot be read because the disk takes nothing.
    var entries: UInt64
    var applied: LogIndex
    var committed: LogIndex
    /// For how long no leader was heard, in milliseconds; nil for a leader, and before the first was.
    var silence: Int64?
    var leader: UInt64?

    init(_ snapshot: GroupView, _ seen: LeaderContact.Seen, now: WallTime) {
        applied = snapshot.readableIndex
        committed = snapshot.isLeader ? snapshot.commitIndex : max(snapshot.commitIndex, seen.committed)
        entries = snapshot.isLeader || committed < applied ? 0 : committed.rawValue - applied.rawValue
        // While a follower sleeps, the leader's node is heard in the leader's place.
        let watched = snapshot.isAsleep ? now : snapshot.wakingTime ?? WallTime.min
        silence = snapshot.isLeader ? nil : seen.heardAt.map { max(0, now - max($0, watched)) }
        leader = snapshot.leader?.rawValue
    }

    /// That, and why, a read on this node has to wait; nil if it is no longer behind than others for a moment.
    func reason(node: UInt64, group: GroupID) -> String? {
        guard entries > 0 else { return nil }
        let who = leader.map { "node \($0), which leads" } ?? "the leader of that moment"
        return "node \(node) is behind by \(entries) entries: its state of group \(group) ends at \(applied), while "
            + "\(who), is at \(committed) or later"
    }
}
