import Basics
import RaftCore
import StateMachine

/// When the members compare their states, and what this replica found at the last check entry.
struct CheckSchedule {
    /// When the leader proposes the next periodic check.
    private var next: WallTime = .max
    private var interval: Int64 = 0
    /// Whether an operator has asked for a check now.
    private(set) var isRequested = false
    /// Whether a comparison wants the state as it is at the next check entry.
    var isShowWanted = false
    /// The last check entry, and the digest there; nil if the state has been replaced since.
    private(set) var lastIndex = LogIndex.zero
    private(set) var lastDigest: StateDigest?

    /// Starts a new leader's periodic checks. An interval of 0 turns them off.
    mutating func start(now: WallTime, interval: Int64) {
        self.interval = interval
        next = interval > 0 ? now + interval : .max
    }

    func isPeriodOver(now: WallTime) -> Bool { now >= next }
    func isDue(now: WallTime) -> Bool { now >= next || isRequested }

    mutating func beginPeriod(now: WallTime) { if next < .max { next = now + interval } }
    mutating func request() { isRequested = true }
    @discardableResult
    mutating func takeRequest() -> Bool { exchange(&isRequested, with: false) }
    mutating func note(_ check: StateCheck) { (lastIndex, lastDigest) = (check.index, check.digest) }
    mutating func forgetDigest() { lastDigest = nil }
}

/// Tracks entries that a majority cannot apply, and that all members therefore skip.
struct VoidedEntries {
    /// Entries that were skipped, and whose void marker is not applied yet.
    private var skipped: [LogIndex] = []
    /// The entry that this replica has proposed to void, and its term as leader.
    private var proposed: (term: Term, index: LogIndex)?
    private var ticksSinceReport = 0

    func hasSkipped(_ index: LogIndex) -> Bool { skipped.contains(index) }
    func hasProposed(_ index: LogIndex, in term: Term) -> Bool { proposed?.term == term && proposed?.index == index }

    mutating func noteSkipped(_ index: LogIndex) { skipped.append(index) }
    mutating func noteProposed(_ index: LogIndex, in term: Term) { proposed = (term, index) }
    mutating func noteMarker(for index: LogIndex) { skipped.removeAll { $0 <= index } }
    mutating func forgetSkipped() { skipped = [] }

    /// - Returns: whether to repeat the report of the blocking entry, which is at every fourth tick.
    mutating func tickWhileBlocked() -> Bool {
        ticksSinceReport = (ticksSinceReport + 1) % 4
        return ticksSinceReport == 0
    }
}
