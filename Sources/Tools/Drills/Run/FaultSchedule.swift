import ProcessKit
import Synchronization

/// Injects faults when they are due. Each plan has its own thread, so that faults may overlap.
final class FaultSchedule: Sendable {
    private let injector: FaultInjector
    private let records = Mutex<[FaultRecord]>([])
    private let threads = ThreadGroup()
    /// When the load began, in seconds since the drill began.
    private let loadBegan: Double
    private let acknowledged: @Sendable () -> Int

    init(
        _ plans: [FaultPlan],
        injector: FaultInjector,
        loadBegan: Double,
        acknowledged: @escaping @Sendable () -> Int
    ) {
        self.injector = injector
        self.loadBegan = loadBegan
        self.acknowledged = acknowledged
        for plan in plans {
            self.threads.start("fault \(plan.kind.rawValue)") { self.run(plan) }
        }
    }

    private func run(_ plan: FaultPlan) {
        while !self.isDue(plan.trigger) {
            if self.injector.isAborted.value { return }
            MonotonicClock.sleep(seconds: 0.01)
        }
        for number in 1...plan.times where !self.injector.isAborted.value {
            let record = self.injector.strike(plan)
            self.records.withLock { $0.append(record) }
            if plan.times > 1 { self.injector.note("\(plan.kind.rawValue) \(number) of \(plan.times) is over") }
            // After a fault that could not be undone, further ones would be meaningless.
            if record.failure != nil { return }
            if number < plan.times { self.injector.last(plan.every) }
        }
    }

    private func isDue(_ trigger: FaultTrigger) -> Bool {
        switch trigger {
        case .after(let seconds): self.injector.stopwatch.seconds >= self.loadBegan + seconds
        case .afterAcknowledged(let count): self.acknowledged() >= count
        }
    }

    /// Whether all faults have finished; blocks at most this long.
    func isOver(seconds: Double) -> Bool { self.threads.join(seconds: seconds) }

    var all: [FaultRecord] { self.records.withLock { $0 }.sorted { $0.began < $1.began } }
}
