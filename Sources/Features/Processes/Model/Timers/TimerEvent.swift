import BPMNModel
import FEEL
import Records

/// Waits until a time, or starts instances at times.
struct TimerEvent: AwaitedEvent, ResumableEvent {
    typealias Subscription = TimerRecord
    static let number: UInt8 = 90

    let definition: TimerDefinition

    func prepare(
        _ element: Element,
        for active: ActiveElement,
        chain: [Key],
        in execution: Execution
    ) throws -> PreparedTrigger? {
        let value = try execution.expressions.evaluate(definition.expression, in: active, chain: chain)
        let schedule = try schedule(value, at: element, in: execution)
        return { host in
            try execution.emit(
                TimerScheduled(
                    TimerRecord(
                        key: execution.newKey(),
                        dueAt: schedule.dueAt,
                        processInstanceKey: host.instance.key,
                        elementInstanceKey: host.key,
                        definitionKey: host.instance.record.definitionKey,
                        elementID: element.id,
                        repetitions: schedule.repetitions,
                        cycle: schedule.cycle,
                        tenantID: host.instance.record.tenantID
                    )
                )
            )
        }
    }

    func prepareStart(
        _ element: Element,
        of process: CompiledProcess,
        in execution: Execution
    ) throws -> PreparedStart? {
        let value = try execution.expressions.evaluateStatic(definition.expression, process: process)
        let schedule = try schedule(value, at: element, in: execution)
        return { definition, _ in
            try execution.emit(
                TimerScheduled(
                    TimerRecord(
                        key: execution.newKey(),
                        dueAt: schedule.dueAt,
                        definitionKey: definition.key,
                        elementID: element.id,
                        repetitions: schedule.repetitions,
                        cycle: schedule.cycle,
                        tenantID: definition.tenantID
                    )
                )
            )
        }
    }

    static func closeStarts(of definition: Key, in execution: Execution) throws -> [TextID: Key] {
        for timer in try execution.state.startTimers(definitionKey: definition) {
            try execution.emit(TimerRemoved(key: timer.key, isTriggered: false))
        }
        return [:]
    }

    /// Fires a timer that became due while its instance was suspended.
    static func resume(_ key: Key, in execution: Execution) throws {
        guard let timer = try execution.state.timer(key), let hostKey = timer.elementInstanceKey else { return }
        let host = try execution.located(hostKey)
        if try !execution.lifecycle.isEnding(try execution.scopeChain(host.record)) {
            try execution.timers.fire(timer, at: host)
        }
    }

    static func instance(ofResumed key: Key, in execution: Execution) throws -> Key? {
        try execution.state.timer(key)?.processInstanceKey
    }

    private func schedule(_ value: FEELValue, at element: Element, in execution: Execution) throws -> TimerSchedule {
        do {
            return try TimerSchedule(
                kind: definition.kind,
                value: value,
                now: execution.now,
                rules: execution.environment.timeZoneRules
            )
        } catch let fault as TimerSchedule.Fault {
            let message = "Timer of '\(element.id)': \(fault.message)\(execution.expressions.lastOrigin)"
            throw StepFailure(type: .extractValue, message: message)
        }
    }
}

extension TimerRecord: EventSubscription {
    typealias Opened = TimerScheduled

    var closed: any EventKind { TimerRemoved(key: key, isTriggered: false) }

    /// Keeps its due time.
    mutating func move(to event: Element, of host: ActiveElement) {
        elementID = event.id
        definitionKey = host.instance.record.definitionKey
    }
}
