/// The thread that looks after what a node stands on: whether its folder is still where it was, how much space is left,
/// whether time goes on.
final class HostMonitor: Sendable {
    private static let pauseSeconds = 0.25
    /// Space and time are looked at with every several look at the folder.
    private static let slowRounds = 4

    private let place: FolderInodes
    private let space: DiskSpaceMonitor
    private let time: TimeCheck
    private let onLoss: @Sendable (String) -> Void
    private let signal = StopSignal()

    /// - Parameter onLoss: called when the folder is not where it was; it must end the process, for nothing that is
    ///   written from then on will be found again.
    init(
        place: FolderInodes,
        space: DiskSpaceMonitor,
        time: TimeCheck,
        onLoss: @escaping @Sendable (String) -> Void
    ) {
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
                // A node that is stopping may be followed by whoever removes its folder.
                if !signal.isStopping { onLoss(loss) }
                return
            }
            if round.isMultiple(of: Self.slowRounds) {
                space.look()
                time.look()
            }
            round += 1
        } while signal.rest(seconds: Self.pauseSeconds)
    }
}
