package import Basics

/// A member's priority in elections.
package enum ElectionPriority: Hashable, Sendable {
    /// Votes and stores, but never campaigns: for a third site that only completes a quorum.
    case never
    /// Waits that many election timeouts longer than rank 0 before it campaigns, so that lower ranks go first.
    case rank(UInt8)
    /// Campaigns only after all others have had their chance and there is still no leader, and never accepts a
    /// leadership transfer. For a member that cannot do a leader's work but may have the only log that can win: it
    /// brings the others up to date and hands over.
    case lastResort

    /// The highest rank that makes a difference; higher ones are treated as this one.
    package static let largestRank: UInt8 = 8

    /// How many election timeouts this member waits for the others before it campaigns.
    var turns: Int {
        switch self {
        case .never: 0
        case .rank(let rank): Int(min(rank, Self.largestRank))
        case .lastResort: Int(Self.largestRank)
        }
    }
}

/// The settings of one member of one group.
///
/// The defaults are the safe ones. Those marked "conformance" exist because the public conformance files need both
/// settings; a server does not offer them.
package struct RaftConfiguration: Sendable {
    /// This member. Not zero, and never reused for another data directory.
    package var id: NodeID
    package var group: GroupID
    package var incarnation: IncarnationID

    /// Ticks without a message from the leader before a follower campaigns, plus up to as many again at random. Also
    /// the time within which a leader must hear from a quorum. At least 2, and more than `heartbeatTicks`.
    package var electionTicks: Int = 10
    /// Ticks between a leader's heartbeats. At least 1.
    package var heartbeatTicks: Int = 1
    /// Ticks after which the better of two candidates in one term campaigns again. While a voter is silent, neither
    /// learns that it has lost, so with nil both wait for another election timeout.
    package var splitVoteTicks: Int?
    /// The source of all randomness. A host gives a fresh number at every start, a test a fixed one.
    package var randomSeed: UInt64 = 0
    package var electionPriority: ElectionPriority = .rank(0)

    /// The index the state machine has applied durably; entries up to it are not handed out again.
    package var applied: LogIndex = .zero
    /// `RaftNode.timeline` of an earlier run.
    package var timeline = Timeline()
    /// Whether a term is taken from `RaftNode.date` instead of being counted, so that no copy of a disk repeats one.
    package var datesTerms = false

    /// The size limit of an append request, unless a single entry is larger.
    package var maxMessageBytes: Int = 1 << 20
    /// The size limit of committed entries handed out and not yet acknowledged as applied, unless a single entry is
    /// larger.
    package var maxApplyingBytes: Int = 64 << 20
    /// Payload bytes a leader accepts beyond its commit index; a single larger proposal passes when there are none.
    package var maxUncommittedBytes: Int = 256 << 20
    /// The limit on unacknowledged append requests per follower.
    package var maxInflightMessages: Int = 256
    /// The limit on unacknowledged payload bytes per follower.
    package var maxInflightBytes: Int = 64 << 20
    /// A further limit on those bytes, by the follower's speed. With it, a probe carries its entries only once.
    package var pace: ReplicationPace?
    /// Reads that may wait for their confirmation.
    package var maxPendingReads: Int = 65_536

    /// Whether acknowledgements of storage work arrive through `persisted` and `applied` instead of `advance`.
    package var asynchronousStorageWrites: Bool = false

    /// Conformance: ask for pre-votes before raising the term.
    package var preVote: Bool = true
    /// Conformance: a leader that does not hear from a quorum steps down, and voters ignore candidates while they hear
    /// from a leader.
    package var checkQuorum: Bool = true
    /// Conformance: a leader that is removed or demoted steps down once the change is applied.
    package var stepDownOnRemoval: Bool = true
    /// Conformance: refuse membership changes while another is in progress.
    package var validatesConfigurationChanges: Bool = true
    /// Conformance: include the commit index in votes. Removed or demoted members may be the only ones that know it;
    /// without it, the others could need their votes forever.
    package var sharesCommitInVotes: Bool = true
    /// Conformance: forward proposals that arrive as messages to the leader. A server routes them itself.
    package var forwardsProposals: Bool = false

    package init(id: NodeID, group: GroupID = GroupID(1), incarnation: IncarnationID = IncarnationID(1)) {
        self.id = id
        self.group = group
        self.incarnation = incarnation
    }

    /// The first validation error, if any.
    func problem() -> String? {
        if self.id.rawValue == 0 { return "A node id must be at least 1" }
        if self.heartbeatTicks < 1 { return "heartbeatTicks must be at least 1, not \(self.heartbeatTicks)" }
        if self.electionTicks <= self.heartbeatTicks || self.electionTicks > 1 << 20 {
            return "electionTicks must be above heartbeatTicks and at most 1048576, not \(self.electionTicks)"
        }
        if !self.preVote, self.electionPriority.turns > 0 {
            // A member that may campaign early would keep raising the term, so the higher ranks would never get their
            // chance.
            return "An election rank above 0 needs pre-votes"
        }
        let limits = [
            self.maxMessageBytes, self.maxApplyingBytes, self.maxUncommittedBytes, self.maxInflightMessages,
            self.maxInflightBytes, self.maxPendingReads, self.pace?.ticks ?? 1, self.pace?.minBytes ?? 1,
        ]
        if let wrong = limits.first(where: { $0 < 1 }) { return "A limit must be at least 1, not \(wrong)" }
        return nil
    }
}

/// Why a member cannot start.
package enum RaftStartError: Error, Hashable, Sendable {
    case invalidConfiguration(String)
    /// The stored state is inconsistent or unreadable.
    case invalidStorage(String)
}
