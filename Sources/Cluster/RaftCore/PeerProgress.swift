package import Basics

/// How a leader sends to a follower.
package enum ReplicationState: UInt8, Hashable, Sendable {
    /// The follower's log is not known to match: one request at a time.
    case probe
    /// It matches: requests are pipelined within the limits.
    case replicate
    /// A snapshot is being sent: no requests.
    case snapshot
}

/// What a leader knows about one member.
///
/// ```
///            rejected, unreachable               needs compacted entries
/// replicate ───────────────────────▶ probe ────────────────────────────▶ snapshot
///     ▲                              │   ▲                                  │
///     └──────── accepted ────────────┘   └── installed, reported, failed ───┘
/// ```
struct PeerProgress: Sendable {
    let id: NodeID
    /// The highest entry known to be durable on the member and to match the leader's.
    var match: LogIndex = .zero
    /// The next entry to send; always above `match`.
    var next: LogIndex
    /// The highest commit index sent, capped where the log there may not match yet.
    var sentCommit: LogIndex = .zero
    private(set) var state = ReplicationState.probe
    /// The index of the snapshot being sent.
    private(set) var pendingSnapshot: LogIndex = .zero
    /// Whether it has responded since the last quorum check.
    var isRecentlyActive = false
    /// No more requests are sent until an append or heartbeat response arrives.
    var isFlowPaused = false
    /// Whether a probe has carried the entries from `next` on. They may still be in flight.
    private(set) var hasProbed = false
    /// Whether a probe without entries has been sent.
    private var hasProbedEmpty = false
    var inflight: InflightWindow
    var isLearner: Bool
    /// The newest read this member has confirmed in this term.
    var confirmedRead: UInt64 = 0
    /// Whether it has accepted the offer to sleep.
    var isAsleep = false

    init(id: NodeID, next: LogIndex, inflight: InflightWindow, isLearner: Bool) {
        self.id = id
        self.next = next
        self.inflight = inflight
        self.isLearner = isLearner
    }

    var isPaused: Bool { self.state == .snapshot || self.isFlowPaused }

    /// Resets the progress at the start of a term.
    mutating func reset(next: LogIndex, match: LogIndex) {
        self.match = match
        self.next = next
        self.sentCommit = .zero
        self.isRecentlyActive = false
        self.confirmedRead = 0
        self.change(to: .probe)
    }

    private mutating func change(to state: ReplicationState) {
        self.isFlowPaused = false
        self.hasProbed = false
        self.hasProbedEmpty = false
        self.pendingSnapshot = .zero
        self.state = state
        self.inflight.reset()
    }

    mutating func becomeProbe() {
        // After a snapshot the follower has the entries up to it, even if its acknowledgement has not arrived yet.
        let start = self.state == .snapshot ? max(self.match, self.pendingSnapshot) : self.match
        self.change(to: .probe)
        self.next = start.next
        self.sentCommit = min(self.sentCommit, self.next.previous)
    }

    mutating func becomeReplicate() {
        self.change(to: .replicate)
        self.next = self.match.next
    }

    mutating func becomeSnapshot(at index: LogIndex) {
        self.change(to: .snapshot)
        self.pendingSnapshot = index
        self.next = index.next
        self.sentCommit = index
    }

    mutating func abandonSnapshot() { self.pendingSnapshot = .zero }

    /// Records a sent request, optimistically assuming that it arrives.
    mutating func sent(count: Int, bytes: Int) {
        switch self.state {
        case .replicate:
            if count > 0 {
                self.next = self.next + count
                self.inflight.add(lastIndex: self.next.previous, bytes: bytes)
            }
            self.isFlowPaused = self.inflight.isFull
        case .probe:
            if count > 0 { self.hasProbed = true } else { self.hasProbedEmpty = true }
            if self.hasProbed { self.isFlowPaused = true }
        case .snapshot:
            preconditionFailure("Expected no append request while a snapshot is being sent")
        }
    }

    /// Whether sending this commit index could advance the follower's. It cannot if the last one sent already covers
    /// all entries that the follower may have.
    func canRaiseCommit(to index: LogIndex) -> Bool {
        index > self.sentCommit && self.sentCommit < self.next.previous
    }

    /// Records an acknowledgement; false if it is stale.
    mutating func acknowledge(_ index: LogIndex) -> Bool {
        guard index > self.match else { return false }
        self.match = index
        self.next = max(self.next, index.next)
        self.isFlowPaused = false
        return true
    }

    /// Whether an acknowledgement that is no news may be that of a probe.
    func isEmptyProbe(at index: LogIndex) -> Bool { self.hasProbedEmpty && index == self.match }

    /// Handles a rejected append; false if the rejection is stale.
    mutating func stepBack(rejected: LogIndex, hint: LogIndex) -> Bool {
        if self.state == .replicate {
            guard rejected > self.match else { return false }
            self.next = self.match.next
            self.sentCommit = min(self.sentCommit, self.next.previous)
            return true
        }
        // Probes are sent one at a time, so any other response is stale.
        guard self.next.previous == rejected else { return false }
        self.next = max(min(rejected, hint.next), self.match.next)
        self.sentCommit = min(self.sentCommit, self.next.previous)
        self.isFlowPaused = false
        self.hasProbed = false
        return true
    }
}

/// One member's replication progress, for the host.
package struct PeerStatus: Hashable, Sendable {
    package let id: NodeID
    package let match: LogIndex
    package let next: LogIndex
    package let state: ReplicationState
    package let isLearner: Bool
    package let isPaused: Bool
    package let isRecentlyActive: Bool
    package let pendingSnapshot: LogIndex
    /// Unacknowledged append requests.
    package let inflightCount: Int
    package let isInflightFull: Bool
    /// Whether the entries in flight take longer than `RaftConfiguration.pace` allows.
    package let isCongested: Bool

    init(_ progress: PeerProgress) {
        self.id = progress.id
        self.match = progress.match
        self.next = progress.next
        self.state = progress.state
        self.isLearner = progress.isLearner
        self.isPaused = progress.isPaused
        self.isRecentlyActive = progress.isRecentlyActive
        self.pendingSnapshot = progress.pendingSnapshot
        self.inflightCount = progress.inflight.count
        self.isInflightFull = progress.inflight.isFull
        self.isCongested = progress.inflight.isCongested
    }

    /// Whether the member follows the log so closely that a commit could wait for it.
    package func isCaughtUp(with lastIndex: LogIndex) -> Bool {
        self.state == .replicate && !self.isCongested && lastIndex.distance(from: self.match) <= 1_000
    }
}
