import Identifiers
import StateMachine

/// What a watch looks out for: two that have the same find the same.
struct WatchSubject: Hashable, Sendable {
    let topics: [Topic]
    let requester: Requester

    init(_ watch: Command) {
        topics = watch.content.topics
        requester = watch.requester
    }
}

/// Which node a leader tells that there is work, when several watch for it. Were all told at once, all would send a
/// worker for the same job. So the node that was told last has a head start, and the leader's own node, whose requests
/// need not be forwarded, never waits (`docs/internals/groups.md`).
struct HintOrder {
    /// In milliseconds. So long a job may wait for a node that does not come, while another has a worker for it.
    static let headStart: Int64 = 50

    private var told: [WatchSubject: (node: NodeID, until: WallTime)] = [:]
    private var nextSweep = WallTime.min

    /// A command has found something.
    ///
    /// - Returns: when it is to look again instead of being answered; nil for now, and for all that is no watch.
    mutating func postponement(of command: Command, leader: NodeID, now: WallTime) -> WallTime? {
        guard let node = command.content.watcher else { return nil }
        let subject = WatchSubject(command)
        if node != leader, let last = told[subject], last.node != node, last.until > now { return last.until }
        if now >= nextSweep {
            told = told.filter { $0.value.until > now }
            nextSweep = now + 1_000
        }
        told[subject] = (node, now + Self.headStart)
        return nil
    }
}
