package import Identifiers
package import RaftCore
package import StateMachine

/// What goes into a `GroupHost`.
package enum HostInput {
    case replica(ReplicaInput)

    // How what it asked for went.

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
    /// The state that was fetched in place of a damaged one is open, and the log names it.
    case stateInstalled(any TransactionalState)
    /// It cannot be used. `isDamaged` tells that its sender is to blame, and not this node's disk.
    case stateRefused(isDamaged: Bool)

    // What comes by itself.

    /// The stored state has grown so much that it wants a checkpoint.
    case checkpointDue
    /// Another member's state is here, as of this entry, in place of a damaged one.
    case stateFetched(LogIndex, from: NodeID)
    /// A follower has asked for a part of a snapshot at this time.
    case snapshotRead(WallTime)
    /// The log is to be looked at now, not only when its time has come.
    case surveyDue
}

/// What a `GroupHost` wants done, in order.
package enum HostAction {
    /// What the replica wants done; never `persist`.
    case replica(ReplicaAction)
    /// Make this durable as one unit, then say `written`, `installed` or `noSpace`. There is nothing else to write
    /// until then.
    case write(LogWork)
    /// Bring the stored state's changes together, then say `checkpointed` or `checkpointFailed`.
    case checkpoint
    /// Say how far each of those is who need the log.
    case survey
    /// Have one of the next commits of the state synced.
    case commitDurably
    /// The log may lose all up to this entry.
    case cutLog(through: LogIndex)
    /// Nothing will come any more of what clients gave to this node while it led.
    case leadershipEnded
    /// Put the fetched state in place, then say `stateInstalled` or `stateRefused`.
    case installState
    /// The fetched state is of no use.
    case dropState
    /// The replica works on another state now: the files of the one before may go.
    case stateChanged
    case report(HostReport)
}

/// Something an operator should know of a host.
package enum HostReport: Hashable, Sendable {
    /// The group's thread did not run for so many milliseconds.
    case paused(Int64)
    case logFull(String)
    case logHasSpace
}

/// One unit of work for the log.
package struct LogWork: Hashable, Sendable {
    package var append: StorageAppend
    /// The newest that is not on disk yet, of this piece or of an earlier one that needed no writing.
    package var hardState: HardState?
}

/// How far those are who need the log.
package struct LogSurvey: Hashable, Sendable {
    /// The state's last commit, and the last one that survives a power cut.
    package var saved: LogIndex
    package var durable: LogIndex
    /// All later entries are needed by the history.
    package var history: LogIndex
    /// All later entries are needed by whoever gets a snapshot that is on its way, or being made.
    package var held: LogIndex
    /// Of the log itself.
    package var first: LogIndex
    package var committed: LogIndex
    /// Behind this entry the log takes no more than `tailBytes`.
    package var heaviest: LogIndex
    /// The last entry that cannot be read.
    package var damaged: LogIndex

    /// More than this is not kept for followers that lag; so much may be on its way to one that does not.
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

    /// Up to which entry the log may be cut.
    ///
    /// - Parameter tail: entries that are kept behind what is needed, for followers that lag.
    /// - Returns: nil when that is not worth while.
    package func cut(tail: UInt64) -> LogIndex? {
        let limit = min(durable, history, held)
        // Nobody can be given a damaged entry: whoever lacks it needs a snapshot all the same.
        if damaged >= first, damaged <= min(limit, committed) { return min(limit, committed) }
        let last = limit.rawValue > tail ? LogIndex(limit.rawValue - tail) : .zero
        let heavy = min(limit, heaviest)
        // The newest commit index may not have been written yet.
        let through = min(max(last, heavy), committed)
        return through.rawValue > first.rawValue + (heavy > last ? 0 : tail) ? through : nil
    }
}

/// Times in milliseconds, and what is kept.
package struct HostTiming: Hashable, Sendable {
    /// The unit of Raft's times.
    package var tick: Int64 = 50
    /// Whoever did not run for this long waits a full election time-out, and does not trust that it leads.
    package var pause: Int64 = 600
    /// How long a follower that was offered a snapshot may stay silent before it is offered another.
    package var snapshotPatience: Int64 = 15_000
    /// How often the log is looked at, and a commit of the state synced.
    package var survey: Int64 = 5_000
    /// How long work for the log that found no space waits.
    package var fullLog: Int64 = 500
    /// Entries that are kept behind what is needed, for followers that lag.
    package var logTail: UInt64 = 4_096
    /// Nil keeps the group awake; set where there are several groups of instances. Group 0 never sleeps.
    package var sleep: SleepTiming?

    package init() {}
}
