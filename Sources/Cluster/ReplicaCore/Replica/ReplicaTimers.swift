import Basics
import RaftCore

/// A follower's attempts to be elected before the time-out, because the leader's process is gone.
struct EarlyCampaign {
    /// The time that an election gets to end: a vote is synced, which can take this long on a healthy machine.
    private static let electionMilliseconds: Int64 = 300

    /// When the next attempt is due.
    private(set) var time: WallTime?
    private var delay: Int64 = 0
    private var attemptsLeft = 0
    private var term = Term.zero

    mutating func schedule(after delay: Int64, in term: Term, now: WallTime) {
        (time, self.delay, attemptsLeft) = (now + delay, delay, 4)
        self.term = term
    }

    mutating func cancel() { time = nil }

    /// - Returns: whether to campaign now.
    mutating func takeAttempt(in term: Term, now: WallTime) -> Bool {
        if term != self.term {
            // An election has begun. Another attempt would depose its winner, whose first entry then keeps this node
            // from winning.
            self.term = term
            time = time.map { _ in now + Self.electionMilliseconds + delay }
        }
        guard let due = time, now >= due else { return false }
        attemptsLeft -= 1
        // The others may not have noticed yet, so retry long before the time-out. The nodes' delays keep them apart.
        time = attemptsLeft > 0 ? now + 4 * delay : nil
        return true
    }
}

/// For how many ticks a leader has not heard from each member.
struct PeerSilence {
    private var silentTicks: [NodeID: Int] = [:]

    func ticks(of node: NodeID) -> Int? { silentTicks[node] }

    mutating func note(ticks: Int, of node: NodeID) { silentTicks[node] = ticks }

    mutating func tick(_ peers: [PeerStatus]) {
        for peer in peers { silentTicks[peer.id] = peer.isRecentlyActive ? 0 : (silentTicks[peer.id] ?? 0) + 1 }
    }
}

/// When a leader's housekeeping is due: every 20 ticks, and on request.
struct UpkeepTimer {
    private var isDue = false
    private var ticks = 0

    mutating func request() { isDue = true }
    mutating func takeIfDue() -> Bool { exchange(&isDue, with: false) }

    mutating func tick() {
        ticks += 1
        if ticks >= 20 { (ticks, isDue) = (0, true) }
    }
}

/// Counts the consecutive steps that ended early so that their actions are performed first. They are limited, so that
/// a slow disk cannot keep a follower from applying.
struct StepInterruptions {
    /// Whether the last step ended early.
    private(set) var isInterrupted = false
    private var count = 0

    /// - Returns: whether this step may end early for urgent actions.
    mutating func beginStep() -> Bool {
        isInterrupted = false
        return count < 3
    }

    mutating func interrupt() { (isInterrupted, count) = (true, count + 1) }
    mutating func finishStep() { count = 0 }
}
