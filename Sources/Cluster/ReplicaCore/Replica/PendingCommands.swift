import Basics
import StateMachine

/// The commands that wait at a leader: for execution in the queue, or parked as long polls until there is work.
final class PendingCommands {
    var queue = CommandQueue()
    private var parked = ParkedRequests()
    /// Which requests gateways have ended, while this replica leads.
    private var gateways = GatewayProgress()
    private let own: NodeID
    private let limits: ReplicaLimits
    private let outbox: ReplicaOutbox

    init(own: NodeID, limits: ReplicaLimits, outbox: ReplicaOutbox) {
        (self.own, self.limits, self.outbox) = (own, limits, outbox)
    }

    var parkedCount: Int { parked.count }
    var nextDeadline: WallTime? { parked.nextDeadline }

    /// Queues a client's command, unless it is too large or the queue is full.
    func admit(_ request: SubmittedRequest, isSaveBehind: @autoclosure () -> Bool) {
        if let refusal = request.request.command.content.sizeRefusal {
            return outbox.answer(request.request.id, .answered(.rejected(refusal)))
        }
        guard queue.clientCount < limits.queuedCommands else {
            let cause = isSaveBehind() ? " until the disk has taken the changes that fill the memory" : ""
            let reason = "\(queue.clientCount) commands are waiting already\(cause); try again a little later"
            return outbox.answer(request.request.id, .refused(reason: reason))
        }
        queue.append(request)
        if let command = gateways.note(request.request.id, lowestOpen: request.lowestOpen) { schedule(command) }
    }

    /// Queues an internal command from outside. Dropping one is safe: its sender repeats it, or can do without.
    func admit(_ command: InternalCommand, isLeader: Bool) {
        // What was sent to a leader for its own decision must not wait here for a later term.
        if !isLeader, command.mayBeSent, command.source == .leader { return }
        let isTaken = isLeader && (!queue.isHeld || CommandQueue.Item.scheduled(command).passesHold)
        if isTaken || queue.urgentCount < limits.duePerBatch { schedule(command) }
    }

    func schedule(_ command: InternalCommand) { queue.appendUrgent(.scheduled(command)) }

    /// Queues the internal commands of a discarded batch again. Those derived from the state are found again.
    func reschedule(_ batch: BatchInProgress) {
        for case .scheduled(let command) in batch.items where command.source != .state { schedule(command) }
    }

    /// Queues the deletion of the receipts that gateways no longer need.
    func closeEndedRequests() { for command in gateways.closeAll() { schedule(command) } }

    func abandon(_ id: RequestID) {
        parked.remove(id)
        // It may have been woken for work that another request also waits for.
        if let request = queue.remove(id) {
            for topic in request.request.command.content.topics { wake(topic) }
        }
    }

    func park(_ entry: ParkedRequests.Entry) {
        if parked.count < limits.parkedRequests {
            parked.park(entry)
        } else {
            outbox.answer(entry.id, .answered(entry.answer))
        }
    }

    /// Wakes the oldest request that waits for a topic, and all its watches. Watches take no job, so none may use up
    /// another request's wake-up.
    func wake(_ topic: Topic) {
        _ = wakePoll(topic)
        wakeWatches(topic)
    }

    /// - Returns: whether a request waited.
    func wakePoll(_ topic: Topic) -> Bool {
        guard let woken = parked.wake(topic) else { return false }
        queue.appendUrgent(.client(woken))
        return true
    }

    func wakeWatches(_ topic: Topic) {
        for watch in parked.wakeWatches(topic, first: own) { queue.appendUrgent(.client(watch)) }
    }

    func expireParked(now: WallTime) {
        guard parked.count > 0 else { return }
        for entry in parked.expire(now: now) {
            if entry.isPostponed {
                queue.appendUrgent(.client(entry.request))
            } else {
                outbox.answer(entry.id, .answered(entry.answer))
            }
        }
    }

    func refuseAll(reason: String) {
        for request in queue.removeAllClients() { outbox.answer(request.request.id, .refused(reason: reason)) }
    }

    func noteNewRole(isHeld: Bool) {
        gateways.forget()
        queue.isHeld = isHeld
    }

    /// Sends all clients to the next leader.
    func redirectAll(group: GroupID) {
        let outcome = RequestOutcome.misdirected(reason: "this node no longer leads group \(group)")
        for request in queue.removeAllClients() { outbox.answer(request.request.id, outcome) }
        for entry in parked.removeAll() { outbox.answer(entry.id, outcome) }
    }
}
