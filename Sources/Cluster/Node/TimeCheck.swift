import Basics
import Synchronization
import System

/// Detects that a group's time is ahead of the node's date, as happens after a server ran with a fast clock. Group time
/// never goes back, so timers, time-outs and long polls stall until the date catches up.
final class TimeCheck: Sendable {
    /// Smaller differences are ignored. The clocks of a cluster may differ by half a second.
    private static let limitMilliseconds: Int64 = 2_000

    private let clock: NodeClock
    /// How far the operator lets this node's time be ahead.
    private let allowed: Int64
    private let runners: [GroupRunner]
    private let logger: Logger
    /// In milliseconds.
    private let standstill = Mutex<Int64?>(nil)

    init(clock: NodeClock, allowed: Int64, runners: [GroupRunner], logger: Logger) {
        self.clock = clock
        self.allowed = allowed
        self.runners = runners
        self.logger = logger
    }

    /// For how many milliseconds a group's time stands still; nil if it runs.
    static func standstill(groupTime: GroupTime, date: WallTime) -> Int64? {
        let ahead = groupTime - GroupTime(by: date)
        return ahead > limitMilliseconds ? ahead : nil
    }

    /// Compares the clocks, and logs what has changed.
    func inspect() {
        let times = runners.filter(\.isHosted).map { (group: $0.group, time: $0.view.withLock { $0.groupTime }) }
        guard let latest = times.max(by: { $0.time < $1.time }) else { return }
        let found = Self.standstill(groupTime: latest.time, date: clock.date)
        let before = standstill.withLock { exchange(&$0, with: found) }
        guard (before == nil) != (found == nil) else { return }
        guard let trouble else { return logger.notice("the time of the groups agrees with the clock again") }
        logger.critical("\(trouble)", metadata: ["group": "\(latest.group)"])
    }

    /// Why timers do not run now, or nil.
    var trouble: String? {
        standstill.withLock { $0 }.map { ahead in
            "time stands still for \(Self.words(ahead)): this server has run with a clock that was ahead, and timers, "
                + "time-outs and long polls wait until the clock gets there. Correct the clock if it is wrong now; "
                + "else wait, restore a backup, or let time go on from there: restart with --clock-ahead "
                + "\((ahead + allowed + 999) / 1_000)s"
        }
    }

    static func words(_ milliseconds: Int64) -> String {
        let seconds = (milliseconds + 999) / 1_000
        if seconds < 120 { return "\(seconds) s" }
        if seconds < 7_200 { return "\(seconds / 60) min" }
        return seconds < 172_800 ? "\(seconds / 3_600) h" : "\(seconds / 86_400) days"
    }
}
