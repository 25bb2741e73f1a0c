import Basics
import Dispatch
import RaftCore
import RaftLog
import ReplicaCore
import SQLite
import StateMachine
import StateStore
import System

/// A group's part of the log, and its state. Performs the storage actions of its `GroupHost`, on the group's thread.
final class GroupStorage {
    private let group: GroupID
    private let log: any DurableLog
    private let incarnation: IncarnationID
    private(set) var state: SQLiteState
    /// The state's generation.
    private(set) var generation: UInt64
    /// Nil for a single server.
    private let installer: (any SnapshotInstalling)?
    private let logger: Logger
    /// Saves the state without blocking the group's thread.
    private let saver: DispatchQueue
    private var isCheckpointing = false
    /// Gives the replica its callbacks into a state.
    private var attach: (SQLiteState) -> Void = { _ in }
    /// The fetched replacement for a damaged state.
    var fetched: StateFetch.Result?
    /// A generation that the log already names, while the replica may still use the previous one's files.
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

    /// Connects the replica to this state and to its replacements.
    func serve(_ replica: Replica, _ runner: GroupRunner) {
        attach = { [unowned replica, runner] state in
            replica.saver.forgetEnded = { try state.forgetEnded($0) }
            replica.saver.removeArchived = { try state.removeArchived(instances: $0) }
            replica.saver.showState = { _ in runner.comparison.show(state.file) }
        }
        attach(state)
    }

    // MARK: The log

    /// Makes log work durable.
    ///
    /// - Throws: any disk error other than a lack of space. The log's content is then unknown, so the process must
    ///   exit.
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

    /// The log write for some work, without its snapshot.
    func logWrite(_ work: LogWork) -> LogWrite {
        LogWrite(group: group, incarnation: incarnation, hardState: work.hardState, entries: work.append.entries)
    }

    /// Converts a failed write into an input for the host.
    ///
    /// - Throws: the failure, unless it is a lack of space.
    static func noSpace(_ failure: any Error) throws -> HostInput {
        guard (failure as? RaftLogError)?.code == .diskFull else { throw failure }
        return .noSpace("\(failure)")
    }

    /// Puts the files of a received snapshot in place, then makes the log and the state switch together.
    private func install(_ snapshot: Snapshot, _ write: inout LogWrite) throws -> HostInput {
        guard let installer else {
            throw NodeFailure("A single server cannot install a snapshot")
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

    var isInstalling: Bool { installed != nil }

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
            // Harmless: the log stays longer until the next attempt.
            logger.warning("cannot compact the log now", metadata: ["group": "\(group)", "error": "\(error)"])
        }
    }

    // MARK: The state

    /// Saves the state on another thread, and then calls `notify`.
    func save(then notify: @escaping @Sendable () -> Void) {
        let saving = state.saving
        saver.async {
            saving?.run()
            notify()
        }
    }

    /// Checkpoints the state's write-ahead file on the saving thread.
    func beginCheckpoint(then notify: @escaping @Sendable () -> Void) {
        isCheckpointing = true
        state.beginCheckpoint()
        let checkpointing = state.checkpointing
        saver.async {
            checkpointing?.run()
            notify()
        }
    }

    /// The checkpoint's result, once it is done. A replacement state needs no checkpoint yet.
    ///
    /// - Parameter isAlone: whether there is no peer to fetch a replacement from.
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

    /// Replaces a damaged state with the fetched one. One log transaction switches both the log and the state.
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
            try log.append(LogWrite(group: group, incarnation: incarnation, stateGeneration: installed.generation))
        } catch let error as RaftLogError where error.code == .diskFull {
            return .stateRefused(isDamaged: false)
        }
        self.fetched = nil
        try adopt(installed, installer)
        return .stateInstalled(state)
    }
}
