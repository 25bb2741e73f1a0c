package import Basics
package import RaftCore
package import StateMachine

/// An input of a `GroupHost`.
package enum HostInput {
    case replica(ReplicaInput)

    // Results of its actions.

    /// The log work is durable.
    case written
    /// The log work is durable, and this is the state that came with its snapshot.
    case installed(any TransactionalState)
    /// There was no space for the log work; the log is as it was before.
    case noSpace(String)
    case checkpointed
    /// The stored state is damaged.
    case checkpointFailed(String)
    case surveyed(LogSurvey)
    /// The replacement for a damaged state is open, and the log names it.
    case stateInstalled(any TransactionalState)
    /// The replacement cannot be used. `isDamaged` blames its sender rather than this node's disk.
    case stateRefused(isDamaged: Bool)

    // Unsolicited inputs.

    /// The state's write-ahead file needs a checkpoint.
    case checkpointDue
    /// A replacement for the damaged state, as of this entry, has been fetched.
    case stateFetched(LogIndex, from: NodeID)
    /// A follower has asked for a part of a snapshot at this time.
    case snapshotRead(WallTime)
    /// Requests a survey of the log now, ahead of schedule.
    case surveyDue
}

/// An action that a `GroupHost` asks its driver to perform, in order.
package enum HostAction {
    /// An action of the replica; never `persist`.
    case replica(ReplicaAction)
    /// Write this atomically and durably, then reply `written`, `installed` or `noSpace`. Only one write is outstanding
    /// at a time.
    case write(LogWork)
    /// Checkpoint the state's write-ahead file, then reply `checkpointed` or `checkpointFailed`.
    case checkpoint
    /// Report the positions of everything that needs the log.
    case survey
    /// Sync one of the state's next commits.
    case commitDurably
    /// Compact the log through this entry.
    case cutLog(through: LogIndex)
    /// The requests that this node accepted as leader will get no more responses.
    case leadershipEnded
    /// Install the fetched state, then reply `stateInstalled` or `stateRefused`.
    case installState
    /// Discard the fetched state.
    case dropState
    /// The replica has switched to another state, so the old files may be deleted.
    case stateChanged
    case report(HostReport)
}

/// An event to log for operators.
package enum HostReport: Hashable, Sendable {
    /// The group's thread did not run for so many milliseconds.
    case paused(Int64)
    case logFull(String)
    case logHasSpace
}

/// One unit of work for the log.
package struct LogWork: Hashable, Sendable {
    package var append: StorageAppend
    /// The newest hard state that is not on disk yet, from this work or from earlier work that needed no write.
    package var hardState: HardState?
}

/// The positions of everything that needs the log.
package struct LogSurvey: Hashable, Sendable {
    /// The state's last commit, and the last one that survives a power cut.
    package var saved: LogIndex
    package var durable: LogIndex
    /// All later entries are needed by the history.
    package var history: LogIndex
    /// All later entries are needed by the receivers of a snapshot that is being made or transferred.
    package var held: LogIndex
    /// The log's first and committed indexes.
    package var first: LogIndex
    package var committed: LogIndex
    /// The entries after this one take at most `tailBytes`.
    package var heaviest: LogIndex
    /// The last entry that cannot be read.
    package var damaged: LogIndex
    /// The last entry that may have deleted values, and must go even if followers lack it.
    package var unwanted = LogIndex.zero

    /// The most log data that is kept for lagging followers. A healthy follower may have this much in flight.
    package static let tailBytes = 128 << 20

    package init(
        saved: LogIndex,
        durable: LogIndex,
        history: LogIndex = .max,
        held: LogIndex = .max,
        first: LogIndex,
        committed: LogIndex,
        heaviest: LogIndex = .zero,
        damaged: LogIndex = .zero
    ) {
        self.saved = saved
        self.durable = durable
        self.history = history
        self.held = held
        self.first = first
        self.committed = committed
        self.heaviest = heaviest
        self.damaged = damaged
    }

    /// The entry through which the log may be compacted.
    ///
    /// - Parameter tail: how many extra entries to keep for lagging followers.
    /// - Returns: nil if compaction is not worthwhile.
    package func cut(tail: UInt64) -> LogIndex? {
        let limit = min(durable, history, held)
        // A damaged entry cannot be sent, so a follower that lacks it needs a snapshot anyway.
        if damaged >= first, damaged <= min(limit, committed) { return min(limit, committed) }
        if unwanted >= first, unwanted <= min(limit, committed) { return unwanted }
        let last = limit.rawValue > tail ? LogIndex(limit.rawValue - tail) : .zero
        let heavy = min(limit, heaviest)
        // The newest commit index may not have been written yet.
        let through = min(max(last, heavy), committed)
        return through.rawValue > first.rawValue + (heavy > last ? 0 : tail) ? through : nil
    }
}

/// A host's intervals in milliseconds, and its log retention.
package struct HostTiming: Hashable, Sendable {
    /// The length of a Raft tick.
    package var tick: Int64 = 50
    /// After a pause this long, a replica waits a full election time-out and no longer assumes that it leads.
    package var pause: Int64 = 600
    /// How long a follower that was offered a snapshot may stay silent before it is offered another.
    package var snapshotPatience: Int64 = 15_000
    /// The interval between surveys of the log, and between syncs of the state.
    package var survey: Int64 = 5_000
    /// The delay before retrying a log write that found no space.
    package var fullLog: Int64 = 500
    /// How many extra entries to keep for lagging followers.
    package var logTail: UInt64 = 4_096
    /// Nil keeps the group awake; set where there are several groups of instances. Group 0 never sleeps.
    package var sleep: SleepTiming?

    package init() {}
}
