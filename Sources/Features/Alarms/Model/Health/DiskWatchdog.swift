import Basics

/// Notices writes to the log's disk that do not return. Times are milliseconds in which the node was awake.
struct DiskWatchdog: Sendable {
    /// Longer than any election time-out, and than what a busy but healthy disk takes.
    private static let stallLimit: Int64 = 2_000
    /// One write that gets through does not make a disk healthy.
    private static let probation: Int64 = 3_000
    private static let exitLimit: Int64 = 60_000

    /// By group; nil is the probe.
    private var writes: [GroupID?: (number: UInt64, since: Int64)] = [:]
    private var lastStall: Int64?
    /// How long the oldest open write has taken so far.
    private(set) var wait: Int64 = 0

    var isStalled: Bool { lastStall != nil }
    var isHopeless: Bool { wait >= Self.exitLimit }

    mutating func observe(_ facts: NodeFacts, now: Int64) {
        var open = Dictionary(uniqueKeysWithValues: facts.openWrites.map { (Optional($0.key), $0.value) })
        open[nil] = facts.openProbe
        writes = writes.filter { open[$0.key] == $0.value.number }
        for (group, number) in open where writes[group] == nil { writes[group] = (number, now) }
        wait = now - (writes.values.map(\.since).min() ?? now)
        if wait >= Self.stallLimit { lastStall = now }
        if let lastStall, now - lastStall > Self.probation { self.lastStall = nil }
    }
}
