import Identifiers
import Logs
import Synchronization

/// Detects that a group's time is ahead of the clock, as happens after a server ran with a fast clock. Group time never
/// goes back, so timers, time-outs and long polls stall until the clock catches up.
final class TimeCheck: Sendable {
    /// Smaller differences are ignored. The clocks of a cluster may differ by half a second.
    static let limitMilliseconds: Int64 = 2_000

    private struct State {
        var finding = TimeFinding.agrees
        var group: GroupID = 0
    }

    private let clock: NodeClock
    /// How far the operator lets this node's time be ahead.
    private let allowed: Int64
    private let runners: [GroupRunner]
    private let logger: Logger
    private let state = Mutex(State())

    init(clock: NodeClock, allowed: Int64, runners: [GroupRunner], logger: Logger) {
        self.clock = clock
        self.allowed = allowed
        self.runners = runners
        self.logger = logger
    }

    /// Compares the clocks, and logs what has changed.
    func inspect() {
        var worst = State()
        for runner in runners where runner.isHosted {
            let time = runner.view.withLock { $0.groupTime }
            let finding = TimeFinding(groupTime: time, nodeTime: clock.now, wallTime: NodeClock.wall, allowed: allowed)
            if finding.weight > worst.finding.weight { worst = State(finding: finding, group: runner.group) }
        }
        let before = state.withLock { state in
            defer { state = worst }
            return state.finding
        }
        guard before.weight != worst.finding.weight else { return }
        switch worst.finding {
        case .agrees: logger.notice("the time of the groups agrees with the clock again")
        case .standsStill: logger.critical("\(text(worst.finding) ?? "")", metadata: ["group": "\(worst.group)"])
        case .willStandStill: logger.error("\(text(worst.finding) ?? "")", metadata: ["group": "\(worst.group)"])
        }
    }

    /// Why timers do not run now, or nil. A stall that is only expected is just logged.
    var trouble: String? {
        let finding = state.withLock { $0.finding }
        guard case .standsStill = finding else { return nil }
        return text(finding)
    }

    private func text(_ finding: TimeFinding) -> String? {
        switch finding {
        case .agrees: nil
        case .standsStill(let ahead):
            "time stands still for \(TimeCheck.words(ahead)): this server has run with a clock that was ahead, and "
                + "timers, "
                + "time-outs and long polls wait until the clock gets there. Correct the clock if it is wrong now; "
                + "else "
                + "wait, restore a backup, or let time go on from there: restart with --clock-ahead "
                + "\(TimeCheck.option(ahead + allowed))"
        case .willStandStill(let ahead):
            "the wall clock is \(TimeCheck.words(ahead)) behind the time this server goes by: it was set back while "
                + "the "
                + "server ran. Correct it if it is wrong now; else timers stand still for that long after the next "
                + "start, "
                + "unless that is made with --clock-ahead \(TimeCheck.option(ahead + allowed))"
        }
    }

    /// Whole seconds, rounded up.
    private static func option(_ milliseconds: Int64) -> String { "\((milliseconds + 999) / 1_000)s" }

    private static func words(_ milliseconds: Int64) -> String {
        let seconds = (milliseconds + 999) / 1_000
        if seconds < 120 { return "\(seconds) s" }
        if seconds < 7_200 { return "\(seconds / 60) min" }
        return seconds < 172_800 ? "\(seconds / 3_600) h" : "\(seconds / 86_400) days"
    }
}

/// How a group's time relates to the clocks.
enum TimeFinding: Equatable {
    case agrees
    /// Group time is ahead of the node's clock by this many milliseconds.
    case standsStill(Int64)
    /// The node's clock is ahead of the wall clock, which the next start will use.
    case willStandStill(Int64)

    /// - Parameters:
    ///   - groupTime: of the last entry; 0 if there is none.
    ///   - nodeTime: from the node's clock.
    ///   - wallTime: from the wall clock.
    ///   - allowed: the configured offset of the node's clock.
    init(groupTime: GroupTime, nodeTime: WallTime, wallTime: WallTime, allowed: Int64) {
        let limit = TimeCheck.limitMilliseconds
        let aheadOfNode = groupTime - GroupTime(by: nodeTime)
        let aheadOfWall = groupTime - GroupTime(by: wallTime) - allowed
        if aheadOfNode > limit {
            self = .standsStill(aheadOfNode)
        } else if aheadOfWall > limit {
            self = .willStandStill(aheadOfWall)
        } else {
            self = .agrees
        }
    }

    var weight: Int {
        switch self {
        case .agrees: 0
        case .willStandStill: 1
        case .standsStill: 2
        }
    }
}
