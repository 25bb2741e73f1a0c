package import Identifiers
package import RaftCore

/// The way to another member's state in place of a node's own, which is wrong: whom the node asks, when it asks again,
/// and when it begins anew.
///
/// A damaged replica serves nothing, so nobody is given up for good: the search ends when a state is here, or when the
/// replica has got one by other means.
package struct StateReplacement: Sendable {
    package enum Action: Hashable, Sendable {
        /// Say to this node what is wished for, then say `answered`; without an answer, after so many milliseconds.
        case ask(NodeID, timeout: Int64)
        /// Fetch what this node has offered, and say `failed` if that does not succeed. Else all is done.
        case fetch([UInt8], from: NodeID)
        /// Say `turned` at this time.
        case wait(until: WallTime)
        /// Nobody has had a state to give for long: an operator should know. Then say `failed`.
        case giveUp
    }

    /// Times in milliseconds.
    package struct Timing: Hashable, Sendable {
        /// How long others are asked before that counts as a failure.
        package var patience: Int64
        /// How long each may take for its answer.
        package var answer: Int64
        /// How long they are left alone once all were asked: one may be making what is wished for.
        package var round: Int64
        /// How long a node rests after a failure.
        package var rest: Int64
        /// The rest doubles with each further failure, up to this.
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

        /// How long to rest after a failure that follows so many others.
        package func backOff(earlierFailures: Int) -> Int64 {
            min(rest << Int64(min(earlierFailures, 20)), longestRest)
        }
    }

    /// What every node is asked for.
    package let wish: StateRequest
    private let node: NodeID
    /// Members whose state is known to be right; empty where any other will do.
    private let sources: [NodeID]
    private let timing: Timing
    /// Who is asked, in turn, and which of them is next.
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
        wish = StateRequest(atLeast: repair.atLeast, from: source)
        self.node = node
        sources = repair.sources
        lastSource = repair.refused
        self.timing = timing
    }

    /// Begins to ask.
    ///
    /// - Parameter members: those of the group, as far as the node knows.
    package mutating func begin(members: [NodeID], now: WallTime) -> Action {
        peers = (sources.isEmpty ? members : sources).filter { $0 != node }
        // Whose state could not be fetched or used has its next turn after all others: it may never succeed.
        if let source = lastSource, let last = peers.firstIndex(of: source) {
            peers = Array(peers[(last + 1)...] + peers[...last])
        }
        deadline = now + timing.patience
        return turned(now: now)
    }

    /// Everybody was left alone for a while, and is asked once more.
    package mutating func turned(now: WallTime) -> Action {
        guard now < deadline else { return .giveUp }
        place = 0
        return askNext(now: now)
    }

    /// - Parameter answer: nil when none has come.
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

    /// There is no state yet, for whatever reason.
    ///
    /// - Returns: when to say `rested`.
    package func failed(now: WallTime) -> WallTime { now + timing.backOff(earlierFailures: failures) }

    /// Begins anew, with those who are members now.
    ///
    /// - Parameter isDamaged: whether the replica still needs a state: a snapshot of its leader's may have come first.
    /// - Returns: nil when all is done.
    package mutating func rested(members: [NodeID], isDamaged: Bool, now: WallTime) -> Action? {
        failures += 1
        return isDamaged ? begin(members: members, now: now) : nil
    }
}

/// What a node asks others for whose own state is wrong.
package struct StateRequest: Hashable, Sendable {
    /// Whose state is wanted.
    package enum Source: UInt8, Hashable, Sendable {
        /// Only the leader's: nobody has said whose else is right.
        case leader
        /// That of whoever is asked, for a majority has the same.
        case member
    }

    /// The state must have the effects of this entry.
    package var atLeast: LogIndex
    package var source: Source

    package init(atLeast: LogIndex, from source: Source) {
        self.atLeast = atLeast
        self.source = source
    }

    /// What a member says that is asked for this.
    ///
    /// - Parameters:
    ///   - applied: how far its state is.
    ///   - snapshot: the one that it offers, at least as far as wished for; nil while that is being made, which the
    ///     question begins.
    package func answer(
        isLeader: Bool,
        isDamaged: Bool,
        applied: LogIndex,
        snapshot: () -> Snapshot?
    ) -> StateResponse {
        // Where nobody has compared states, the leader's is taken for right.
        guard !isDamaged, isLeader || source == .member else { return .notLeader }
        // One that cannot be new enough is not begun.
        guard applied >= atLeast, let snapshot = snapshot() else { return .notYet }
        return .here(snapshot.data)
    }
}

/// What a node says that is asked for its state.
package enum StateResponse: Hashable, Sendable {
    /// What the snapshot says of its files, and where they are.
    case here([UInt8])
    /// It is being made, or the state is not that far.
    case notYet
    /// The state is not one to be given away.
    case notLeader
}
