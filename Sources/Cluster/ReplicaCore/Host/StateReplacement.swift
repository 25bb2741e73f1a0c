package import Basics
package import RaftCore

/// Decides how a node with a damaged state gets another member's: whom to ask, when to ask again, and when to start
/// over.
///
/// A damaged replica serves nothing, so no member is excluded permanently. The search ends when a state has been
/// fetched, or the replica has got one by other means.
package struct StateReplacement: Sendable {
    package enum Action: Hashable, Sendable {
        /// Send the request to this node, then reply `answered`, at the latest after the time-out in milliseconds.
        case ask(NodeID, timeout: Int64)
        /// Fetch this node's offer. Reply `failed` on failure; success ends the search.
        case fetch([UInt8], from: NodeID)
        /// Reply `turned` at this time.
        case wait(until: WallTime)
        /// No member has offered a state for a long time. Report it to the operator, then reply `failed`.
        case giveUp
    }

    /// Times in milliseconds.
    package struct Timing: Hashable, Sendable {
        /// How long others are asked before that counts as a failure.
        package var patience: Int64
        /// The time-out of each request.
        package var answer: Int64
        /// The pause after all members were asked, since one may be making the snapshot.
        package var round: Int64
        /// The back-off after a failure.
        package var rest: Int64
        /// The back-off doubles with each further failure, up to this.
        package var longestRest: Int64

        package init(
            patience: Int64 = 60_000,
            answer: Int64 = 5_000,
            round: Int64 = 300,
            rest: Int64 = 1_000,
            longestRest: Int64? = nil
        ) {
            self.patience = patience
            self.answer = answer
            self.round = round
            self.rest = rest
            self.longestRest = longestRest ?? rest
        }

        /// The back-off after a failure, given the number of earlier ones.
        package func backOff(earlierFailures: Int) -> Int64 {
            min(rest << Int64(min(earlierFailures, 20)), longestRest)
        }
    }

    /// The request sent to every node.
    package let stateRequest: StateRequest
    private let node: NodeID
    /// Members whose state is known to be right; empty where any other will do.
    private let sources: [NodeID]
    private let timing: Timing
    /// The peers to ask in turn, and the position of the next one.
    private var peers: [NodeID] = []
    private var place = 0
    /// Whose offer was fetched last.
    private var lastSource: NodeID?
    private var deadline = WallTime.min
    private var failures = 0

    /// - Parameter node: the one that needs a state.
    package init(
        _ repair: StateRepair,
        from source: StateRequest.Source = .member,
        for node: NodeID,
        timing: Timing = Timing()
    ) {
        stateRequest = StateRequest(atLeast: repair.atLeast, from: source)
        self.node = node
        sources = repair.sources
        lastSource = repair.refused
        self.timing = timing
    }

    /// Starts the search.
    ///
    /// - Parameter members: those of the group, as far as the node knows.
    package mutating func begin(members: [NodeID], now: WallTime) -> Action {
        peers = (sources.isEmpty ? members : sources).filter { $0 != node }
        // Ask the source of the last failed attempt last, since it may never succeed.
        if let source = lastSource, let last = peers.firstIndex(of: source) {
            peers = Array(peers[(last + 1)...] + peers[...last])
        }
        deadline = now + timing.patience
        return turned(now: now)
    }

    /// Starts another round of requests after the pause.
    package mutating func turned(now: WallTime) -> Action {
        guard now < deadline else { return .giveUp }
        place = 0
        return askNext(now: now)
    }

    /// - Parameter answer: nil after a time-out.
    package mutating func answered(_ answer: StateResponse?, now: WallTime) -> Action {
        if case .here(let offer)? = answer {
            lastSource = peers[place]
            return .fetch(offer, from: peers[place])
        }
        place += 1
        return askNext(now: now)
    }

    private func askNext(now: WallTime) -> Action {
        guard place < peers.count else { return .wait(until: now + timing.round) }
        return .ask(peers[place], timeout: timing.answer)
    }

    /// Records a failed attempt.
    ///
    /// - Returns: when to call `rested`.
    package func failed(now: WallTime) -> WallTime { now + timing.backOff(earlierFailures: failures) }

    /// Starts over with the current members.
    ///
    /// - Parameter isDamaged: whether the replica still needs a state. Its leader's snapshot may have arrived first.
    /// - Returns: nil if the search is over.
    package mutating func rested(members: [NodeID], isDamaged: Bool, now: WallTime) -> Action? {
        failures += 1
        return isDamaged ? begin(members: members, now: now) : nil
    }
}

/// A node's request for a replacement of its damaged state.
package struct StateRequest: Hashable, Sendable {
    /// Whose state is wanted.
    package enum Source: UInt8, Hashable, Sendable {
        /// Only the leader's, since no other state is known to be right.
        case leader
        /// Any member's that is asked, because a majority agrees with it.
        case member
    }

    /// The state must have the effects of this entry.
    package var atLeast: LogIndex
    package var source: Source

    package init(atLeast: LogIndex, from source: Source) {
        self.atLeast = atLeast
        self.source = source
    }

    /// A member's response to this request.
    ///
    /// - Parameters:
    ///   - applied: its applied index.
    ///   - snapshot: returns a recent enough snapshot, or starts making one and returns nil.
    package func answer(
        isLeader: Bool,
        isDamaged: Bool,
        applied: LogIndex,
        snapshot: () -> Snapshot?
    ) -> StateResponse {
        // Without a comparison of states, the leader's is assumed to be right.
        guard !isDamaged, isLeader || source == .member else { return .notLeader }
        // Do not start a snapshot that cannot be recent enough.
        guard applied >= atLeast, let snapshot = snapshot() else { return .notYet }
        return .here(snapshot.data)
    }
}

/// The response to a `StateRequest`.
package enum StateResponse: Hashable, Sendable {
    /// The encoded offer of a snapshot.
    case here([UInt8])
    /// The snapshot is being made, or the state has not reached the requested index.
    case notYet
    /// The state is damaged, or only the leader's was requested.
    case notLeader
}
