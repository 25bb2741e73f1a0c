/// Ends waiting whose time is over, for all groups, on a thread that never touches a disk: however long a group's
/// thread is held up by one, callers are told in time.
final class RequestTicker: Sendable {
    private static let interval = 0.05

    private let runners: @Sendable () -> [GroupRunner]
    private let reports: ReportExchange?
    private let signal = StopSignal()

    /// - Parameter runners: asked anew with every tick.
    init(runners: @autoclosure @escaping @Sendable () -> [GroupRunner], reports: ReportExchange? = nil) {
        self.runners = runners
        self.reports = reports
    }

    func start() { startThread("requests") { [self] in run() } }

    func stop() { signal.stop() }

    private func run() {
        repeat {
            for runner in runners() { runner.tickRequests() }
            reports?.tick()
        } while signal.rest(seconds: RequestTicker.interval)
    }
}
