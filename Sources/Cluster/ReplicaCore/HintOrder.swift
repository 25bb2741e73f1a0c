import Basics
import StateMachine

/// What a watch waits for. Watches with equal subjects find the same work.
struct WatchSubject: Hashable, Sendable {
    let topics: [Topic]
    let requester: Requester

    init(_ watch: Command) {
        topics = watch.content.topics
        requester = watch.requester
    }
}

/// Staggers a leader's hints when several nodes watch for the same work. If all were notified at once, all would send a
/// worker for the same job. So the last notified node has a head start, and the leader's own node, whose requests are
/// not forwarded, never waits (`docs/internals/runners.md`).
struct HintOrder {
    /// In milliseconds. The longest that a job waits for one node while another has a worker for it.
    static let headStart: Int64 = 50

    private var told: [WatchSubject: (node: NodeID, until: WallTime)] = [:]
    private var nextSweep = WallTime.min

    /// Called when a command has found work.
    ///
    /// - Returns: when to retry it instead of responding; nil to respond now, and for commands other than watches.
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
