package import Basics

/// What a replica has to know of a batch's events once they are applied, so that it need not keep them.
package struct EventSummary: Hashable, Sendable {
    /// How many events there were.
    package private(set) var count = 0
    /// One for each event that is counted.
    package private(set) var counters: [EventCounter] = []
    /// In the order of the events.
    package private(set) var notices: [MachineNotice] = []
    private var earliestDue: GroupTime?
    private var isRestingWorkDue = false

    package init() {}

    /// Adds the next event.
    package mutating func note(_ event: some EventKind) {
        count += 1
        if let counter = event.counter {
            // Avoid growing the list repeatedly.
            if counters.isEmpty { counters.reserveCapacity(32) }
            counters.append(counter)
        }
        if let notice = event.notice { notices.append(notice) }
        switch event.due {
        case .at(let time): earliestDue = min(earliestDue ?? time, time)
        case .now: earliestDue = GroupTime.min
        case .nowWhereWorkRests: isRestingWorkDue = true
        case nil: break
        }
    }

    /// The earliest time at which something is due because of the events; nil if nothing is.
    package func due(isAnyWorkResting: Bool) -> GroupTime? {
        isRestingWorkDue && isAnyWorkResting ? GroupTime.min : earliestDue
    }
}
