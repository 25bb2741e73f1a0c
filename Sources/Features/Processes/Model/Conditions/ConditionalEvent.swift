import BPMNModel
import FEEL
import Records

/// Waits until a condition holds. It is evaluated when the wait starts, and whenever a variable that it reads changes.
struct ConditionalEvent: AwaitedEvent, ResumableEvent {
    typealias Subscription = ConditionSubscriptionRecord
    static let number: UInt8 = 30
    /// During a suspension, one flag marks it for evaluation, however often variables change.
    static let restsWithInstance = false

    let definition: ConditionalDefinition

    func prepare(
        _ element: Element,
        for active: ActiveElement,
        chain: [Key],
        in execution: Execution
    ) throws -> PreparedTrigger? {
        let holds = try holds(in: active, chain: chain, execution)
        return { host in
            let key = execution.newKey()
            var subscription = ConditionSubscriptionRecord(
                key: key,
                processInstanceKey: host.instance.key,
                elementInstanceKey: host.key,
                definitionKey: host.instance.record.definitionKey,
                elementID: element.id,
                isInterrupting: element.isInterrupting,
                tenantID: host.instance.record.tenantID
            )
            subscription.describe(definition)
            try execution.emit(ConditionSubscriptionOpened(subscription))
            if holds { execution.conditions.askAfterStep(key) }
        }
    }

    func prepareStart(
        _ element: Element,
        of process: CompiledProcess,
        in execution: Execution
    ) throws -> PreparedStart? {
        return { definition, _ in
            var subscription = ConditionSubscriptionRecord(
                key: execution.newKey(),
                definitionKey: definition.key,
                elementID: element.id,
                tenantID: definition.tenantID
            )
            subscription.describe(self.definition)
            try execution.emit(ConditionSubscriptionOpened(subscription))
        }
    }

    static func closeStarts(of definition: Key, in execution: Execution) throws -> [TextID: Key] {
        guard let tenantID = try execution.state.definition(definition)?.tenantID else { return [:] }
        for subscription in try execution.state.startConditions(tenantID: tenantID, definitionKey: definition) {
            try execution.emit(ConditionSubscriptionClosed(subscription.key))
        }
        return [:]
    }

    /// Evaluates the condition, which may not hold.
    static func resume(_ key: Key, in execution: Execution) throws {
        guard let subscription = try execution.state.conditionSubscription(key),
            let hostKey = subscription.elementInstanceKey
        else { return }
        let host = try execution.located(hostKey)
        guard !host.instance.isSuspended else {
            if !subscription.hasChanged { try execution.emit(ConditionHeld(key: key, isHeld: true)) }
            return
        }
        let index = try host.instance.process.place(of: subscription.elementID)
        let events = host.model.elements[index].eventBehaviors.compactMap { $0 as? ConditionalEvent }
        do {
            let chain = try execution.scopeChain(host.record)
            if try execution.lifecycle.isEnding(chain) { return }
            guard try events.contains(where: { try $0.holds(in: host, chain: chain, execution) }) else { return }
        } catch is StepFailure {
            // An expression that hits a limit does not trigger the event.
            return
        }
        if subscription.isInterrupting { try execution.emit(ConditionSubscriptionClosed(key)) }
        try execution.triggers.trigger(index, host: host, variables: VariableDocument(), part: key)
    }

    /// Any value but true counts as false, since variables may still be missing.
    private func holds(in active: ActiveElement, chain: [Key], _ execution: Execution) throws -> Bool {
        if case .boolean(true) = try execution.expressions.evaluate(definition.condition, in: active, chain: chain) {
            return true
        }
        try execution.expressions.noteErrorsOfCondition(at: active)
        return false
    }

    static func instance(ofResumed key: Key, in execution: Execution) throws -> Key? {
        try execution.state.conditionSubscription(key)?.processInstanceKey
    }
}

private struct ConditionStart: Hashable {
    var definition: Key
    var elementID: String
}

extension Conditions {
    /// Starts an instance at each start event of a tenant's processes whose condition holds for these variables.
    func evaluateConditions(_ command: Command.EvaluateConditions) throws -> Answer {
        try self.variables.checkNames(command.variables)
        let key = newKey()
        var created: [Answer.ConditionsEvaluated.Instance] = []
        let variables = try FEELContext(
            command.variables.entries.map { ($0.name, try VariableConversion.value(of: $0.value)) }
        )
        for start in try startConditions(of: command) {
            let process = try process(start.definition)
            let element = process.model.elements[try process.place(of: start.elementID)]
            let conditions = element.eventBehaviors.compactMap { ($0 as? ConditionalEvent)?.definition.condition }
            guard try conditions.contains(where: { try holds($0, of: process, for: variables) }) else { continue }
            guard (created.count + 1) * command.variables.byteCount <= CommandSize.variableBytes else {
                throw Rejection(
                    .invalidArgument,
                    "The variables of all instances that start together exceed \(CommandSize.variableBytes) bytes. "
                        + "Choose one definition, or send less"
                )
            }
            let instance = try instances.createInstance(
                of: start.definition,
                startElementID: start.elementID,
                variables: command.variables,
                correlationKey: nil,
                by: transaction.caller
            )
            created.append(.init(definitionKey: start.definition, instanceKey: instance))
        }
        return .conditionsEvaluated(key: key, tenantID: command.tenantID, instances: created)
    }

    private func holds(
        _ condition: ModelExpression,
        of process: CompiledProcess,
        for variables: FEELContext
    ) throws -> Bool {
        do {
            let value = try expressions.evaluateStatic(condition, process: process, variables: variables)
            guard expressionSteps <= environment.limits.expressionSteps else {
                throw Rejection(
                    .invalidArgument,
                    "The conditions of all start events together take too long to evaluate. Choose one definition"
                )
            }
            if case .boolean(true) = value { return true }
            return false
        } catch let failure as StepFailure {
            throw Rejection(.invalidArgument, failure.message)
        }
    }

    /// The start events of one definition, whichever version it is, or of the latest ones of the tenant.
    private func startConditions(of command: Command.EvaluateConditions) throws -> [ConditionStart] {
        guard let definition = command.definitionKey else {
            var known: Set<ConditionStart> = []
            // An event may have several conditions.
            return try state.startConditions(tenantID: command.tenantID)
                .map { ConditionStart(definition: $0.definitionKey, elementID: $0.elementID) }
                .filter { known.insert($0).inserted }
        }
        guard let record = try state.definition(definition), record.tenantID == command.tenantID,
            record.deletedAt == nil
        else {
            throw Rejection(
                .notFound,
                "There is no process definition with key \(definition) for tenant '\(command.tenantID)'. Deploy it "
                    + "first"
            )
        }
        try state.requireNotRetired(definition)
        let model = try process(definition).model
        return model.elements[0].children.map { model.elements[$0] }.filter { $0.kind == .startEvent }
            .map { ConditionStart(definition: definition, elementID: $0.id) }
    }
}

extension ConditionSubscriptionRecord: EventSubscription {
    typealias Opened = ConditionSubscriptionOpened

    var closed: any EventKind { ConditionSubscriptionClosed(key) }

    mutating func move(to event: Element, of host: ActiveElement) {
        elementID = event.id
        definitionKey = host.instance.record.definitionKey
        isInterrupting = event.isInterrupting
        for case .conditional(let definition) in event.eventParts.reversed() { describe(definition) }
    }

    /// Stores the condition's text and filter for display.
    fileprivate mutating func describe(_ definition: ConditionalDefinition) {
        let text =
            switch definition.condition {
            case .feel(let source): "=" + source
            case .literal(let text): text
            }
        condition = String(text.prefix(Self.conditionLimit))
        let changes = definition.changes.map { "\"\($0.rawValue)\"" }
        variableEvents = Array("[\(changes.count == 1 ? changes[0] : "")]".utf8)
    }
}
