package import Basics

/// Decides which of a thread's groups are stepped next: the woken ones in order, then those whose deadline has come.
/// Idle groups cost nothing.
package struct GroupSchedule: Sendable {
    private var ready: [GroupID] = []
    private var isReady: Set<GroupID> = []
    /// A binary min-heap of deadlines, and each group's position in it.
    private var heap: [(time: WallTime, group: GroupID)] = []
    private var places: [GroupID: Int] = [:]

    package init() {}

    /// Whether a group is to be stepped whatever the time is.
    package var hasReady: Bool { !ready.isEmpty }

    /// The earliest time at which a group is due.
    package var wakeTime: WallTime { hasReady ? .min : heap.first?.time ?? .max }

    /// Adds the group to the end of the next round, unless it is already in it.
    package mutating func wake(_ group: GroupID) {
        if isReady.insert(group).inserted { ready.append(group) }
    }

    /// Sets the group's deadline, replacing any earlier one.
    package mutating func rest(_ group: GroupID, until time: WallTime) {
        dropDeadline(of: group)
        places[group] = heap.count
        heap.append((time, group))
        settle(heap.count - 1)
    }

    package mutating func remove(_ group: GroupID) {
        dropDeadline(of: group)
        if isReady.remove(group) != nil { ready.removeAll { $0 == group } }
    }

    /// Removes and returns the groups of a round. Each must be woken or get a deadline again, so a busy group is
    /// stepped no more often than any other with work.
    package mutating func takeDue(now: WallTime) -> [GroupID] {
        while let first = heap.first, first.time <= now {
            dropDeadline(of: first.group)
            wake(first.group)
        }
        let due = ready
        ready = []
        for group in due {
            isReady.remove(group)
            dropDeadline(of: group)
        }
        return due
    }

    private mutating func dropDeadline(of group: GroupID) {
        guard let place = places.removeValue(forKey: group) else { return }
        let last = heap.removeLast()
        guard place < heap.count else { return }
        heap[place] = last
        places[last.group] = place
        settle(place)
    }

    /// Restores the heap order by sifting an element up or down.
    private mutating func settle(_ start: Int) {
        var place = start
        while place > 0, precedes(place, (place - 1) / 2) { place = move(place, to: (place - 1) / 2) }
        while 2 * place + 1 < heap.count {
            let left = 2 * place + 1
            let child = left + 1 < heap.count && precedes(left + 1, left) ? left + 1 : left
            guard precedes(child, place) else { return }
            place = move(place, to: child)
        }
    }

    private func precedes(_ one: Int, _ other: Int) -> Bool {
        (heap[one].time, heap[one].group) < (heap[other].time, heap[other].group)
    }

    private mutating func move(_ place: Int, to other: Int) -> Int {
        heap.swapAt(place, other)
        places[heap[place].group] = place
        places[heap[other].group] = other
        return other
    }
}

/// Which thread runs which group. Thread 0 is for group 0 alone; a group of instances gets the one with the fewest.
package struct ThreadAssignment: Sendable {
    /// How many groups each thread has.
    private var loads: [Int]
    private var threads: [GroupID: Int] = [:]

    /// - Parameter sharedThreads: how many there are beside thread 0; at least one.
    package init(sharedThreads: Int) {
        precondition(sharedThreads > 0, "groups of instances need a thread")
        loads = Array(repeating: 0, count: 1 + sharedThreads)
    }

    /// - Returns: the group's thread, which stays the same until it is released.
    package mutating func assign(_ group: GroupID) -> Int {
        if let thread = threads[group] { return thread }
        let shared = loads.dropFirst()
        let thread = group.rawValue == 0 ? 0 : shared.firstIndex(of: shared.min() ?? 0) ?? 1
        loads[thread] += 1
        threads[group] = thread
        return thread
    }

    package func thread(of group: GroupID) -> Int? { threads[group] }

    /// - Returns: the thread that the group had.
    package mutating func release(_ group: GroupID) -> Int? {
        guard let thread = threads.removeValue(forKey: group) else { return nil }
        loads[thread] -= 1
        return thread
    }
}
