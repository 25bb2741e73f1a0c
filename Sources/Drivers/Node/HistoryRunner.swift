import Foundation
import Identifiers
import Logging
import ProcessEngine
import RaftCore
import RaftLog
import ReplicaCore
import StateStore
import Synchronization

/// Moves what is over to the history, on a thread of its own: the event stream and finished instances.
final class HistoryRunner: Sendable {
    private static let pauseSeconds = 0.25
    private static let instancesPerCopy = 2_000
    /// So many instances may wait to leave the state.
    private static let mostWaiting = ReplicaLimits().archivedPerSave
    private static let bytesPerRound = 8 << 20

    private struct State {
        var isStopping = false
        /// What a snapshot brought, to go on with.
        var replacement: (live: StateFile, folder: HistoryFolder, generation: UInt64)?
        /// Of the state that the history belongs to.
        var generation: UInt64
    }

    var group: GroupID { runner.group }
    private let runner: GroupRunner
    private let log: any DurableLog
    private let clock: NodeClock
    private let damages: DamageWatch
    private let logger: Logger
    private let state: Mutex<State>
    private let condition = NSCondition()
    private let finished = DispatchSemaphore(value: 0)

    init(
        _ runner: GroupRunner,
        generation: UInt64,
        _ log: any DurableLog,
        clock: NodeClock,
        _ damages: DamageWatch,
        logger: Logger
    ) {
        state = Mutex(State(generation: generation))
        self.runner = runner
        self.log = log
        self.clock = clock
        self.damages = damages
        self.logger = logger
    }

    func start(live: StateFile, folder: HistoryFolder, retention: Duration, readers: ReaderPool) throws {
        let outcome = Mutex<Result<Void, any Error>?>(nil)
        let started = DispatchSemaphore(value: 0)
        let thread = Thread { [self] in
            Thread.current.name = "history-\(runner.group)"
            do {
                let archiver = try HistoryArchiver(live: live, folder: folder, retention: retention)
                runner.historyIndex.withLock { $0 = archiver.appliedIndex }
                outcome.withLock { $0 = .success(()) }
                started.signal()
                run(archiver, HistoryEraser(live: live, folder: folder), readers: readers)
            } catch {
                outcome.withLock { $0 = .failure(error) }
                started.signal()
            }
            finished.signal()
        }
        thread.start()
        started.wait()
        try outcome.withLock { $0 }?.get()
    }

    func stop() {
        condition.lock()
        state.withLock { $0.isStopping = true }
        condition.signal()
        condition.unlock()
        finished.wait()
    }

    /// Goes on with another state and the history that belongs to it.
    func switchTo(live: StateFile, folder: HistoryFolder, generation: UInt64) {
        state.withLock { $0.replacement = (live, folder, generation) }
    }

    private func run(_ archiver: HistoryArchiver, _ eraser: HistoryEraser, readers: ReaderPool) {
        while true {
            condition.lock()
            if !state.withLock({ $0.isStopping }) {
                _ = condition.wait(until: Date(timeIntervalSinceNow: HistoryRunner.pauseSeconds))
            }
            condition.unlock()
            if state.withLock({ $0.isStopping }) { return }
            do {
                try round(archiver, eraser, readers: readers)
            } catch {
                // Nothing is lost: the log and the state keep what the history does not have.
                if !damages.note(error, group: group) {
                    logger.error("the history cannot be written now", metadata: ["error": "\(error)"])
                }
                Thread.sleep(forTimeInterval: 1)
            }
        }
    }

    private func round(_ archiver: HistoryArchiver, _ eraser: HistoryEraser, readers: ReaderPool) throws {
        if let replacement = state.withLock({ $0.replacement }) {
            try archiver.switchTo(live: replacement.live, folder: replacement.folder)
            eraser.switchTo(live: replacement.live, folder: replacement.folder)
            state.withLock { state in
                state.generation = replacement.generation
                state.replacement = nil
            }
        }
        if let damage = archiver.damage { throw damage }
        let snapshot = runner.view.withLock { $0 }
        // A group in which nothing has happened yet has no time of its own.
        let now = snapshot.groupTime > 0 ? snapshot.groupTime : GroupTime(by: clock.now)
        try copyEntries(archiver, through: snapshot.appliedIndex, now: now)
        runner.historyIndex.withLock { $0 = archiver.appliedIndex }
        // Before the first entry nothing can have ended; an empty partition would have no beginning.
        guard !archiver.isNew else { return }
        try moveInstances(archiver, snapshot, now: now)
        // Group time stands still while nothing happens; what has expired goes all the same.
        try archiver.dropExpired(now: max(snapshot.groupTime, GroupTime(by: clock.now)), readers: readers)
        // Last: what keeps it from its work must not keep the rest.
        try eraser.erase()
    }

    /// Has instances leave the state that the history has by then.
    private func moveInstances(_ archiver: HistoryArchiver, _ snapshot: GroupView, now: GroupTime) throws {
        let generation = state.withLock { $0.generation }
        func post(_ moved: [Key]) {
            if !moved.isEmpty { runner.postArchived(moved, generation: generation, step: archiver.step) }
        }
        post(try archiver.add(runner.ended.take(generation: generation), now: now))
        // What waited in the queue may have been copied from the saved state, and have left it meanwhile.
        if snapshot.generation == generation { archiver.forgetHandedOut(through: snapshot.archivedStep) }
        var waiting = snapshot.archivedPending
        while waiting < HistoryRunner.mostWaiting {
            let moved = try archiver.archive(limit: HistoryRunner.instancesPerCopy, now: now)
            post(moved)
            waiting += moved.count
            if moved.count < HistoryRunner.instancesPerCopy { return }
        }
    }

    private func copyEntries(_ archiver: HistoryArchiver, through applied: LogIndex, now: GroupTime) throws {
        while archiver.appliedIndex < applied {
            let logBegin = try log.status(of: group).firstIndex
            if archiver.isNew, logBegin <= Founding.index.next {
                // What a group is founded with is no entry.
                try archiver.begin(after: logBegin.previous, now: now)
            }
            let first = archiver.appliedIndex.next
            guard first >= logBegin else {
                throw StateStoreError(
                    .gap,
                    "Expected the log of group \(group) to have entry \(first), which the history needs next, but it "
                        + "begins with entry \(logBegin): what is between them is lost here"
                )
            }
            guard first <= applied else { return }
            let entries = try log.entries(
                of: group,
                from: first,
                through: applied,
                maxBytes: HistoryRunner.bytesPerRound
            )
            let stream = try entries.map { try HistoryEntry($0) }
            try archiver.append(entries: stream, now: now)
            if state.withLock({ $0.isStopping }) { return }
        }
    }
}

extension HistoryEntry {
    init(_ entry: LogEntry) throws {
        // Only a batch has a time; a change of members is none.
        let time = entry.kind == .normal ? try BatchEntry.time(of: entry.payload) ?? 0 : 0
        self.init(index: entry.index, term: entry.term, time: time, payload: entry.payload)
    }
}
