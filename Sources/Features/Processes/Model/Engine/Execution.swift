import BPMNModel
import Basics
import FEEL
import Records

/// The instance a step belongs to, read once per command.
final class InstanceContext {
    let record: ProcessInstanceRecord
    let process: CompiledProcess
    /// Kept here by `SensitivePlanner`, because every write of a variable asks for it.
    var sensitivePlan: SensitivePlan??

    init(record: ProcessInstanceRecord, process: CompiledProcess) {
        self.record = record
        self.process = process
    }

    var key: Key { record.key }
    func element(_ index: Int) -> Element { process.model.elements[index] }
}

/// The core of the engine for one command: its step queue, its events and the instances that it has read. What a step
/// does is up to the parts (see `EnginePart`).
package final class Execution {
    package let transaction: Transaction
    let state: any GroupState
    let environment: EngineEnvironment
    let group: GroupID
    /// Group time, milliseconds since 1970.
    let now: GroupTime
    /// Bytes of variables written so far, which dominate the size of a command's events.
    private var contentBytes = 0
    /// Steps of instances taken, and steps of the expressions in them.
    private var stepCount = 0
    private(set) var expressionSteps = 0
    var memory = PartMemory()
    /// Nil with one group of instances, and before the cluster has the feature level for it.
    private(set) var order: MessageOrder?
    /// Transfers that follow all others of this command, however its steps end.
    private var closingTransfers: [(target: GroupID, content: Transfer)] = []
    private var haveIncidentsChanged = false
    let slotCache: SlotCache
    let changeCache: ChangeCache
    let messageCursors: MessageCursors
    let limitCache: JobLimitCache
    private let definitions: DefinitionCache
    private var contexts: [Key: InstanceContext] = [:]
    private var steps: [Step] = []
    private var nextStep = 0
    /// Steps of suspended instances, in their order.
    private var held: [(instance: Key, steps: [Step])] = []

    init(_ transaction: Transaction) throws {
        let engine = try transaction.runtime(Engine.self)
        self.transaction = transaction
        state = transaction.state
        group = transaction.group
        now = transaction.now
        environment = engine.environment
        definitions = engine.definitions
        slotCache = engine.slots
        changeCache = engine.changes
        messageCursors = engine.messageCursors
        limitCache = engine.jobLimits
        steps.reserveCapacity(8)
    }

    /// Runs `body`, then the steps that follow from it.
    ///
    /// - Parameter isRehearsal: whether it will be rolled back, and so cannot wait for other groups.
    static func run<Value>(
        in transaction: Transaction,
        isRehearsal: Bool = false,
        _ body: (Execution) throws -> Value
    ) throws -> Value {
        let execution = try Execution(transaction)
        // A rejected command has cost work too.
        defer {
            transaction.work = max(
                1,
                execution.stepCount,
                execution.expressionSteps / execution.environment.limits.expressionStepsPerStep
            )
        }
        do {
            let firstEvent = transaction.events.count
            if !isRehearsal, try execution.messageWaits.areEnabled() {
                execution.order = MessageOrder(firstEvent: firstEvent)
            }
            let value = try body(execution)
            try execution.run()
            try execution.jobTickets.follow(eventsFrom: firstEvent)
            return value
        } catch let failure as StepFailure where failure.isMisfit {
            throw Rejection(.invalidArgument, failure.message)
        }
    }

    func newKey() -> Key { transaction.newKey() }

    func emit<Kind: EventKind>(_ event: Kind) throws {
        try transaction.emit(event)
        contentBytes += event.contentBytes
        if Kind.self == DefinitionAdded.self || Kind.self == DefinitionDeleted.self { definitions.forgetLatest() }
        if Kind.self == FileVersionAdded.self { definitions.noteChange() }
        if Kind.self == IncidentCreated.self || Kind.self == IncidentResolved.self { haveIncidentsChanged = true }
        if Kind.self == FileVersionAdded.self || Kind.self == DefinitionDeleted.self || Kind.self == SettingChanged.self
        {
            try transaction.runtime(Engine.self).services.markStale()
        }
    }

    func release(_ effect: Effect) { if order == nil || !replies.defers(effect) { transaction.release(effect) } }

    private var quarantined: [TextID: QuarantineRecord] {
        get { transaction.quarantined }
        set { transaction.quarantined = newValue }
    }

    var pendingSteps: ArraySlice<Step> { steps[nextStep...] }

    func enqueue(_ step: Step) { steps.append(step) }

    /// Puts steps at the front of the queue.
    func enqueueNext(_ next: [Step]) { steps.insert(contentsOf: next, at: nextStep) }

    /// Removes a scope's pending tokens from the queue, and returns how many there were.
    ///
    /// - Parameter spared: the elements whose tokens stay.
    func dropPendingEntries(into scope: Key, except spared: Set<Int>) -> Int32 {
        let kept = steps[nextStep...].filter {
            if case .enter(let element, _, scope) = $0 { spared.contains(Int(element)) } else { true }
        }
        let count = steps.count - nextStep - kept.count
        guard count > 0 else { return 0 }
        steps = kept
        nextStep = 0
        return Int32(count)
    }

    /// Keeps a step for a suspended instance until it is resumed.
    func hold(_ step: Step, of instance: InstanceContext) {
        if let place = held.firstIndex(where: { $0.instance == instance.key }) {
            held[place].steps.append(step)
        } else {
            held.append((instance.key, [step]))
        }
    }

    /// Removes and returns the steps that this command has held for an instance.
    func takeHeld(of instance: Key) -> [Step] {
        guard let place = held.firstIndex(where: { $0.instance == instance }) else { return [] }
        return held.remove(at: place).steps
    }

    private func storeHeld() throws {
        for (instance, steps) in held {
            try emit(InputHeld(HeldInputRecord(key: newKey(), processInstanceKey: instance, steps: steps)))
        }
        held = []
    }

    private func run() throws {
        repeat { try runSteps() } while try order != nil && messageWaits.advance()
        if !held.isEmpty { try storeHeld() }
        if haveIncidentsChanged { try remoteStarts.reportIncidents() }
        for (target, content) in closingTransfers { try transfers.send(target, content) }
    }

    /// Runs the queued steps. Those beyond the command's limits are stored as continuations.
    private func runSteps() throws {
        try conditions.askConditions()
        while nextStep < steps.count {
            if hasReachedLimit { return try storeContinuations() }
            let step = steps[nextStep]
            nextStep += 1
            if order != nil, try messageWaits.postpones(step, ofTree: try root(of: step)) { continue }
            stepCount += 1
            try perform(step)
            try conditions.askConditions()
        }
    }

    /// Runs the queued steps now, for a command that does more afterwards.
    ///
    /// - Returns: false if there are more than `limit`.
    func settle(within limit: Int) throws -> Bool {
        for _ in 0..<limit where nextStep < steps.count {
            let step = steps[nextStep]
            nextStep += 1
            stepCount += 1
            try perform(step)
        }
        return nextStep == steps.count
    }

    /// Counts a step that did the work of several.
    func count(furtherSteps count: Int) { stepCount += count }

    /// Counts the work of an expression, or work that costs as much.
    func charge(expressionSteps count: Int) { expressionSteps += count }

    /// Sends a transfer after all others of this command.
    func sendLast(_ target: GroupID, _ content: Transfer) { closingTransfers.append((target, content)) }

    /// Whether this command has used its share, so that other commands run first.
    private var hasReachedLimit: Bool {
        let limits = environment.limits
        guard stepCount > 0 else { return false }
        return stepCount >= limits.stepsPerCommand || contentBytes > limits.contentBytesPerCommand
            || expressionSteps > limits.expressionStepsPerCommand
    }

    /// Stores the remaining steps: separately for each tree of instances, so that none waits for another's budget or
    /// quarantine, and in pieces, so that continuing one does not rewrite the others.
    private func storeContinuations() throws {
        var owners: [StepOwner] = []
        var rest: [StepOwner: [Step]] = [:]
        for step in steps[nextStep...] {
            let owner = try owner(of: step)
            if rest[owner] == nil { owners.append(owner) }
            rest[owner, default: []].append(step)
        }
        nextStep = steps.count
        for owner in owners {
            var left = (rest[owner] ?? [])[...]
            while !left.isEmpty {
                let piece = Array(left.prefix(environment.limits.stepsPerContinuation))
                left = left.dropFirst(piece.count)
                try emit(
                    ContinuationStored(
                        ContinuationRecord(
                            key: newKey(),
                            rootInstanceKey: owner.root,
                            steps: piece,
                            payerKey: owner.payer
                        )
                    )
                )
            }
        }
    }

    /// The tree that a step belongs to, and the tree whose budget pays for it; 0 for none.
    private struct StepOwner: Hashable {
        var root: Key
        var payer: Key
    }

    private func owner(of step: Step) throws -> StepOwner {
        let root = try root(of: step)
        if case .resume(let event, let key) = step,
            let payer = try EventBehaviors.resumable[event]?.payer(ofResumed: key, in: self)
        {
            return StepOwner(root: root, payer: payer)
        }
        return StepOwner(root: root, payer: try origin(of: root))
    }

    /// Adds to an instance's budget for work that is known to be finite.
    func allowWork(_ units: Int64, for instance: InstanceContext) throws {
        guard units > 0 else { return }
        let payer = Payer.tree(try origin(of: instance.record.rootInstanceKey))
        transaction.allowances.append(WorkAllowance(payer: payer, units: units))
    }

    /// Allows for the steps that follow from messages or signals that waited for an instance, and that it now takes
    /// all at once. Most of those steps run in later commands.
    func allowWork(forInputs count: Int, of instance: InstanceContext) throws {
        try allowWork(Int64(count) * Self.unitsPerInput, for: instance)
    }

    private static let unitsPerInput: Int64 = 100

    /// Makes this command free for its instance. It has used up a client's message, so it is as free as the client's
    /// own command would have been if the instance had been waiting.
    func waiveCharge() {
        if transaction.payer?.root != nil { transaction.isFree = true }
    }

    /// The root instance that began the chain of signals that started this one; otherwise the root itself.
    func origin(of root: Key) throws -> Key { try record(ofInstance: root)?.originKey ?? root }

    /// The root of the tree that a step belongs to; 0 if its subject no longer exists.
    private func root(of step: Step) throws -> Key {
        let instance: Key?
        switch step {
        case .enter(_, _, let key), .activate(let key), .complete(let key), .terminate(let key),
            .terminateChildren(let key), .terminateFurther(let key, _), .childEnded(let key):
            instance = contexts[key] == nil ? try state.elementInstance(key)?.processInstanceKey : key
        case .resume(let event, let key):
            instance = try EventBehaviors.resumable[event]?.instance(ofResumed: key, in: self)
        case .calledInstanceEnded(let key): instance = key
        }
        return try instance.flatMap { try record(ofInstance: $0)?.rootInstanceKey } ?? Key(0)
    }

    private func record(ofInstance key: Key) throws -> ProcessInstanceRecord? {
        try contexts[key]?.record ?? state.processInstance(key)
    }

    private func perform(_ step: Step) throws {
        switch step {
        case .enter(let element, let flow, let scope):
            try lifecycle.enter(element: Int(element), flow: flow, scope: scope)
        case .activate(let key): try lifecycle.resumeActivation(key)
        case .complete(let key): try lifecycle.complete(key)
        case .terminate(let key): try cleanups.interrupt(key)
        case .terminateChildren(let scope): try lifecycle.terminateChildren(of: scope)
        case .terminateFurther(let scope, let last): try lifecycle.terminateChildren(of: scope, after: last)
        case .childEnded(let scope): try lifecycle.childEnded(scope)
        case .resume(let event, let key): try resume(event, key)
        case .calledInstanceEnded(let instance): try instances.calledInstanceEnded(instance)
        }
    }

    private func resume(_ event: UInt8, _ key: Key) throws {
        guard let kind = EventBehaviors.resumable[event] else { return }
        if kind.restsWithInstance, let about = try kind.instance(ofResumed: key, in: self).map({ try instance($0) }),
            about.isSuspended
        {
            return hold(.resume(event: event, key), of: about)
        }
        try kind.resume(key, in: self)
    }

    /// - Throws: a rejection while the instance is quarantined.
    func instance(_ key: Key) throws -> InstanceContext {
        if let known = contexts[key] { return known }
        guard let record = try state.processInstance(key) else {
            throw ExecutionFault("Process instance \(key) is missing from the state")
        }
        return try remember(record)
    }

    func remember(_ record: ProcessInstanceRecord) throws -> InstanceContext {
        if let reason = quarantineReason(record) {
            throw Rejection(
                .invalidState,
                "Process instance \(record.key) is quarantined: \(reason) Resolve the incident to try again, or cancel "
                    + "process instance \(record.rootInstanceKey)"
            )
        }
        let process = try process(record.definitionKey)
        let context = InstanceContext(record: record, process: process)
        contexts[record.key] = context
        return context
    }

    /// The reason for the quarantine of an instance or of its whole tree.
    private func quarantineReason(_ record: ProcessInstanceRecord) -> String? {
        guard !quarantined.isEmpty else { return nil }
        let found =
            quarantined[TextID(QuarantineSubject.text(ofInstance: record.key))]
            ?? quarantined[TextID(QuarantineSubject.text(ofTree: record.rootInstanceKey))]
        return found.map { $0.reason.hasSuffix(".") ? $0.reason : $0.reason + "." }
    }

    /// The quarantine of a subject, if any.
    func quarantine(under subject: @autoclosure () -> String) -> QuarantineRecord? {
        quarantined.isEmpty ? nil : quarantined[TextID(subject())]
    }

    /// Lifts an instance's quarantine, so that it can be terminated.
    func liftQuarantine(ofInstance key: Key) throws {
        guard !quarantined.isEmpty else { return }
        for subject in [QuarantineSubject.text(ofInstance: key), QuarantineSubject.text(ofTree: key)]
        where quarantined.removeValue(forKey: TextID(subject)) != nil {
            try emit(QuarantineLifted(subject: subject))
        }
    }

    /// Lifts the quarantines that a deployment ends: `process:` and an id for a new version, `message:` and a name for
    /// a new start event.
    func liftQuarantines(endingWith occasion: String) throws {
        guard !quarantined.isEmpty else { return }
        let lifted = quarantined.values.filter { $0.liftedBy?.hasSameBytes(as: occasion) ?? false }
        for record in lifted.sorted(by: { $0.subject < $1.subject }) {
            quarantined[record.id] = nil
            try emit(QuarantineLifted(subject: record.subject))
        }
    }

    func process(_ definitionKey: Key) throws -> CompiledProcess {
        try definitions.process(definitionKey, state: state, environment: environment)
    }

    func latestDefinition(processID: String, tenantID: String) throws -> DefinitionRecord? {
        try definitions.latest(processID, tenantID: tenantID) {
            try state.latestDefinition(processID: processID, tenantID: tenantID)
        }
    }

    /// Stores the numbers of a process's elements and flows, before any event refers to them.
    func layOut(_ process: CompiledProcess) throws {
        guard !process.isLaidOut else { return }
        let layout = ProcessLayoutRecord(
            definitionKey: process.definition.key,
            elementIDs: process.model.elements.map(\.id),
            flowIDs: process.model.flows.map(\.id)
        )
        try emit(ProcessLaidOut(layout))
        definitions.noteLayout(of: process)
    }

    /// The element instance with its place in the model.
    func located(_ key: Key) throws -> ActiveElement {
        guard let record = try state.elementInstance(key) else {
            throw ExecutionFault("Element instance \(key) is missing from the state")
        }
        return try located(record)
    }

    func located(_ record: ElementInstanceRecord) throws -> ActiveElement {
        let instance = try instance(record.processInstanceKey)
        let index = try instance.process.place(of: record.elementID)
        return ActiveElement(record: record, index: index, instance: instance, isNew: false)
    }

    /// The scopes an element instance sees, innermost first.
    func scopeChain(_ record: ElementInstanceRecord) throws -> [Key] {
        guard let outer = record.scopeKey else { return [record.key] }
        var chain = [record.key, outer]
        var next = outer == record.processInstanceKey ? nil : try state.elementInstance(outer)?.scopeKey
        while let scope = next {
            chain.append(scope)
            if scope == record.processInstanceKey { break }
            next = try state.elementInstance(scope)?.scopeKey
        }
        return chain
    }
}

/// An element instance together with its place in the model.
struct ActiveElement {
    var record: ElementInstanceRecord
    let index: Int
    let instance: InstanceContext
    /// Not yet in the state: the event that enters it is still to come.
    var isNew: Bool
    /// The pending tokens that entering it consumes.
    var consumedFlows: Int32 = 0

    var element: Element {
        @inline(__always) _read { yield instance.process[index, as: record.kind] }
    }
    var key: Key { record.key }
    var model: ProcessModel {
        @inline(__always) _read { yield instance.process.model }
    }

    /// Start events of the event sub-processes directly inside.
    var eventSubProcessStarts: [Int] {
        // A loop's body has the sub-process's index, but is not the scope of its contents.
        record.kind.traits.role == .wrapper ? [] : instance.process.eventSubProcessStarts[index] ?? []
    }
    /// The boundary events and event sub-processes that can be triggered while it is active.
    var attachedEvents: [Int] { element.boundaryEvents + eventSubProcessStarts }
}
