import Basics
import InstanceRecords
import ReplicaCore
import StateMachine
import StateStore

/// Passes a group's ended instances to its history, and tracks when the archived ones have left the state.
struct HistoryHandover {
    /// The values whose change wakes the history.
    private struct HistoryMark: Equatable {
        var applied = LogIndex.zero
        var saved = LogIndex.zero
        var archivedPending = 0
        var archivedStep: Int64 = 0
        var given = 0
    }

    /// Ended instances go to the history in batches of this size, or after `endedMilliseconds`. Each batch has a fixed
    /// cost, and the history does not run more often anyway.
    private static let endedTogether = 256
    private static let endedMilliseconds: Int64 = 200

    /// History steps whose instances are still leaving the state, each with the running total of instances that had to
    /// wait for a save.
    private var leavingSteps: [(step: Int64, end: Int)] = []
    /// The last history step whose instances have all left.
    private var archivedStep: Int64 = 0
    private var archivedGeneration: UInt64 = 0
    /// When ended instances were last queued for the history.
    private var lastGiven: WallTime = 0
    /// The step of the history whose instances leave in this turn.
    private var leavingStep: Int64?
    private var pace: WriteSchedule
    /// The total number of ended instances queued for the history.
    private var given = 0
    private var historyMark = HistoryMark()
    private let runner: GroupRunner
    private let replica: Replica
    private let files: GroupStorage
    private let connections: GroupConnections
    private let clock: NodeClock

    init(runner: GroupRunner, replica: Replica, files: GroupStorage, connections: GroupConnections, clock: NodeClock) {
        (self.runner, self.replica, self.files) = (runner, replica, files)
        (self.connections, self.clock) = (connections, clock)
        pace = WriteSchedule(now: clock.now)
    }

    /// The last step of the current history whose instances have all left the state.
    var completedStep: Int64 { archivedGeneration == files.generation ? archivedStep : 0 }
    /// When ended instances are next due for the history.
    var wakeTime: WallTime { hasEnded ? nextGiving : .max }

    /// Adds the instances that the history has archived since the last turn.
    mutating func beginTurn(adding inputs: inout [HostInput]) {
        if archivedGeneration != files.generation {
            archivedGeneration = files.generation
            (leavingSteps, archivedStep) = ([], 0)
        }
        let archived = runner.takeArchived(generation: files.generation)
        if !archived.keys.isEmpty {
            files.state.historyStep = max(files.state.historyStep, archived.step)
            inputs.append(.replica(.archived(archived.keys)))
            leavingStep = archived.step
        }
    }

    mutating func endTurn() {
        if let step = leavingStep.take() { leavingSteps.append((step, replica.archivedInAll)) }
        let givenBefore = given
        giveEnded()
        let (saved, groups) = (files.state.position.appliedIndex, connections.placement.visibleCount)
        pace.note(ended: given - givenBefore, saved: saved, groups: groups, now: clock.now)
        replica.saver.stretch(by: pace.saveStretch)
    }

    /// Wakes the history only when there may be work for it.
    mutating func wakeHistory() {
        let mark = HistoryMark(
            applied: replica.appliedIndex,
            saved: files.state.position.appliedIndex,
            archivedPending: replica.archivedPending,
            archivedStep: archivedStep,
            given: given
        )
        guard mark != historyMark else { return }
        historyMark = mark
        runner.history?.wake(stretch: pace.stretch)
    }

    private var hasEnded: Bool { !files.state.ended.isEmpty && replica.damage == nil }
    private var nextGiving: WallTime { lastGiven + Self.endedMilliseconds * pace.stretch }

    /// Queues recently ended instances for the history.
    private mutating func giveEnded() {
        let gone = replica.archivedInAll - replica.archivedPending
        while let first = leavingSteps.first, first.end <= gone { archivedStep = leavingSteps.removeFirst().step }
        guard hasEnded else { return }
        let now = clock.now
        guard files.state.ended.count >= Self.endedTogether || now >= nextGiving else { return }
        lastGiven = now
        do {
            let applied = replica.position.appliedIndex
            guard let ended = try files.state.takeEnded(limit: runner.ended.room, at: applied) else { return }
            runner.ended.post(ended, generation: files.generation)
            given += ended.keys.count
        } catch {
            // Some of their rows cannot be read. They leave with a save instead.
            connections.damages.note(error, group: runner.group)
        }
    }
}
