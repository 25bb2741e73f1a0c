package import Basics
package import RaftCore
package import StateMachine

/// A client's command as submitted to a replica.
package struct SubmittedRequest: Hashable, Sendable {
    package var request: RequestedCommand
    /// Until when it may wait if it finds nothing; nil if it does not wait.
    package var waitsUntil: WallTime?
    /// The lowest request number that its gateway may still send; 0 if unknown.
    package var lowestOpen: UInt64

    package init(request: RequestedCommand, waitsUntil: WallTime? = nil, lowestOpen: UInt64 = 0) {
        self.request = request
        self.waitsUntil = waitsUntil
        self.lowestOpen = lowestOpen
    }
}

/// An input of a replica.
package enum ReplicaInput: Sendable {
    /// The Raft clock has advanced by one tick.
    case tick
    case submitted(SubmittedRequest)
    case scheduled(InternalCommand)
    /// Nobody waits for this request any more.
    case abandoned(RequestID)
    case received(RaftMessage)
    /// The work of a `persist` action is durable.
    case persisted(StorageAppend)
    /// Ended instances that are in the history and may be removed from the state.
    case archived([Key])
    /// This input has crashed the process, and must not be executed again.
    case poisoned(ExecutionMark, reason: String)
    /// An operator wants other members.
    case changeMembers(RequestID, MemberChange)
    /// An operator, or a node that is about to stop, wants another leader; nil picks the most up-to-date voter.
    case transferLeadership(to: NodeID?)
    /// The machine may have resumed from an image with its memory, so a leader must not go on in its term.
    case renewTerm
    /// Requests a read barrier, after which this replica's state shows everything acknowledged so far.
    case read(ReadRequestID)
    /// A follower has, or could not get, the snapshot it was offered.
    case snapshotReported(NodeID, succeeded: Bool)
    /// Messages to this node were lost.
    case unreachable(NodeID)
    /// A node's process has certainly exited. If it was the leader, an election follows soon; the random number
    /// staggers the candidates.
    case peerDied(NodeID, random: UInt64)
    /// A node has been silent for this many ticks, or its connection has closed (`NodePresence`).
    case peerSilent(NodeID, ticks: Int)
    /// A silent node is heard from again.
    case peerHeard(NodeID)
    /// Wakes the group if it sleeps, because a request has arrived.
    case wake
    /// Whether this node may lead at all: its clock and its disk are healthy.
    case mayLead(Bool)
    /// The process was paused for so long that its view of the group may be stale.
    case resumed
    /// Another member's report on its state.
    case stateReported(NodeID, StateReport)
    /// The stored state or its history was found to be damaged.
    case damageFound(String)
    /// An operator chooses the right state, when the members have no majority.
    case chooseState(RequestID, NodeID)
    /// Pass the state right after the next check entry to `StateSaver.showState`.
    case showState
    /// A leader should propose a check entry now.
    case checkStates
    /// The cluster's feature level according to group 0, which the other groups follow.
    case clusterLevel(FeatureLevel)
    /// Changes `ReplicaLimits.keepsLevel`.
    case keepLevel(Bool)
    /// Whether the leader of this term has everything that group 0 has acknowledged to clients (`ClusterBacklog`).
    case briefed(Term, isUpToDate: Bool)
    /// A stale read has used the saved state.
    case savedWasRead
    /// The work of a `save` action has finished or failed.
    case saved
}

/// An action that a replica asks its host to perform. Nothing leaves the node before the event that it depends on is
/// committed.
package enum ReplicaAction: Sendable {
    /// Write this atomically and durably, then return it as `persisted`. If it has a snapshot, first replace the state
    /// (`Replica.install`).
    case persist(StorageAppend)
    /// Write the state's frozen changes, on another thread if possible, then reply `saved`.
    case save
    case send([RaftMessage])
    case answer(RequestID, RequestOutcome)
    /// Repeat a request's earlier response, for callers that have not received it.
    case answerAgain(RequestID, Answer)
    /// The request awaits the end of this instance. A caller that times out is given its key.
    case awaits(RequestID, instance: Key)
    /// Send this to the leader of another group. It may be lost; transfers are resent until acknowledged.
    case forward(InternalCommand, to: GroupID)
    /// The role of this replica changed.
    case becameLeader(Term)
    case lostLeadership
    /// The state may be read for this request.
    case readReady(ReadRequestID)
    /// The read was not confirmed; it may be asked for again.
    case readFailed(ReadRequestID)
    /// The members changed.
    case membersChanged(Membership)
    /// The quarantines have changed. Lists all of them, up to `ReplicaLimits.shownQuarantines`.
    case quarantinesChanged([QuarantineRecord])
    /// Clear this crash mark: its item is quarantined or gone.
    case settled(ExecutionMark)
    /// Send this report to all other members. It may be lost; reports that matter are repeated.
    case announce(StateReport)
    /// Fetch another member's state and give it to `replaceState`.
    case repair(StateRepair)
    /// Something for the operator's log.
    case report(ReplicaReport)
}

/// An event to log for operators.
package enum ReplicaReport: Hashable, Sendable {
    /// An execution failed with an internal error.
    case fault(String)
    /// An item is not executed again until an operator releases it.
    case quarantined(QuarantineRecord)
    case raftAlarm(String)
    /// The disk is full; work continues once there is space.
    case outOfSpace(String)
    /// The state is wrong; it serves nothing until it is replaced.
    case stateDamaged(String)
    /// Members differ, and it is not settled whose state is right.
    case stateDoubted(String)
    /// An entry that a majority could not apply was skipped, which may undo acknowledged work.
    case entryVoided(LogIndex)
    /// The state was replaced, as of an entry.
    case stateRepaired(LogIndex)
}

/// Notified around each execution, so that a crash can be attributed to its cause.
package protocol ExecutionMarker: AnyObject {
    func willExecute(_ mark: ExecutionMark)
    func didExecute()
}

/// A marker that records nothing, for replicas that do not track crashes.
package final class NoExecutionMarker: ExecutionMarker, Sendable {
    package init() {}
    package func willExecute(_ mark: ExecutionMark) {}
    package func didExecute() {}
}

package struct ReplicaLimits: Hashable, Sendable {
    /// The most client commands that may wait. Further ones are refused.
    package var queuedCommands = 4_096
    /// For how long a save may hold a group up before commands are refused, in milliseconds.
    package var holdUpMilliseconds: Int64 = 1_000
    package var commandsPerBatch = 256
    /// A batch ends once its events reach this size.
    package var bytesPerBatch = 1 << 20
    /// The most uncommitted batches, and their total size. With one every `openBatchMilliseconds`, they fill a round
    /// trip of about 30 ms.
    package var openBatches = 16
    package var openBytes = 4 << 20
    /// Whether the events of large batches are compressed. This saves network and disk, not processor time.
    package var compressesEvents = true
    /// While batches are open, a partial batch starts only this many milliseconds after the last. Until then it is
    /// cheaper to wait for their commit, and for more commands.
    package var openBatchMilliseconds: Int64 = 2
    /// The most due items in one batch.
    package var duePerBatch = 128
    /// The units of work (`WorkBudget`) after which a batch ends, and after which it takes no more background work.
    /// They bound the wait of the next command.
    package var workPerBatch: Int64 = 2_000
    package var backgroundWorkPerBatch: Int64 = 500
    /// The interval between the turns of a continuation that is ahead of its workers.
    package var aheadMilliseconds: Int64 = 200
    /// An instance's background work: the burst, the sustained rate, and the total before it is quarantined.
    package var instanceBurst: Int64 = 10_000
    package var instanceWorkPerSecond: Int64 = 100
    package var instanceWorkInAll: Int64 = 15_000

    package mutating func set(_ budget: InstanceBudget) {
        instanceBurst = budget.burst
        instanceWorkPerSecond = budget.perSecond
        instanceWorkInAll = budget.total
    }
    /// The most quarantined items that are listed.
    package var shownQuarantines = 1_000
    /// How many idempotency keys are kept, and for how many milliseconds. None is evicted early: at the limit, new ones
    /// are refused.
    package var rememberedKeys = AnsweredRequest.keyLimit
    package var rememberedMilliseconds: Int64 = 24 * 60 * 60 * 1_000
    /// How long receipts are kept for requests that a gateway may resend after a leader change: longer than any gateway
    /// retries. They are deleted earlier once the gateway reports the request finished.
    package var submissionMilliseconds: Int64 = 60_000
    /// The most long polls that may wait.
    package var parkedRequests = 10_000
    /// How long changes stay unsaved, in milliseconds, unless something needs a save earlier.
    package var saveMilliseconds: Int64 = 5_000
    /// The same while there are stale reads.
    package var shownMilliseconds: Int64 = 1_000
    /// The minimum interval between saves for linearizable reads, so that they share one.
    package var readMilliseconds: Int64 = 25
    /// How long a commit notice may wait for the next entries, in milliseconds; 0 sends it at once.
    package var commitNoticeMilliseconds: Int64 = 0
    /// The most archived instances that one save removes, and the milliseconds to the next save while half as many
    /// wait.
    package var archivedPerSave = 8_192
    package var archivingMilliseconds: Int64 = 100
    /// For how many milliseconds a new leader does not end expired leases, since clients could reach no leader
    /// meanwhile.
    package var leaseGraceMilliseconds: Int64 = 0
    /// The interval between digest checks, in milliseconds; 0 disables them.
    package var checkMilliseconds: Int64 = 1_000
    /// A step ends after applying this many bytes of entries. They are compressed, so this is a few hundred instances.
    package var appliedBytesPerStep = 32 << 10
    /// The most reads and membership changes that may wait.
    package var waitingReads = 16_384
    package var waitingChanges = 64
    /// The feature level below which this node admits no member. A group rises to it without waiting for reports.
    package var agreedLevel = FeatureLevel.floor
    /// Whether this member of group 0 keeps the cluster's feature level from rising.
    package var keepsLevel = false

    package init() {}
}

/// Counts since the start, from committed events only.
package struct ReplicaStatistics: Hashable, Sendable {
    package var batches: UInt64 = 0
    package var commands: UInt64 = 0
    package var rejections: UInt64 = 0
    package var faults: UInt64 = 0
    package var events: UInt64 = 0
    package var eventBytes: UInt64 = 0
    package var counts = EventCounts()
    /// How often a comparison showed that this replica's state differs from another member's.
    package var divergences: UInt64 = 0
    /// How often the consensus core saw something that Raft rules out.
    package var consensusAlarms: UInt64 = 0

    package init() {}

    mutating func count(_ summary: EventSummary) {
        events += UInt64(summary.count)
        for counter in summary.counters { counts.count(counter) }
    }
}
