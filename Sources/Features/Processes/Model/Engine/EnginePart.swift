import BPMNModel
import Basics
import Records

/// A part's reference to the execution. It is opaque outside this file, so a part can reach only what the protocols in
/// its declaration give it. The type parameter keeps a part from making another one out of its own reference.
struct Core<Owner> {
    fileprivate let execution: Execution
}

/// A part, or the execution itself.
protocol PartUser {
    var core: Core<Self> { get }
}

extension PartUser {
    /// Only for the accessors in PartAccess.swift.
    func part<Part: EnginePart>() -> Part { Part(core: Core(execution: core.execution)) }
}

extension Execution: PartUser {
    var core: Core<Execution> { Core(execution: self) }
}

/// One concern of the engine, such as jobs or loops. A part is a struct around one reference, so making one costs
/// nothing. Every part can read the state and count its work; all else takes a further protocol.
protocol EnginePart: PartUser {
    init(core: Core<Self>)
}

/// What parts remember during one command. The fields of each entry are private to the file of its part.
struct PartMemory {
    var expressions = Expressions.Memory()
    var conditions = Conditions.Memory()
    var dataTypes = DataTypes.Memory()
    var sensitiveValues = SensitiveValues.Memory()
    var outputCollections = OutputCollections.Memory()
    var authorization = InstanceAuthorization.Memory()
}

// The members below forward to `Execution`, where they are documented.

extension EnginePart {
    var state: any GroupState { _read { yield core.execution.state } }
    var environment: EngineEnvironment { _read { yield core.execution.environment } }
    var group: GroupID { core.execution.group }
    var now: GroupTime { core.execution.now }
    var expressionSteps: Int { core.execution.expressionSteps }
    var order: MessageOrder? { core.execution.order }
    var memory: PartMemory {
        _read { yield core.execution.memory }
        nonmutating _modify { yield &core.execution.memory }
    }

    func instance(_ key: Key) throws -> InstanceContext { try core.execution.instance(key) }
    func remember(_ record: ProcessInstanceRecord) throws -> InstanceContext { try core.execution.remember(record) }
    func origin(of root: Key) throws -> Key { try core.execution.origin(of: root) }
    func located(_ key: Key) throws -> ActiveElement { try core.execution.located(key) }
    func located(_ record: ElementInstanceRecord) throws -> ActiveElement { try core.execution.located(record) }
    func scopeChain(_ record: ElementInstanceRecord) throws -> [Key] { try core.execution.scopeChain(record) }
    func process(_ definitionKey: Key) throws -> CompiledProcess { try core.execution.process(definitionKey) }
    func count(furtherSteps count: Int) { core.execution.count(furtherSteps: count) }
    func charge(expressionSteps count: Int) { core.execution.charge(expressionSteps: count) }

    func latestDefinition(processID: String, tenantID: String) throws -> DefinitionRecord? {
        try core.execution.latestDefinition(processID: processID, tenantID: tenantID)
    }

    func quarantine(under subject: @autoclosure () -> String) -> QuarantineRecord? {
        core.execution.quarantine(under: subject())
    }
}

/// A part that changes the state.
protocol EmitsEvents: EnginePart {}

extension EmitsEvents {
    func newKey() -> Key { core.execution.newKey() }
    func emit(_ event: some EventKind) throws { try core.execution.emit(event) }
    func release(_ effect: Effect) { core.execution.release(effect) }
    func layOut(_ process: CompiledProcess) throws { try core.execution.layOut(process) }
    func liftQuarantine(ofInstance key: Key) throws { try core.execution.liftQuarantine(ofInstance: key) }
    func liftQuarantines(endingWith occasion: String) throws {
        try core.execution.liftQuarantines(endingWith: occasion)
    }
}

/// A part that changes the step queue, or the budget of its steps.
protocol QueuesSteps: EnginePart {}

extension QueuesSteps {
    var pendingSteps: ArraySlice<Step> { core.execution.pendingSteps }

    func enqueue(_ step: Step) { core.execution.enqueue(step) }
    func enqueueNext(_ next: [Step]) { core.execution.enqueueNext(next) }
    func hold(_ step: Step, of instance: InstanceContext) { core.execution.hold(step, of: instance) }
    func takeHeld(of instance: Key) -> [Step] { core.execution.takeHeld(of: instance) }
    func settle(within limit: Int) throws -> Bool { try core.execution.settle(within: limit) }
    func sendLast(_ target: GroupID, _ content: Transfer) { core.execution.sendLast(target, content) }
    func waiveCharge() { core.execution.waiveCharge() }

    func dropPendingEntries(into scope: Key, except spared: Set<Int>) -> Int32 {
        core.execution.dropPendingEntries(into: scope, except: spared)
    }

    func allowWork(_ units: Int64, for instance: InstanceContext) throws {
        try core.execution.allowWork(units, for: instance)
    }

    func allowWork(forInputs count: Int, of instance: InstanceContext) throws {
        try core.execution.allowWork(forInputs: count, of: instance)
    }
}

/// A part that needs the request behind the command: its caller, receipt or feature level.
protocol UsesTransaction: EnginePart {}

extension UsesTransaction {
    var transaction: Transaction { core.execution.transaction }
}

/// A part that hands the execution to element and event behaviours. It does not call the execution itself.
protocol CallsBehaviors: EnginePart {}

extension CallsBehaviors {
    var execution: Execution { core.execution }
}

// MARK: Caches that outlive a command

protocol UsesSlotCache: EnginePart {}
extension UsesSlotCache { var slotCache: SlotCache { core.execution.slotCache } }

protocol UsesChangeCache: EnginePart {}
extension UsesChangeCache { var changeCache: ChangeCache { core.execution.changeCache } }

protocol UsesJobLimitCache: EnginePart {}
extension UsesJobLimitCache { var limitCache: JobLimitCache { core.execution.limitCache } }

protocol UsesMessageCursors: EnginePart {}
extension UsesMessageCursors { var messageCursors: MessageCursors { core.execution.messageCursors } }
