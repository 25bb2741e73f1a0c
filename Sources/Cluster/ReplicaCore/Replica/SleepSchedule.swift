import Basics
import RaftCore
import StateMachine

/// When an idle group sleeps (`docs/internals/node.md`).
package struct SleepTiming: Hashable, Sendable {
    /// The number of idle ticks after which a leader offers sleep.
    package var idleTicks = 30
    /// How often a sleeping leader still sends heartbeats and does its housekeeping, in milliseconds.
    package var round: Int64 = 10_000

    package init() {}

    /// How long a follower sleeps without a heartbeat, in milliseconds.
    var patience: Int64 { round + round / 4 }
}

/// Puts an idle replica to sleep, and wakes it. A sleeping replica needs no ticks until `end`. Everything driven by
/// `Replica.wakeTime` continues: saves, timers and the deadlines of long polls. Anything that needs the other members
/// wakes them.
struct SleepSchedule {
    /// Nil while it may not sleep.
    var timing: SleepTiming?
    /// Whether transfers to other groups were unacknowledged at the last check.
    var hasOutgoing = false
    /// When a leader's next round is due, or a follower has waited too long for it; nil unless it sleeps.
    private(set) var end: WallTime?
    /// For how many ticks a leader has been idle, and its last index during that time.
    private var idleTicks = 0
    private var lastIndex = LogIndex.zero

    /// Called before each input. Other inputs wake the replica through their effects (`Replica.reviewSleep`).
    mutating func wake(_ raft: inout RaftNode, for input: ReplicaInput, maySleep: Bool) {
        switch input {
        // Every node renews its watches in every group, and they need nothing of the other members.
        case .submitted(let submitted) where submitted.request.command.content.watcher != nil: break
        case .submitted, .scheduled, .poisoned, .changeMembers, .transferLeadership, .read, .chooseState, .checkStates,
            .wake:
            stayAwake(&raft)
        case .mayLead: if raft.role == .leader { stayAwake(&raft) }
        case .received(let message):
            switch message.body {
            case .readIndexRequest: idleTicks = 0
            case .heartbeat(let heartbeat) where heartbeat.offersSleep:
                raft.acceptsSleep = maySleep
                if message.from == raft.leader { end = nil }
            default: break
            }
        default: break
        }
    }

    private mutating func stayAwake(_ raft: inout RaftNode) {
        idleTicks = 0
        raft.wake()
    }

    /// Called with every tick of a replica that does not sleep.
    mutating func tickAwake(_ raft: inout RaftNode, isIdleLeader: Bool) {
        guard let timing, isIdleLeader else {
            idleTicks = 0
            return
        }
        idleTicks = raft.lastIndex == lastIndex ? idleTicks + 1 : 0
        lastIndex = raft.lastIndex
        guard idleTicks >= timing.idleTicks else { return }
        idleTicks = 0
        raft.offerSleep()
    }

    /// A safety net for failures that node heartbeats do not reveal.
    ///
    /// - Returns: whether a leader has begun a round.
    mutating func tickAsleep(_ raft: inout RaftNode, now: WallTime) -> Bool {
        guard let due = end, now >= due else { return false }
        end = nil
        let isLeader = raft.role == .leader
        if isLeader { raft.renewSleep() } else { raft.wake() }
        return isLeader
    }

    /// Sets the end of the sleep, after each step.
    mutating func endStep(isAsleep: Bool, isLeader: Bool, now: WallTime) {
        guard isAsleep, let timing else {
            end = nil
            return
        }
        if end == nil { end = now + (isLeader ? timing.round : timing.patience) }
    }
}
