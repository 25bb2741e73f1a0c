import ProcessEngine

/// Instances that never end by themselves: a busy loop, and one that crashes the process that continues it. They are
/// cancelled at the end, whether they are throttled, quarantined or running.
final class SimulatedEndless {
    /// Their business IDs.
    static let runaway = "x"
    static let trap = "y"

    private unowned let world: NodeWorld
    private var attempts = 0

    init(_ world: NodeWorld) { self.world = world }

    /// Each leader gives a runaway instance one budget. One batch and uncommitted work may exceed it.
    func watch() {
        self.world.plan(after: 500) { [unowned self] in
            let checker = self.world.checker(ofInstance: Self.runaway)
            let events = checker?.events
            let steps = events?.instanceByBusinessID[Self.runaway].flatMap { events?.instances[$0]?.steps } ?? 0
            let leaders = (checker?.elections ?? 0) + 1
            let most = leaders * (Int(NodeSimulationOptions.instanceWorkInAll) + 1_500)
            if steps > most {
                self.world.violation("an instance is bounded: it has taken \(steps) steps under \(leaders) leaders")
            }
            if !self.world.isHealing { self.watch() }
        }
    }

    func cancel() {
        if self.world.options.hasRunaway { self.cancel(Self.runaway) }
        if self.world.options.hasTrap { self.cancel(Self.trap) }
    }

    private func cancel(_ name: String) {
        let events = self.world.checker(ofInstance: name)?.events
        guard let key = events?.instanceByBusinessID[name], events?.instances[key]?.state == .active else {
            // Its creation may still be in flight.
            guard self.world.clients.pending > 0 else { return }
            return self.world.plan(after: 500) { [unowned self] in self.cancel(name) }
        }
        self.attempts += 1
        self.world.clients.insist(.cancelInstance(key), key: "end-\(self.attempts)", patience: 1_000) {
            [unowned self] _ in
            self.world.plan(after: 500) { [unowned self] in self.cancel(name) }
        }
    }
}
