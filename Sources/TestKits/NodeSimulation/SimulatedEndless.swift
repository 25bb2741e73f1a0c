import ProcessEngine

/// Instances that never end by themselves: one that is always in full swing, and one that ends whoever goes on with it.
/// Somebody cancels them at last, whether they rest, are quarantined, or go on.
final class SimulatedEndless {
    /// The clients' names for them.
    static let runaway = "x"
    static let trap = "y"

    private unowned let world: NodeWorld
    private var attempts = 0

    init(_ world: NodeWorld) { self.world = world }

    /// Each leader gives a run-away a budget, and no more: a batch may go beyond it, and so may what was not committed.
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
            // It may still be on its way.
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
