import BPMNModel
import Records

extension InstanceContext {
    var isSuspended: Bool { record.suspendedAt != nil }
}

/// Suspends and resumes instances.
struct Suspensions: EnginePart, EmitsEvents, QueuesSteps, UsesConditions, UsesMessageLookups, UsesMessages,
    UsesModifications, UsesPlacements
{
    let core: Core<Self>

    /// Suspends an instance: nothing is activated, workers get no jobs, and its input is held. Called instances
    /// continue and signals are missed, unless the options say otherwise.
    ///
    /// - Throws: also for a terminating instance, because the cancellation of its caller would wait for ever.
    func suspend(_ key: Key, includesCalled: Bool = false, keepsSignals: Bool = false) throws -> Answer {
        let instance = try modifications.changeable(key)
        if try state.elementInstance(key)?.state == .terminating {
            throw Rejection(.invalidState, "Process instance \(key) is being canceled")
        }
        let limits = environment.limits
        var open = [instance]
        var count = 0
        while let next = open.popLast() {
            let elements = try placements.activeElements(of: next.key).records
            count += elements.count
            guard count <= limits.elementsPerChange else {
                throw Rejection(
                    .invalidArgument,
                    "Process instance \(key) and those it called have more than \(limits.elementsPerChange) active "
                        + "element instances, too many to suspend at once; use a batch operation"
                )
            }
            if includesCalled { open += try calledInstances(of: elements) }
            // One that was suspended on its own is resumed on its own.
            if next.isSuspended { continue }
            try beginSuspension(of: next, elements)
            guard includesCalled || keepsSignals else { continue }
            let signals = keepsSignals ? limits.keptSignals : 0
            let record = SuspensionRecord(processInstanceKey: next.key, requestedKey: key, signalsLeft: signals)
            try emit(SuspensionNoted(record))
        }
        return .done
    }

    /// The instances that these elements have called, except those that are ending.
    private func calledInstances(of elements: [ElementInstanceRecord]) throws -> [InstanceContext] {
        try elements.filter { [.callActivity, .serviceTask].contains($0.kind) && $0.state == .activated }.compactMap(
            \.waitsFor
        )
        .compactMap { try state.elementInstance($0) }
        .filter { !$0.state.isFinal && $0.state != .terminating }
        .map { try instance($0.key) }
    }

    private func beginSuspension(of instance: InstanceContext, _ elements: [ElementInstanceRecord]) throws {
        for element in elements {
            // One that is held already waits for a limit, and gives up its ticket.
            guard let job = try state.awaitedJob(of: element), job.state == .activatable || job.state == .held else {
                continue
            }
            try emit(JobHeld(key: job.key))
        }
        try emit(InstanceSuspended(key: instance.key, time: now))
        var record = instance.record
        record.suspendedAt = now
        _ = try remember(record)
    }

    func resume(_ key: Key) throws -> Answer {
        guard let record = try state.processInstance(key), record.state == .active else {
            throw Rejection(.notFound, "No active process instance with key \(key) exists. It may have ended")
        }
        guard record.suspendedAt != nil else {
            throw Rejection(.invalidState, "Process instance \(key) is not suspended")
        }
        try endSuspension(of: try instance(key))
        for called in try state.rows(SuspensionRecord.self).scan(SuspensionRecord.requested, [.key(key)]) {
            try endSuspension(of: try instance(called.processInstanceKey))
        }
        return .done
    }

    /// Processes held input in order of arrival, and releases the jobs to workers.
    ///
    /// - Parameter beforeEnd: whether the instance is about to be terminated. Then only the jobs of listeners to a
    ///   termination are released; all others end with their elements.
    func endSuspension(of instance: InstanceContext, beforeEnd: Bool = false) throws {
        try emit(InstanceResumed(key: instance.key))
        var record = instance.record
        record.suspendedAt = nil
        _ = try remember(record)
        if try state.rows(SuspensionRecord.self).get(instance.key) != nil { try emit(SuspensionRemoved(instance.key)) }
        // Keys only grow, so they give the order of arrival.
        var arrivals: [(key: Key, step: Step)] = []
        let latest = Key(Int64.max)
        for held in try state.heldInput(of: instance.key) {
            try emit(HeldInputTaken(held.key))
            for step in held.steps { arrivals.append((held.key, step)) }
            for timer in held.timers {
                // Its element may have ended during the suspension, because its called instance ended.
                let host = try timer.elementInstanceKey.flatMap { try state.elementInstance($0) }
                guard let host, !host.state.isFinal else { continue }
                try emit(TimerScheduled(timer))
                arrivals.append((held.key, .resume(event: TimerEvent.number, timer.key)))
            }
        }
        for step in takeHeld(of: instance.key) { arrivals.append((latest, step)) }
        var subscriptions: [SubscriptionRecord] = []
        for element in try placements.activeElements(of: instance.key).records
        where !beforeEnd || element.state == .terminating {
            if let job = try state.awaitedJob(of: element), job.state == .held {
                try emit(JobReleased(key: job.key))
                release(.jobsAvailable(type: job.type, tenantID: job.tenantID))
            }
            // Messages that came meanwhile are buffered.
            for subscription in try state.subscriptions(elementInstance: element.key) {
                let oldest = try messages.keptMessages(for: subscription).messages.first?.key ?? latest
                arrivals.append((oldest, .resume(event: MessageEvent.number, subscription.key)))
                subscriptions.append(subscription)
            }
        }
        if !beforeEnd { try messageLookups.peek(afterSuspension: subscriptions) }
        for arrival in arrivals.sorted(by: { $0.key < $1.key }) { enqueue(arrival.step) }
        try conditions.askHeldConditions(of: instance.key)
    }

    /// Holds a due timer until the instance is resumed.
    func hold(_ timer: TimerRecord, of instance: InstanceContext) throws {
        try emit(TimerRemoved(key: timer.key, isTriggered: false))
        try emit(InputHeld(HeldInputRecord(key: newKey(), processInstanceKey: instance.key, timers: [timer])))
    }

    /// - Throws: a rejection for a suspended instance: it takes no commands.
    func checkIsRunning(_ instance: Key) throws {
        guard try state.processInstance(instance)?.suspendedAt != nil else { return }
        throw Self.suspended(instance)
    }

    func checkIsRunning(_ instance: InstanceContext) throws {
        if instance.isSuspended { throw Self.suspended(instance.key) }
    }

    private static func suspended(_ instance: Key) -> Rejection {
        Rejection(.invalidState, "Process instance \(instance) is suspended. Resume it first")
    }
}
