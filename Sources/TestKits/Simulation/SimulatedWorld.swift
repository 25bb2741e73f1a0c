/// A deterministic, single-threaded discrete-event simulation.
package protocol SimulatedWorld {
    associatedtype Event

    var queue: EventQueue<Event> { get set }
    /// Milliseconds since the beginning.
    var now: Int { get set }
    var report: ScenarioReport { get set }
    /// Whether a property has been violated, which ends the run.
    var hasViolation: Bool { get }
    /// How many events a run may have.
    static var eventLimit: Int { get }

    mutating func handle(_ event: Event)
}

extension SimulatedWorld {
    package static var eventLimit: Int { .max }

    /// Runs events until the time is up, a property is violated, or the goal is reached.
    ///
    /// - Returns: whether the goal was reached.
    @discardableResult
    package mutating func runEvents(until end: Int, _ isDone: (Self) -> Bool) -> Bool {
        while !self.hasViolation {
            if self.report.events.isMultiple(of: 64), isDone(self) { return true }
            guard let (time, event) = self.queue.next() else { return false }
            guard time <= end, self.report.events < Self.eventLimit else {
                self.queue.plan(event, at: time)
                return false
            }
            self.now = time
            self.report.events += 1
            self.handle(event)
        }
        return false
    }
}
