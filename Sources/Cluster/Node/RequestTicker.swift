import Basics
import ReplicaCore

/// Enforces the request deadlines of all groups on a thread that never touches a disk, so that callers get a timely
/// response even while a group's thread is stalled.
final class RequestTicker: Sendable {
    private static let interval = 0.05
    /// An idle group gets only every this many ticks, and one when the connections change.
    private static let idleTicks = 20

    private let runners: @Sendable () -> [GroupRunner]
    private let reports: ReportExchange?
    private let link: ClusterLink?
    private let signal = StopSignal()

    /// - Parameter runners: evaluated again at every tick.
    init(
        runners: @autoclosure @escaping @Sendable () -> [GroupRunner],
        reports: ReportExchange? = nil,
        link: ClusterLink? = nil
    ) {
        self.link = link
        self.runners = runners
        self.reports = reports
    }

    func start() { startThread("requests") { [self] in run() } }

    func stop() { signal.stop() }

    private func run() {
        var ticks = 0
        var known: (Set<NodeID>?, String?, Int) = (nil, nil, 0)
        repeat {
            let all = runners()
            let seen: (Set<NodeID>?, String?, Int) = (link?.reach.connected, link?.conflict.reason, all.count)
            let isNews = seen.0 != known.0 || seen.1 != known.1 || seen.2 != known.2
            let isForAll = isNews || ticks.isMultiple(of: RequestTicker.idleTicks)
            known = seen
            ticks += 1
            for runner in all where isForAll || runner.requests.needsTick { runner.tickRequests() }
            reports?.tick()
        } while signal.rest(seconds: RequestTicker.interval)
    }
}
