package import Basics
package import RaftCore
package import Records

/// How far one member of a group is, as the group's leader sees it. The leader lists itself too.
package struct FollowerReport: Hashable, Sendable {
    package enum State: UInt8, Hashable, Sendable {
        case current = 0
        /// Not caught up, which is normal for a moment after an election or a burst of commands.
        case catchingUp = 1
        /// It lacks entries that were committed seconds ago.
        case late = 2
        /// It needs a snapshot.
        case copying = 3
    }

    package var node: NodeID
    package var isVoter: Bool
    /// The last entry that it has acknowledged to this leader; zero if none.
    package var match: LogIndex
    package var state: State

    package init(node: NodeID, isVoter: Bool, match: LogIndex, state: State) {
        self.node = node
        self.isVoter = isVoter
        self.match = match
        self.state = state
    }

    package init(_ peer: PeerStatus, commitIndex: LogIndex) {
        let isCurrent = peer.match >= commitIndex || peer.isCaughtUp(with: commitIndex)
        let state: State = peer.state == .snapshot ? .copying : isCurrent ? .current : .catchingUp
        self.init(node: peer.id, isVoter: !peer.isLearner, match: peer.match, state: state)
    }
}

extension FollowerReport: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        writer.write(node.rawValue)
        writer.write(isVoter)
        writer.write(match)
        writer.write(state.rawValue)
    }

    package init(from reader: inout ByteReader) throws {
        self.init(
            node: NodeID(try reader.unsigned()),
            isVoter: try reader.bool(),
            match: try reader.logIndex(),
            state: try reader.enumeration(State.self)
        )
    }
}

extension ReplicaProgress {
    /// Marks the followers that lack this entry. A link that carries only heartbeats stays within any limit on the
    /// size of the lag while the load is light.
    func markingFollowers(lacking earlierCommit: LogIndex) -> ReplicaProgress {
        var replica = self
        for (place, follower) in followers.enumerated()
        where follower.state != .copying && follower.match != .zero && follower.match < earlierCommit {
            replica.followers[place].state = .late
        }
        return replica
    }
}
