import Dispatch
import Identifiers
import Logging
import RaftCore
import RaftLog
import ReplicaCore
import SQLite
import StateMachine
import StateStore

/// What a group has on disk: its part of the log, and its state. Does what its `GroupHost` says, on the group's thread.
final class GroupStorage {
    private let group: GroupID
    private let log: any DurableLog
    private let incarnation: IncarnationID
    private(set) var state: SQLiteState
    /// Of the state.
    private(set) var generation: UInt64
    /// Nil for a node that is alone.
    private let installer: (any SnapshotInstalling)?
    private let logger: Logger
    /// Saves the state while the group's thread goes on.
    private let saver: DispatchQueue
    private var isCheckpointing = false
    /// Lets a replica do with a state what it cannot do itself.
    private var attach: (SQLiteState) -> Void = { _ in }
    /// A state that has come in place of a damaged one.
    var fetched: StateFetch.Result?
    /// What the log names already, while the replica may still use the files of the one before.
    private var installed: InstalledSnapshot?

    init(
        group: GroupID,
        log: any DurableLog,
        incarnation: IncarnationID,
        state: SQLiteState,
        generation: UInt64,
        installer: (any SnapshotInstalling)?,
        saver: DispatchQueue,
        logger: Logger
    ) {
        self.group = group
        self.log = log
        self.incarnation = incarnation
        self.state = state
        self.generation = generation
        self.installer = installer
        self.logger = logger
        self.saver = saver
    }

    /// The replica works on this state, and on those that take its place.
    func serve(_ replica: Replica, _ runner: GroupRunner) {
        attach = { [unowned replica, runner] state in
            replica.forgetEnded = { try state.forgetEnded($0) }
            replica.removeArchived = { try state.removeArchived(instances: $0) }
            replica.showState = { _ in runner.comparison.show(state.file) }
        }
        attach(state)
    }

    // MARK: The log

    /// Makes log work durable.
    ///
    /// - Throws: any failure of the disk but a lack of space: what reached it is unknown then, so the process must end.
    func write(_ work: LogWork) throws -> HostInput {
        var write = logWrite(work)
        do {
            if let snapshot = work.append.snapshot { return try install(snapshot, &write) }
            try log.append(write)
            return .written
        } catch {
            return try Self.noSpace(error)
        }
    }

    /// What the log is to take of some work, but for a snapshot.
    func logWrite(_ work: LogWork) -> LogWrite {
        LogWrite(group: group, incarnation: incarnation, hardState: work.hardState, entries: work.append.entries)
    }

    /// What a host is told of a write that has failed.
    ///
    /// - Throws: the failure, unless it is a lack of space.
    static func noSpace(_ failure: any Error) throws -> HostInput {
        guard (failure as? RaftLogError)?.code == .diskFull else { throw failure }
        return .noSpace("\(failure)")
    }

    /// Puts the files of a received snapshot in place, then makes the log and the state switch together.
    private func install(_ snapshot: Snapshot, _ write: inout LogWrite) throws -> HostInput {
        guard let installer else {
            throw NodeFailure("Expected no snapshot for a node that is alone, but got one")
        }
        let installed = try installer.prepare(snapshot, group: group)
        write.snapshot = snapshot.metadata
        write.stateGeneration = installed.generation
        try log.append(write)
        try adopt(installed, installer)
        logger.notice(
            "installed a snapshot",
            metadata: ["group": "\(group)", "raft.index": "\(snapshot.metadata.index)"]
        )
        return .installed(state)
    }

    /// Opens an installed state, which the log names already.
    private func adopt(_ installed: InstalledSnapshot, _ installer: any SnapshotInstalling) throws {
        state = try installer.open(installed, group: group)
        generation = installed.generation
        self.installed = installed
        attach(state)
    }

    func finishInstalling() throws {
        guard let installed else { return }
        self.installed = nil
        try installer?.finish(installed, group: group)
    }

    func survey(history: LogIndex, held: LogIndex) throws -> LogSurvey {
        let status = try log.status(of: group)
        let burden = try log.burden(of: group, maxBytes: LogSurvey.tailBytes)
        return LogSurvey(
            saved: state.position.appliedIndex,
            durable: state.durableAppliedIndex,
            history: history,
            held: held,
            first: status.firstIndex,
            committed: status.hardState.commit,
            heaviest: burden.heaviest,
            damaged: burden.damaged
        )
    }

    func cutLog(through index: LogIndex, members: ClusterConfiguration) throws {
        do {
            try log.compact(group, incarnation: incarnation, through: index, configuration: members)
        } catch let error as RaftLogError where [.diskFull, .corrupted].contains(error.code) {
            // The log only stays as long as it is; the next attempt comes by itself.
            logger.warning(
                "cannot compact the log now",
                metadata: ["group": "\(group)", "error": "\(error)"]
            )
        }
    }

    // MARK: The state

    /// Has the state saved by another thread, which says when it is done.
    func save(then tell: @escaping @Sendable () -> Void) {
        let saving = state.saving
        saver.async {
            saving?.run()
            tell()
        }
    }

    /// Has the stored state's changes brought together by the thread that saves.
    func beginCheckpoint(then tell: @escaping @Sendable () -> Void) {
        isCheckpointing = true
        state.beginCheckpoint()
        let checkpointing = state.checkpointing
        saver.async {
            checkpointing?.run()
            tell()
        }
    }

    /// How that went, once it is done. A state that has taken the place of another needs none yet.
    ///
    /// - Parameter isAlone: whether there is nobody to get another state from.
    func endCheckpoint(isAlone: Bool) throws -> HostInput? {
        guard isCheckpointing, state.checkpointing?.isFinished ?? true else { return nil }
        isCheckpointing = false
        do {
            try state.endCheckpoint()
            return .checkpointed
        } catch let failure as any StorageFailure where failure.isDamage && !isAlone {
            return .checkpointFailed("\(failure)")
        }
    }

    /// Puts the fetched state in the place of a wrong one. The log and the state change over in one transaction of the
    /// log.
    func installFetched() throws -> HostInput {
        guard let fetched, let installer else { return .stateRefused(isDamaged: false) }
        let installed: InstalledSnapshot
        do {
            installed = try installer.prepare(fetched, group: group)
        } catch {
            logger.error(
                "the state that was fetched cannot be used",
                metadata: ["group": "\(group)", "node": "\(fetched.source)", "error": "\(error)"]
            )
            return .stateRefused(isDamaged: true)
        }
        do {
            try log.append(
                LogWrite(group: group, incarnation: incarnation, stateGeneration: installed.generation)
            )
        } catch let error as RaftLogError where error.code == .diskFull {
            return .stateRefused(isDamaged: false)
        }
        self.fetched = nil
        try adopt(installed, installer)
        return .stateInstalled(state)
    }
}
