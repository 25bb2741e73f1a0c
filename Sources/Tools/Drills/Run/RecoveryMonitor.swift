import ProcessKit
import Synchronization

/// Forwards events to another narrator, and adds one when the first command after a fault is acknowledged. The report's
/// figures do not come from here; they are computed at the end.
final class RecoveryMonitor: DrillNarrator {
    private let narrator: any DrillNarrator
    private let ledger: Ledger
    private let isOver: Latch
    private let threads = ThreadGroup()

    init(_ narrator: any DrillNarrator, ledger: Ledger, isOver: Latch) {
        self.narrator = narrator
        self.ledger = ledger
        self.isOver = isOver
    }

    var countsInstances: Bool { self.narrator.countsInstances }
    func begin(_ stopwatch: Stopwatch) { self.narrator.begin(stopwatch) }

    func report(_ event: DrillEvent) {
        self.narrator.report(event)
        guard case .struck(let kind, _, let time) = event else { return }
        self.threads.start("recovery") { [narrator, ledger, isOver] in
            while !isOver.value {
                if let answered = ledger.firstAnswer(toRequestsSince: time) {
                    return narrator.report(.recovered(kind, seconds: answered - time))
                }
                MonotonicClock.sleep(seconds: 0.005)
            }
        }
    }
}
