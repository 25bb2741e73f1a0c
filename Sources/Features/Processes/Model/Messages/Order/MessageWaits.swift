import Basics
import Records

/// Stops a tree of instances while it has an open lookup: its steps, its new jobs and the events that reach it are
/// postponed, and follow in the order that they would have had without the wait.
struct MessageWaits: EnginePart, EmitsEvents, QueuesSteps, UsesTransaction, UsesLifecycle, UsesMessageDeliveries,
    UsesMessageLookups, UsesMessages, UsesReplies, UsesSlots, UsesTriggers
{
    /// Lookups in a row that cost a tree no budget. Clients cause a few with each command, an endless loop more.
    private static let freeRounds: Int32 = 100
    /// So many withheld jobs get a row of their own, which is not written again with each lookup.
    private static let jobsPerRow = 16

    let core: Core<Self>

    func root(of instance: Key) throws -> Key { try state.processInstance(instance)?.rootInstanceKey ?? instance }

    /// Whether trees can wait in this group. A dry run has no `order` and opens no lookups, but sees the stored ones.
    func areEnabled() throws -> Bool {
        try order != nil || slots.hasSlots()
    }

    /// The oldest lookup that a tree waits for.
    func openLookup(ofTree root: Key) throws -> MessageLookupRecord? {
        guard try areEnabled() else { return nil }
        return try state.lookups(ofTree: root, .open, limit: 1).first
    }

    private func isWaiting(_ root: Key) throws -> Bool {
        guard let order, root != Key(0) else { return false }
        if let known = order.isWaiting[root] { return known }
        let isWaiting = try openLookup(ofTree: root) != nil
        order.isWaiting[root] = isWaiting
        return isWaiting
    }

    /// Whether a tree waits, or has yet to catch up with the events that came meanwhile.
    func isBusy(_ root: Key) throws -> Bool { try isWaiting(root) || hasEvents(root) }

    private func hasEvents(_ root: Key) throws -> Bool {
        try !state.postponedInput(ofTree: root, areEvents: true, limit: 1).isEmpty
    }

    func isQuarantined(_ instance: Key) throws -> Bool {
        guard try state.processInstance(instance) != nil else { return false }
        do {
            _ = try self.instance(instance)
            return false
        } catch is Rejection {
            return true
        }
    }

    /// A lookup of a tree was opened, answered or closed.
    func noteLookups(ofTree root: Key) {
        order?.isWaiting[root] = nil
        order?.note(tree: root)
    }

    // MARK: Postponing

    /// A cancellation does not wait.
    func holdsSteps(ofTree root: Key) throws -> Bool {
        guard let order, try isWaiting(root), !order.exempt.contains(root) else { return false }
        return try state.elementInstance(root)?.state != .terminating
    }

    /// Lets the steps of this command run, because an operator has ordered them, until they open a lookup themselves.
    func exempt(_ instance: InstanceContext) { order?.exempt.insert(instance.record.rootInstanceKey) }

    func postpones(_ step: Step, ofTree root: Key) throws -> Bool {
        guard let order, try holdsSteps(ofTree: root) else { return false }
        order.steps[root, default: []].append(step)
        order.note(tree: root)
        return true
    }

    /// Keeps a timer or signal that has occurred, if its tree is busy.
    func postponesTrigger(_ elementID: String, host: Key, variables: VariableDocument, part: Key) throws -> Bool {
        guard order != nil, let instance = try state.elementInstance(host)?.processInstanceKey else { return false }
        let root = try root(of: instance)
        guard try isBusy(root) else { return false }
        try postpone(.trigger(elementID: elementID, host: host, variables: variables, part: part), ofTree: root)
        return true
    }

    func postpone(_ message: MessageTransfer, from keeper: GroupID) throws {
        guard let subscription = try state.subscription(message.subscriptionKey) else {
            throw ExecutionFault("The subscription \(message.subscriptionKey) is missing from the state")
        }
        try postpone(.message(message, keeper: keeper), ofTree: try root(of: subscription.processInstanceKey))
    }

    private func postpone(_ event: PostponedEvent, ofTree root: Key) throws {
        try emit(InputPostponed(PostponedInputRecord(key: newKey(), rootInstanceKey: root, event: event)))
        order?.note(tree: root)
    }

    // MARK: Going on

    /// Runs whenever the step queue is empty.
    ///
    /// - Returns: false if the execution is over.
    func advance() throws -> Bool {
        guard let order else { return false }
        var hasSteps = false
        for root in order.trees where try !isWaiting(root) {
            if try releaseSteps(ofTree: root) { hasSteps = true }
        }
        if hasSteps { return true }
        guard order.isSettled else {
            try keepQueuesOfWaitingTakers(order)
            let trees = order.takeTrees()
            try store(trees, order)
            try replies.settle(trees: trees)
            return true
        }
        guard !order.turns.isEmpty else { return false }
        enqueue(.resume(event: MessageEvent.number, order.turns.removeFirst()))
        return true
    }

    /// Queues a tree's postponed steps.
    ///
    /// - Returns: whether there were any.
    @discardableResult
    func releaseSteps(ofTree root: Key, after first: [Step] = []) throws -> Bool {
        guard let order else { return false }
        var steps: [Step] = []
        for input in try state.postponedInput(ofTree: root, areEvents: false) where !input.steps.isEmpty {
            try emit(PostponedInputTaken(input.key))
            steps += input.steps
            order.jobs[root, default: []] += input.jobs
        }
        steps += order.steps.removeValue(forKey: root) ?? []
        // Messages that came during a suspension go first, the oldest before the others.
        var arrivals: [Step: Key] = [:]
        for lookup in try state.lookups(ofTree: root, .arrived, limit: .max) {
            arrivals[.resume(event: MessageEvent.number, lookup.subscriptionKey)] = lookup.oldestMessageKey
        }
        if !arrivals.isEmpty { steps.sort { arrivals[$0] ?? Key(.max) < arrivals[$1] ?? Key(.max) } }
        steps = first + steps
        guard !steps.isEmpty else { return false }
        guard try !order.isCareful && !isQuarantined(root) else {
            try continueLater(steps, ofTree: root)
            return false
        }
        if order.answered[root]?.rounds ?? 0 > Self.freeRounds { transaction.payer = .tree(try origin(of: root)) }
        for step in steps { enqueue(step) }
        return true
    }

    private func continueLater(_ steps: [Step], ofTree root: Key) throws {
        let payer = try origin(of: root)
        let record = ContinuationRecord(key: newKey(), rootInstanceKey: root, steps: steps, payerKey: payer)
        try emit(ContinuationStored(record))
    }

    /// Later messages with the same key queue up until a taker has opened its next subscriptions, as they do behind a
    /// message in transit.
    private func keepQueuesOfWaitingTakers(_ order: MessageOrder) throws {
        for (delivery, instance) in exchange(&order.taken, with: []) {
            let root = try root(of: instance)
            guard try isWaiting(root) else { continue }
            order.note(tree: root)
            let key = try messages.addToQueue(delivery)
            order.replies.append(.taken(keeper: group, delivery: key, by: instance, ended: nil))
        }
    }

    private func store(_ trees: [Key], _ order: MessageOrder) throws {
        try withholdNewJobs(of: Set(try trees.filter(holdsSteps)), order)
        for root in trees {
            let jobs = order.jobs.removeValue(forKey: root) ?? []
            guard try !isWaiting(root) else {
                let steps = order.steps.removeValue(forKey: root) ?? []
                if jobs.count < Self.jobsPerRow {
                    try store(steps, jobs: jobs, ofTree: root)
                    continue
                }
                try store([], jobs: jobs, ofTree: root)
                try store(steps, jobs: [], ofTree: root)
                // One group would have divided the command by now, and handed out its older jobs.
                if order.answered[root] != nil {
                    try releaseStoredJobs(ofTree: root, keeping: environment.limits.stepsPerCommand)
                }
                continue
            }
            try releaseStoredJobs(ofTree: root, keeping: 0)
            for key in jobs { try releaseJob(key) }
            guard try hasEvents(root), !order.turns.contains(root) else { continue }
            if try order.isCareful || isQuarantined(root) {
                try continueLater([.resume(event: MessageEvent.number, root)], ofTree: root)
            } else {
                order.turns.append(root)
            }
        }
    }

    private func store(_ steps: [Step], jobs: [Key], ofTree root: Key) throws {
        if steps.isEmpty, jobs.isEmpty { return }
        try emit(InputPostponed(PostponedInputRecord(key: newKey(), rootInstanceKey: root, steps: steps, jobs: jobs)))
    }

    /// Releases the jobs in rows without steps, except for at least `count` of the newest.
    private func releaseStoredJobs(ofTree root: Key, keeping count: Int) throws {
        let inputs = try state.postponedInput(ofTree: root, areEvents: false).filter(\.steps.isEmpty)
        var left = inputs.reduce(0) { $0 + $1.jobs.count }
        for input in inputs {
            left -= input.jobs.count
            guard left >= count else { return }
            try emit(PostponedInputTaken(input.key))
            for key in input.jobs { try releaseJob(key) }
        }
    }

    /// A buffered message may end these jobs, and with one group no worker would have seen them.
    private func withholdNewJobs(of trees: Set<Key>, _ order: MessageOrder) throws {
        let first = exchange(&order.firstUnreadEvent, with: transaction.events.count)
        guard !trees.isEmpty else { return }
        let keys = transaction.events[first...].compactMap {
            $0.as(JobCreated.self)?.row.key ?? $0.as(JobReleased.self)?.key
        }
        for key in keys {
            guard let job = try state.job(key), job.state == .activatable else { continue }
            let root = try root(of: job.processInstanceKey)
            guard trees.contains(root) else { continue }
            try emit(JobWithheld(key: key, isWithheld: true))
            order.jobs[root, default: []].append(key)
        }
    }

    private func releaseJob(_ key: Key) throws {
        guard let job = try state.job(key), job.state == .held,
            try state.processInstance(job.processInstanceKey)?.suspendedAt == nil
        else { return }
        try emit(JobWithheld(key: key, isWithheld: false))
        release(.jobsAvailable(type: job.type, tenantID: job.tenantID))
    }

    /// Continues the work with a key that is no subscription's: repeats that lookup, or takes the oldest postponed
    /// event of that tree.
    func resume(_ key: Key) throws {
        guard let order, try !messageLookups.askAgain(key), try !isWaiting(key),
            let input = try state.postponedInput(ofTree: key, areEvents: true, limit: 1).first
        else { return }
        try emit(PostponedInputTaken(input.key))
        order.note(tree: key)
        switch input.event {
        case .trigger(let elementID, let host, let variables, let part)?:
            guard let record = try state.elementInstance(host), !record.state.isFinal,
                try !lifecycle.isEnding(try scopeChain(record))
            else { return }
            try triggers.trigger(elementID, host: host, variables: variables, part: part)
        case .message(var message, let keeper)?:
            if keeper == group {
                guard let delivery = try state.rows(MessageDeliveryRecord.self).get(message.deliveryKey) else { return }
                message.variables = delivery.variables
            }
            try messageDeliveries.takeMessage(message, from: keeper, mayTake: true, mayPostpone: false)
        case nil: break
        }
    }
}
