import Identifiers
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

/// A replica's bookkeeping for sleep.
struct Sleep {
    /// Nil while it may not sleep.
    var timing: SleepTiming?
    /// For how many ticks a leader has been idle, and its last index during that time.
    var idleTicks = 0
    var lastIndex = LogIndex.zero
    /// When a leader's next round is due, or a follower has waited too long for it; nil unless it sleeps.
    var end: WallTime?
    /// Whether transfers to other groups were unacknowledged at the last check.
    var hasOutgoing = false
}

/// A sleeping replica needs no ticks until `Sleep.end`. Everything driven by `wakeTime` continues: saves, timers and
/// the deadlines of long polls. Anything that needs the other members wakes them.
extension Replica {
    package var isAsleep: Bool { raft.sleepState == .asleep }
    /// Whether this replica sleeps, or its followers may.
    package var isGroupAsleep: Bool { raft.sleepState != .awake }

    /// Whether the replica is healthy enough to do without ticks.
    private var maySleep: Bool {
        sleep.timing != nil && group != GroupMachine.clusterGroup && damage == nil && block == nil && !isSplit
            && !isStalled
    }

    /// Whether a leader has nothing to do until an input comes or something is due.
    private var isIdle: Bool {
        guard maySleep, isReady, !isExecutionHeld, time >= retryTime, queue.isEmpty, !hasOpenBatch,
            memberChanges.isIdle, !sleep.hasOutgoing, !checks.isRequested
        else { return false }
        if let wanted = wantedLevel, min(wanted, supportedLevel) > featureLevel { return false }
        return areStatesCompared && withRaft { $0.canSleep }
    }

    private var areStatesCompared: Bool {
        limits.checkMilliseconds == 0 || raft.members.allMembers.count == 1
            || position.appliedIndex <= checks.lastIndex && !vote.isOpen
    }

    /// Called before an input is processed. Other inputs wake the replica through their effects (`reviewSleep`).
    func wake(for input: ReplicaInput) {
        switch input {
        // Every node renews its watches in every group, and they need nothing of the other members.
        case .submitted(let submitted) where submitted.request.command.content.watcher != nil: break
        case .submitted, .scheduled, .poisoned, .changeMembers, .transferLeadership, .read, .chooseState, .checkStates,
            .wake:
            stayAwake()
        case .mayLead: if raft.role == .leader { stayAwake() }
        case .received(let message):
            switch message.body {
            case .readIndexRequest: sleep.idleTicks = 0
            case .heartbeat(let heartbeat) where heartbeat.offersSleep:
                raft.acceptsSleep = maySleep
                if message.from == raft.leader { sleep.end = nil }
            default: break
            }
        default: break
        }
    }

    private func stayAwake() {
        sleep.idleTicks = 0
        raft.wake()
    }

    /// Called with every tick of a replica that does not sleep.
    func countIdleTick() {
        guard sleep.timing != nil, raft.role == .leader, raft.sleepState == .awake, isIdle else {
            sleep.idleTicks = 0
            return
        }
        let last = raft.lastIndex
        sleep.idleTicks = last == sleep.lastIndex ? sleep.idleTicks + 1 : 0
        sleep.lastIndex = last
        guard let timing = sleep.timing, sleep.idleTicks >= timing.idleTicks else { return }
        sleep.idleTicks = 0
        raft.offerSleep()
    }

    /// A safety net for failures that node heartbeats do not reveal.
    func tickAsleep() {
        guard let end = sleep.end, time >= end else { return }
        sleep.end = nil
        guard raft.role == .leader else { return raft.wake() }
        upkeep.request()
        raft.renewSleep()
    }

    /// Called at the end of every step: wakes the replica if necessary, and sets the end of its sleep.
    func reviewSleep() throws {
        if isGroupAsleep {
            if raft.role == .leader ? isIdle : maySleep { raft.reviewSleep() } else { raft.wake() }
            while hasReady { try handle(raft.ready()) }
        }
        guard isAsleep, let timing = sleep.timing else {
            sleep.end = nil
            return
        }
        if sleep.end == nil { sleep.end = time + (raft.role == .leader ? timing.round : timing.patience) }
    }

    func noteSilence(of node: NodeID, ticks: Int) {
        // No ticks count the silence during sleep, and the node must not be chosen as successor.
        if isAsleep { silence.note(ticks: raft.configuration.electionTicks, of: node) }
        raft.reportSilent(node, ticks: ticks)
    }
}
