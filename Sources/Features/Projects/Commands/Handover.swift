/// What becomes of the signals and messages that start a process which has left the project.
struct Handover {
    private let process: ItemID
    /// The events that start no new process.
    let orphaned: Set<ItemID>
    /// Whether a new process takes over any event. The old one must then be retired, or that event would start both.
    let hasSuccessor: Bool

    /// - Parameter taken: the events that start the project's new processes.
    init(of process: ItemID, events: Set<ItemID>, taken: Set<ItemID>) {
        self.process = process
        orphaned = events.subtracting(taken)
        hasSuccessor = !events.isDisjoint(with: taken)
    }

    /// - Parameter awaited: an event in `orphaned` that a running instance may send.
    func warning(of awaited: ItemID) -> String {
        "the \(process) is being retired, but a running instance may send the \(awaited), which does not start its "
            + "successor. Add that start event to the successor, or wait until the instance has ended"
    }
}
