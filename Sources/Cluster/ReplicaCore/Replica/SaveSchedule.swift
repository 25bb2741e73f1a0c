import Basics
import StateMachine

/// When the changes that are only in memory are saved, and how the save in progress is doing.
struct SaveSchedule {
    /// When to save; nil if nothing has changed.
    private(set) var due: WallTime?
    /// Whether the last attempt found no space.
    private(set) var isStuck = false
    /// Whether continuations wait for the save in progress.
    private(set) var holdsContinuations = false
    /// The time of the oldest unsaved change.
    private var since = WallTime.min
    /// When the last save began.
    private var lastSave = WallTime.min
    /// How many archived instances leave with the save in progress; nil if there is none.
    private var leaving: Int?
    /// Since when the group has been blocked by that save, because the second layer of changes is full too.
    private var behindSince: WallTime?
    /// The factor for the interval between saves.
    private var stretch: Int64 = 1
    private let limits: ReplicaLimits

    init(_ limits: ReplicaLimits) { self.limits = limits }

    var isInProgress: Bool { leaving != nil }
    /// Whether a save is scheduled or in progress.
    var isPending: Bool { due != nil || isInProgress }
    /// Readers share a save, because instances that end before it need not be saved at all.
    var earliestForReaders: WallTime { lastSave + limits.readMilliseconds }

    /// Schedules a save, unless one is scheduled.
    mutating func noteChange(now: WallTime) {
        guard due == nil else { return }
        since = now
        due = now + limits.saveMilliseconds * stretch
    }

    /// A scheduled save is never postponed.
    mutating func setStretch(_ factor: Int64) {
        if factor < stretch, due != nil { hurry(to: since + limits.saveMilliseconds * factor) }
        stretch = factor
    }

    /// Brings the next save forward, so that stale reads lag by about a second at most.
    mutating func hurryForReaders() {
        if due != nil { hurry(to: since + limits.shownMilliseconds) }
    }

    /// Brings a scheduled save forward.
    mutating func hurry(to time: WallTime) { due = due.map { min($0, time) } }

    mutating func holdContinuations() {
        precondition(isInProgress, "continuations would wait for a save that never ends")
        holdsContinuations = true
    }

    mutating func begin(now: WallTime, leaving count: Int) {
        precondition(!isInProgress, "two saves are in progress")
        (due, lastSave, leaving) = (nil, now, count)
    }

    /// Ends the save in progress, whatever its outcome; nil if there is none.
    mutating func end() -> (leaving: Int, heldContinuations: Bool)? {
        guard let count = leaving.take() else { return nil }
        behindSince = nil
        return (count, exchange(&holdsContinuations, with: false))
    }

    mutating func noteSuccess() { isStuck = false }

    mutating func noteNoSpace(retryAt time: WallTime) { (isStuck, due) = (true, time) }

    mutating func note(isBehind: Bool, now: WallTime) { behindSince = isBehind ? behindSince ?? now : nil }

    /// Whether the save has blocked the group for so long that commands are refused.
    func isHoldingUp(now: WallTime) -> Bool { behindSince.map { now >= $0 + limits.holdUpMilliseconds } ?? false }
}

/// Instances that are in the history, and wait to be removed from the state with a save.
struct ArchivedInstances {
    private var keys: [Key] = []
    /// How many were ever added.
    private(set) var total = 0

    var count: Int { keys.count }

    func oldest(_ limit: Int) -> [Key] { Array(keys.prefix(limit)) }

    mutating func add(_ new: [Key]) {
        keys += new
        total += new.count
    }

    mutating func removeOldest(_ count: Int) { keys.removeFirst(count) }
    mutating func removeAll() { keys = [] }
}
