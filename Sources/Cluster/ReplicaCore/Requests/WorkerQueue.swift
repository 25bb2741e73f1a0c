import Basics
import StateMachine

/// A node's workers with the same subject, and what the node knows of each group for them. While any of them waits,
/// every group is watched, being asked, or in back-off. A watch reports that there *is* work, not that some has
/// arrived, so correctness never depends on this knowledge.
struct WorkerQueue: Sendable {
    typealias Worker = WaitingWorkers.Worker

    private struct Source {
        /// Nil while no watch is in the group.
        var watchedSince: WallTime?
        /// The worker on whose arrival the watch was sent.
        var watchedFor: Worker?
        /// How many more workers may be sent there.
        var credit = 0
        /// How many workers are asking it now.
        var looks = 0
        /// Whether the last one got all that it asked for.
        var wasFull = false
    }

    /// A group's back-off after a failure, in milliseconds.
    private static let rest: Int64 = 250
    /// A watch that returns empty sooner than this was not allowed to wait. Resending it at once would spin.
    private static let shortestWatch: Int64 = 1_000
    /// The most workers that ask in vain when a backlog ends, besides those in flight.
    private static let creditLimit = 32
    /// One worker in this many goes to another node, if both local and remote groups have work.
    private static let farShare = 4

    let id: UInt64
    let watch: Command
    /// The newest worker that has entered.
    private(set) var lastWorker: Worker = 0
    /// The oldest first.
    private var waiting: [Worker] = []
    private var looking: [Worker: GroupID] = [:]
    /// Indexed by the group number minus one.
    private var sources: [Source] = []
    /// Groups that get a watch as soon as somebody waits.
    private var unwatched: [GroupID] = []
    /// The groups in back-off, ordered by its end.
    private var resting: [(group: GroupID, until: WallTime)] = []
    /// Groups with credit, in turn: those that this node leads, and the others.
    private var near: [GroupID] = []
    private var far: [GroupID] = []
    /// How many consecutive times a remote group was skipped.
    private var passedOver = 0

    init(id: UInt64, watch: Command) {
        self.id = id
        self.watch = watch
    }

    var isUnused: Bool { waiting.isEmpty && looking.isEmpty }

    /// The active watches.
    var watches: [WaitingWorkers.Watch] {
        GroupCounts.groups(sources.count).filter { self[$0].watchedSince != nil }
            .map { WaitingWorkers.Watch(line: id, group: $0) }
    }

    private subscript(group: GroupID) -> Source {
        get { sources[Int(group.rawValue) - 1] }
        set { sources[Int(group.rawValue) - 1] = newValue }
    }

    /// The other groups that may have work for a worker that is asking one: those with credit, and those whose hint may
    /// be in flight because nobody was watching them when it arrived.
    func sources(beside worker: Worker, now: WallTime) -> [GroupID] {
        let unknown = GroupCounts.groups(sources.count).filter { group in
            self[group].watchedFor == worker && now - (self[group].watchedSince ?? now) < Self.shortestWatch
        }
        return (near + far + unknown).filter { $0 != looking[worker] }
    }

    // MARK: Inputs

    /// Adds a worker. One that has asked in vain gets its old position back.
    mutating func enter(_ worker: Worker) {
        let place = worker > lastWorker ? nil : waiting.firstIndex { $0 > worker }
        waiting.insert(worker, at: place ?? waiting.count)
        lastWorker = max(lastWorker, worker)
    }

    /// - Returns: whether it was waiting.
    mutating func leave(_ worker: Worker) -> Bool {
        guard let place = waiting.firstIndex(of: worker) else { return false }
        waiting.remove(at: place)
        return true
    }

    mutating func watched(_ group: GroupID, _ hint: WaitingWorkers.Hint, isLedHere: Bool, now: WallTime) {
        guard let since = self[group].watchedSince else { return }
        self[group] = Source()
        switch hint {
        case .ask: grant(1, to: group, isLedHere: isLedHere)
        case .nothing where now - since >= Self.shortestWatch: unwatched.append(group)
        case .nothing, .failed: resting.append((group, now + Self.rest))
        }
    }

    mutating func looked(_ worker: Worker, _ finding: WaitingWorkers.Finding, isLedHere: Bool, now: WallTime) {
        guard let group = looking.removeValue(forKey: worker) else { return }
        self[group].looks -= 1
        switch finding {
        case .full:
            // Double the workers with each round while the backlog lasts. One full response is not yet a backlog.
            grant(self[group].wasFull ? 2 : 1, to: group, isLedHere: isLedHere)
            self[group].wasFull = true
        case .gaveUp: grant(1, to: group, isLedHere: isLedHere)
        case .partial, .nothing, .failed:
            if self[group].credit > 0 {
                near.removeAll { $0 == group }
                far.removeAll { $0 == group }
            }
            self[group] = Source(looks: self[group].looks)
            guard self[group].looks == 0 else { return }
            if finding == .failed { resting.append((group, now + Self.rest)) } else { unwatched.append(group) }
        }
    }

    private mutating func grant(_ credit: Int, to group: GroupID, isLedHere: Bool) {
        if self[group].credit == 0 {
            if isLedHere { near.append(group) } else { far.append(group) }
        }
        self[group].credit = min(self[group].credit + credit, Self.creditLimit)
    }

    // MARK: Actions

    /// Whether `proceed` has work without any new input.
    func isDue(groups: Int, now: WallTime) -> Bool {
        !waiting.isEmpty && (sources.count < groups || (resting.first?.until ?? .max) <= now)
    }

    /// Watches go out even if every worker can be sent somewhere: a backlog in one group must not hide the others.
    mutating func proceed(groups: Int, now: WallTime, newcomer: Worker? = nil, _ actions: inout [WaitingWorkers.Action])
    {
        guard !waiting.isEmpty else { return }
        while sources.count < groups {
            sources.append(Source())
            unwatched.append(GroupID(UInt32(sources.count)))
        }
        while let first = resting.first, first.until <= now { unwatched.append(resting.removeFirst().group) }
        for group in unwatched {
            self[group].watchedSince = now
            self[group].watchedFor = newcomer
            actions.append(.watch(WaitingWorkers.Watch(line: id, group: group), watch))
        }
        unwatched.removeAll(keepingCapacity: true)
        while !waiting.isEmpty, let group = nextGroup() {
            let worker = waiting.removeFirst()
            looking[worker] = group
            actions.append(.search(worker, in: group))
        }
    }

    /// Uses one credit of the group whose turn it is.
    private mutating func nextGroup() -> GroupID? {
        guard !near.isEmpty || !far.isEmpty else { return nil }
        let isNear = !near.isEmpty && (far.isEmpty || passedOver < Self.farShare - 1)
        passedOver = isNear && !far.isEmpty ? passedOver + 1 : 0
        let group = isNear ? near.removeFirst() : far.removeFirst()
        self[group].credit -= 1
        self[group].looks += 1
        if self[group].credit > 0 {
            if isNear { near.append(group) } else { far.append(group) }
        }
        return group
    }
}
