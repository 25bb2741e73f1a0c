package import Identifiers
package import Outcomes
package import RaftCore
package import StateMachine

/// A client's command on its way through a replica.
package struct SubmittedRequest: Hashable, Sendable {
    package var request: RequestedCommand
    /// Until when it may wait when it comes away empty-handed; nil does not wait.
    package var waitsUntil: WallTime?
    /// The lowest number of a request that its gateway may still send; 0 if it does not say.
    package var lowestOpen: UInt64

    package init(request: RequestedCommand, waitsUntil: WallTime? = nil, lowestOpen: UInt64 = 0) {
        self.request = request
        self.waitsUntil = waitsUntil
        self.lowestOpen = lowestOpen
    }
}

/// What goes into a replica.
package enum ReplicaInput: Sendable {
    /// The Raft clock moved on by one tick.
    case tick
    case submitted(SubmittedRequest)
    case scheduled(InternalCommand)
    /// Nobody waits for this request any more.
    case abandoned(RequestID)
    case received(RaftMessage)
    /// What a `persist` action asked for is durable.
    case persisted(StorageAppend)
    /// Finished instances that are in the history and may go from the state.
    case archived([Key])
    /// Last time this input ended the process: it is not to be executed again.
    case poisoned(ExecutionMark, reason: String)
    /// An operator wants other members.
    case changeMembers(RequestID, MemberChange)
    /// An operator, or a node that is about to stop, wants another leader; nil is whoever is furthest.
    case transferLeadership(to: NodeID?)
    /// Asks for a moment at which reading this replica's state shows everything that was answered before.
    case read(ReadRequestID)
    /// A follower has, or could not get, the snapshot it was offered.
    case snapshotReported(NodeID, succeeded: Bool)
    /// Messages to this node were lost.
    case unreachable(NodeID)
    /// A node's process is surely gone. If it led, an election is due soon; any random number keeps nodes apart that
    /// would stand for it at the same moment.
    case peerDied(NodeID, random: UInt64)
    /// Nothing has come of a node for so many ticks, or the connection with it has ended (`NodePresence`).
    case peerSilent(NodeID, ticks: Int)
    /// It is heard again.
    case peerHeard(NodeID)
    /// Somebody wants something of the group, which may sleep.
    case wake
    /// Whether this node may lead at all: its clock and its disk are sound.
    case mayLead(Bool)
    /// The process did not run for so long that it cannot know what happened.
    case resumed
    /// What another member says of its state.
    case stateReported(NodeID, StateReport)
    /// A look at the stored state, or at its history, found that it is not what it should be.
    case damageFound(String)
    /// An operator says whose state is right, where the members cannot settle it.
    case chooseState(RequestID, NodeID)
    /// The state is to be shown to `Replica.showState` as it is right after the next check entry.
    case showState
    /// A check entry is wanted now: a leader writes one.
    case checkStates
    /// The cluster's feature level, as group 0 has it: for the replicas of other groups, which follow.
    case clusterLevel(FeatureLevel)
    /// Whether the leader of this term has all that group 0 has promised to clients (`ClusterBacklog`).
    case briefed(Term, isUpToDate: Bool)
    /// Somebody has read what is saved without asking for more.
    case savedWasRead
    /// What a `save` action asked for is done, or has failed.
    case saved
}

/// What a replica wants done. Nothing here leaves the node before the event it rests on is committed.
package enum ReplicaAction: Sendable {
    /// Make this durable as one unit, then hand it back as `persisted`. With a snapshot: its state takes the place of
    /// the present one (`Replica.install`) before that.
    case persist(StorageAppend)
    /// Have the state write what it has begun to save, on another thread if there is one, then say `saved`.
    case save
    case send([RaftMessage])
    case answer(RequestID, RequestOutcome)
    /// Say again what a request was answered with before. Whoever has it already need not be told.
    case answerAgain(RequestID, Answer)
    /// The request waits for the end of this instance: whoever stops waiting is told.
    case awaits(RequestID, instance: Key)
    /// Give this to the leader of another group. It may be lost: what must arrive is sent until it is acknowledged.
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
    /// What is quarantined changed: all of it, at most `ReplicaLimits.shownQuarantines`.
    case quarantinesChanged([QuarantineRecord])
    /// What this names is quarantined by now, or gone: it is to blame for nothing any more.
    case settled(ExecutionMark)
    /// Tell every other member what is to be said of this one's state. It may be lost: what matters is said again.
    case tell(StateReport)
    /// Fetch another member's state and give it to `replaceState`.
    case repair(StateRepair)
    /// Something for the operator's log.
    case report(ReplicaReport)
}

/// Something an operator should know.
package enum ReplicaReport: Hashable, Sendable {
    /// Executing failed by a fault of ours.
    case fault(String)
    /// Something is not executed any more until an operator looks at it.
    case quarantined(QuarantineRecord)
    case raftAlarm(String)
    /// The disk is full; work goes on once there is space.
    case outOfSpace(String)
    /// The state is wrong; it serves nothing until it is replaced.
    case stateDamaged(String)
    /// Members differ, and it is not settled whose state is right.
    case stateDoubted(String)
    /// An entry was left out that a majority could not apply: work that was acknowledged may be undone.
    case entryVoided(LogIndex)
    /// The state was replaced, as of an entry.
    case stateRepaired(LogIndex)
}

/// Told around each execution, so that a crash can be blamed on its cause.
package protocol ExecutionMarker: AnyObject {
    func willExecute(_ mark: ExecutionMark)
    func didExecute()
}

/// A marker for places where the process is not to be survived.
package final class NoExecutionMarker: ExecutionMarker, Sendable {
    package init() {}
    package func willExecute(_ mark: ExecutionMark) {}
    package func didExecute() {}
}

package struct ReplicaLimits: Hashable, Sendable {
    /// Client commands that may wait; beyond it new ones are refused.
    package var queuedCommands = 4_096
    /// For how long a save may hold a group up before commands are refused, in milliseconds.
    package var holdUpMilliseconds: Int64 = 1_000
    package var commandsPerBatch = 256
    /// Events of a batch end it once they are this large.
    package var bytesPerBatch = 1 << 20
    /// Batches whose entries may be on their way at the same time, and all of whose events take so many bytes. With
    /// one every `openBatchMilliseconds`, these fill a round trip of about 30 ms.
    package var openBatches = 16
    package var openBytes = 4 << 20
    /// Whether the events of large batches travel compressed.
    package var compressesEvents = true
    /// A batch that is not full is executed beside others only so many milliseconds after the last one: until then it
    /// is cheaper to wait for their commit, and for more commands.
    package var openBatchMilliseconds: Int64 = 2
    /// Things due by time that one batch takes up.
    package var duePerBatch = 128
    /// Units of work (`WorkBudget`) after which a batch takes up nothing more, and nothing more that happens by itself:
    /// whoever comes next waits for no longer than these take.
    package var workPerBatch: Int64 = 2_000
    package var backgroundWorkPerBatch: Int64 = 500
    /// Between two turns of a chain that is ahead of those who take its work.
    package var aheadMilliseconds: Int64 = 200
    /// What an instance may do by itself: at once, a second, and in all before an operator must decide.
    package var instanceBurst: Int64 = 10_000
    package var instanceWorkPerSecond: Int64 = 100
    package var instanceWorkInAll: Int64 = 15_000

    package mutating func set(_ budget: InstanceBudget) {
        instanceBurst = budget.burst
        instanceWorkPerSecond = budget.perSecond
        instanceWorkInAll = budget.total
    }
    /// Quarantined things that are shown.
    package var shownQuarantines = 1_000
    /// Keys of clients that are kept, and for how long in milliseconds. None goes early: when there is no room, new
    /// ones are refused.
    package var rememberedKeys = 10_000_000
    package var rememberedMilliseconds: Int64 = 24 * 60 * 60 * 1_000
    /// For how long receipts are kept for requests that a gateway may have to send again after a change of leader:
    /// longer than any gateway tries. They go earlier when the gateway says that it has ended the request.
    package var submissionMilliseconds: Int64 = 60_000
    /// Requests that came away empty-handed and may wait.
    package var parkedRequests = 10_000
    /// For how long changes of the state rest in memory alone, in milliseconds, if nobody asks for them earlier.
    package var saveMilliseconds: Int64 = 5_000
    /// The same while somebody reads what is saved without asking for more.
    package var shownMilliseconds: Int64 = 1_000
    /// Those who read what is saved and do ask for more share a save: the next one for them begins so many milliseconds
    /// after the last one at the earliest.
    package var readMilliseconds: Int64 = 25
    /// How long a leader's notice of a commit may wait for entries to go along with, in milliseconds; 0 sends it at
    /// once.
    package var commitNoticeMilliseconds: Int64 = 0
    /// Finished instances that one save removes from the state; and the time to the next save while half as many wait,
    /// in milliseconds.
    package var archivedPerSave = 8_192
    package var archivingMilliseconds: Int64 = 100
    /// For how long a new leader leaves to clients what was lent to them, though its time is over, in milliseconds:
    /// they could reach nobody meanwhile.
    package var leaseGraceMilliseconds: Int64 = 0
    /// How often a leader has the members' states compared, in milliseconds; 0 never does.
    package var checkMilliseconds: Int64 = 1_000
    /// A step that has applied entries of so many bytes ends. They are compressed: this is some hundred instances.
    package var appliedBytesPerStep = 32 << 10
    /// Reads and changes of members that may wait.
    package var waitingReads = 16_384
    package var waitingChanges = 64
    /// Mistakes to make on purpose; only the simulator sets any.
    package var plantedDefects: PlantedReplicaDefects = []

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
