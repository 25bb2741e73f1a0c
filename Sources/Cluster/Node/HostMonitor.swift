/// The thread that checks the host: that the data folder is still in place, that disk space is left, and that group
/// time advances.
final class HostMonitor: Sendable {
    private static let pauseSeconds = 0.25
    /// Space and time are checked once in this many checks of the folder.
    private static let slowRounds = 4

    private let place: FolderInodes
    private let space: DiskSpaceMonitor
    private let time: TimeCheck
    private let onLoss: @Sendable (String) -> Void
    private let signal = StopSignal()

    /// - Parameter onLoss: called when the folder is gone or replaced. It must end the process, because all further
    ///   writes would be lost.
    init(place: FolderInodes, space: DiskSpaceMonitor, time: TimeCheck, onLoss: @escaping @Sendable (String) -> Void) {
        self.place = place
        self.space = space
        self.time = time
        self.onLoss = onLoss
    }

    func start() {
        startThread("host-watch") { [self] in run() }
    }

    func stop() { signal.stop() }

    private func run() {
        var round = 0
        repeat {
            if let loss = place.loss() {
                // The folder of a stopping node may be deleted on purpose.
                if !signal.isStopping { onLoss(loss) }
                return
            }
            if round.isMultiple(of: Self.slowRounds) {
                space.inspect()
                time.inspect()
            }
            round += 1
        } while signal.rest(seconds: Self.pauseSeconds)
    }
}
