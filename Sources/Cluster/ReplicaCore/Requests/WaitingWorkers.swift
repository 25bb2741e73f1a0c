package import Basics
import Records
package import StateMachine

/// The workers on one node that wait for work from any of several groups. They wait here rather than in the groups:
/// workers with the same subject share a queue, each queue keeps at most one watch in each group, and a worker is sent
/// only to a group that has given a hint (`docs/internals/runners.md`). Takes inputs and the time, and returns actions.
package struct WaitingWorkers: Sendable {
    /// Identifies a long poll. Later ones have higher numbers.
    package typealias Worker = UInt64

    /// Identifies the watch of one queue in one group.
    package struct Watch: Hashable, Sendable {
        let line: UInt64
        package let group: GroupID
    }

    /// The outcome of a watch.
    package enum Hint: Hashable, Sendable {
        /// A worker should ask: there is work, or a rejection to report.
        case ask
        /// The watch has timed out.
        case nothing
        case failed
    }

    /// The outcome of a worker's request. After `nothing` and `failed` it keeps waiting; otherwise it is done.
    package enum Finding: Hashable, Sendable {
        /// As much as it asked for.
        case full
        case partial
        case nothing
        case failed
        /// It ended for a reason unrelated to the group's backlog.
        case gaveUp
    }

    package enum Input: Sendable {
        case arrived(Worker, watch: Command, until: WallTime)
        /// Ignored unless the worker is waiting. One that is asking a group ends with `looked`.
        case left(Worker)
        case looked(Worker, Finding, isLedHere: Bool)
        case watched(Watch, Hint, isLedHere: Bool)
        /// Due every few milliseconds while `hasWorkers`.
        case tick
    }

    package enum Action: Hashable, Sendable {
        /// The worker asks this group without waiting; `looked` follows.
        case search(Worker, in: GroupID)
        /// The worker gets an empty response.
        case dismiss(Worker)
        /// No queue can be created for the worker.
        case turnAway(Worker)
        /// The command is sent to the group, to wait there for `watchMilliseconds`; `watched` follows.
        case watch(Watch, Command)
        case cancel(Watch)
    }

    /// Can be long, because a watch is sent again when its leader or connection is lost.
    package static let watchMilliseconds: Int64 = 120_000

    // Clients choose the topics, so all that is kept for them is bounded.
    private static let lineLimit = 2_000
    private static let watchLimit = 100_000
    private static let topicByteLimit = 16 << 10

    private var lines: [UInt64: WorkerQueue] = [:]
    private var lineIDs: [WatchSubject: UInt64] = [:]
    private var workers: [Worker: (line: UInt64, until: WallTime)] = [:]
    private var lastLine: UInt64 = 0

    package init() {}

    package var hasWorkers: Bool { !workers.isEmpty }

    /// The other groups from which a worker that is asking one should fill its batch.
    package func sources(beside worker: Worker, now: WallTime) -> [GroupID] {
        workers[worker].flatMap { lines[$0.line]?.sources(beside: worker, now: now) } ?? []
    }

    /// Takes an input and returns what is to be done, in order.
    ///
    /// - Parameter groups: how many groups of instances there are; at least one, and never fewer than before.
    package mutating func take(_ input: Input, groups: Int, now: WallTime) -> [Action] {
        var actions: [Action] = []
        var changed: UInt64?
        switch input {
        case .arrived(let worker, let watch, let until):
            guard let line = findLine(for: watch, groups: groups, &actions) else { return [.turnAway(worker)] }
            workers[worker] = (line, until)
            lines[line]?.enter(worker)
            lines[line]?.proceed(groups: groups, now: now, newcomer: worker, &actions)
        case .left(let worker): dismiss(worker, &actions)
        case .looked(let worker, let finding, let isLedHere):
            guard let (line, until) = workers[worker] else { break }
            lines[line]?.looked(worker, finding, isLedHere: isLedHere, now: now)
            if finding == .nothing || finding == .failed {
                lines[line]?.enter(worker)
                if until <= now { dismiss(worker, &actions) }
            } else {
                workers[worker] = nil
            }
            changed = line
        case .watched(let watch, let hint, let isLedHere):
            lines[watch.line]?.watched(watch.group, hint, isLedHere: isLedHere, now: now)
            changed = watch.line
        case .tick:
            for line in lines.filter({ $0.value.isDue(groups: groups, now: now) }).keys.sorted() {
                lines[line]?.proceed(groups: groups, now: now, &actions)
            }
            for worker in workers.filter({ $0.value.until <= now }).keys.sorted() { dismiss(worker, &actions) }
        }
        if let changed { lines[changed]?.proceed(groups: groups, now: now, &actions) }
        return actions
    }

    private mutating func dismiss(_ worker: Worker, _ actions: inout [Action]) {
        guard let line = workers[worker]?.line, lines[line]?.leave(worker) == true else { return }
        workers[worker] = nil
        actions.append(.dismiss(worker))
    }

    /// Finds or creates a queue. An empty queue is kept until its place is needed, since its workers usually return.
    ///
    /// - Returns: nil at the limit, without changing anything.
    private mutating func findLine(for watch: Command, groups: Int, _ actions: inout [Action]) -> UInt64? {
        let subject = WatchSubject(watch)
        let bytes = subject.topics.reduce(0) { $0 + 32 + $1.name.text.utf8.count + $1.tenantID.text.utf8.count }
        guard bytes <= Self.topicByteLimit else { return nil }
        if let known = lineIDs[subject] { return known }
        if lines.count >= min(Self.lineLimit, Self.watchLimit / groups) {
            let unused = lines.values.filter(\.isUnused).min { $0.lastWorker < $1.lastWorker }
            guard let unused else { return nil }
            actions += unused.watches.map { Action.cancel($0) }
            lines[unused.id] = nil
            lineIDs[WatchSubject(unused.watch)] = nil
        }
        lastLine += 1
        lines[lastLine] = WorkerQueue(id: lastLine, watch: watch)
        lineIDs[subject] = lastLine
        return lastLine
    }
}
