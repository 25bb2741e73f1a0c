/// Work that is handed to a job worker (`zeebe:taskDefinition`, `zeebe:taskHeaders`).
package struct JobDefinition: Hashable, Sendable {
    package var type: ModelExpression
    /// Number of attempts; `"3"` unless the model says otherwise.
    package var retries: ModelExpression
    /// In model order; keys are unique.
    package var headers: [TaskHeader]
    /// Headers whose values are evaluated when the job is created.
    package var settings: [JobSetting]
    package var policy: JobPolicy?

    package init(type: ModelExpression, retries: ModelExpression, headers: [TaskHeader], settings: [JobSetting] = []) {
        self.type = type
        self.retries = retries
        self.headers = headers
        self.settings = settings
    }
}

/// A job header whose value is an expression. It is omitted if the value is null.
package struct JobSetting: Hashable, Sendable {
    /// The required type of the value, and its encoding.
    package enum Form: Hashable, Sendable {
        case text
        /// A list of names, as a JSON array.
        case names
        /// A date and time, as ISO 8601 writes it.
        case date
        /// The keys of these resources as a JSON array, whatever the value is.
        case links([LinkedResource])
    }

    package var key: String
    package var value: ModelExpression
    package var form: Form

    package init(key: String, value: ModelExpression, form: Form) {
        self.key = key
        self.value = value
        self.form = form
    }
}

/// A static value for workers.
package struct TaskHeader: Hashable, Sendable {
    package var key: String
    package var value: String

    package init(key: String, value: String) {
        self.key = key
        self.value = value
    }
}

/// An execution listener (`zeebe:executionListener`) or a user task listener (`zeebe:taskListener`), run as a job.
package struct Listener: Hashable, Sendable {
    /// Named as in `eventType`.
    package enum Event: String, Hashable, Sendable, CaseIterable {
        case start
        case end
        /// Once, before the first instance of a multi-instance activity.
        case beforeAll
        /// When a process instance is canceled.
        case cancel
        case creating
        case assigning
        case updating
        case completing
        case canceling

        /// Whether it is a task listener event rather than an execution listener event.
        package var isOfTask: Bool {
            switch self {
            case .start, .end, .beforeAll, .cancel: false
            case .creating, .assigning, .updating, .completing, .canceling: true
            }
        }
    }

    package var event: Event
    package var job: JobDefinition

    package init(event: Event, job: JobDefinition) {
        self.event = event
        self.job = job
    }
}

/// The settings of a user task (`zeebe:assignmentDefinition`, `taskSchedule`, `priorityDefinition`, `formDefinition`).
package struct UserTaskDefinition: Hashable, Sendable {
    package var assignee: ModelExpression?
    package var candidateGroups: ModelExpression?
    package var candidateUsers: ModelExpression?
    package var dueDate: ModelExpression?
    package var followUpDate: ModelExpression?
    package var priority: ModelExpression?
    package var externalFormReference: ModelExpression?
    /// In model order; keys are unique.
    package var headers: [TaskHeader]

    package init() {
        self.headers = []
    }
}

/// A FEEL script and where its result goes (`zeebe:script`).
package struct ScriptDefinition: Hashable, Sendable {
    package var expression: ModelExpression
    /// The path to write, split at its dots; never empty.
    package var resultVariable: [String]

    package init(expression: ModelExpression, resultVariable: [String]) {
        self.expression = expression
        self.resultVariable = resultVariable
    }
}

/// Which version of a called process or a linked resource is meant.
package enum BindingType: String, Hashable, Sendable {
    case latest
    case deployment
    case versionTag
}

/// The process that a call activity calls (`zeebe:calledElement`).
package struct CalledElementDefinition: Hashable, Sendable {
    package var processID: ModelExpression
    package var propagateAllChildVariables: Bool
    package var propagateAllParentVariables: Bool
    package var bindingType: BindingType
    package var versionTag: ModelExpression?
    /// The business id of the called instance; nil for none.
    package var businessID: ModelExpression?

    package init(
        processID: ModelExpression,
        propagateAllChildVariables: Bool = true,
        propagateAllParentVariables: Bool = true,
        bindingType: BindingType = .latest,
        versionTag: ModelExpression? = nil,
        businessID: ModelExpression? = nil
    ) {
        self.processID = processID
        self.propagateAllChildVariables = propagateAllChildVariables
        self.propagateAllParentVariables = propagateAllParentVariables
        self.bindingType = bindingType
        self.versionTag = versionTag
        self.businessID = businessID
    }
}

/// One flow node (or the process itself), with everything the engine needs to execute it. Elements and flows refer to
/// each other by their position in the model's arrays.
package struct Element: Hashable, Sendable {
    private var parts: ElementParts

    package init(id: String, name: String? = nil, kind: ElementKind, parent: Int? = nil) {
        parts = ElementParts(ElementParts.Fields(id: id, name: name, kind: kind, parent: parent))
    }

    /// The model's id; unique in the file.
    package var id: String {
        get { parts.fields.id }
        set { fields.id = newValue }
    }

    package var name: String? {
        get { parts.fields.name }
        set { fields.name = newValue }
    }

    package var kind: ElementKind {
        get { parts.fields.kind }
        set { fields.kind = newValue }
    }

    /// Position of the scope that contains it; nil for the process.
    package var parent: Int? {
        get { parts.fields.parent }
        set { fields.parent = newValue }
    }

    /// Flows that end here, in file order.
    package var incoming: [Int] {
        get { parts.fields.incoming }
        _modify { yield &fields.incoming }
    }

    /// Flows that begin here, in file order.
    package var outgoing: [Int] {
        get { parts.fields.outgoing }
        _modify { yield &fields.outgoing }
    }

    /// The default flow of a gateway or activity.
    package var defaultFlow: Int? {
        get { parts.fields.defaultFlow }
        set { fields.defaultFlow = newValue }
    }

    /// Elements directly inside, in file order (process and sub-process).
    package var children: [Int] {
        get { parts.fields.children }
        _modify { yield &fields.children }
    }

    /// Boundary events attached to this activity, in file order.
    package var boundaryEvents: [Int] {
        get { parts.fields.boundaryEvents }
        _modify { yield &fields.boundaryEvents }
    }

    /// The activity a boundary event is attached to.
    package var attachedTo: Int? {
        get { parts.fields.attachedTo }
        set { fields.attachedTo = newValue }
    }

    /// Whether a boundary event interrupts its activity, or the start event of an event sub-process its enclosing
    /// scope.
    package var isInterrupting: Bool {
        get { parts.fields.isInterrupting }
        set { fields.isInterrupting = newValue }
    }

    /// Whether a sub-process is a transaction, which a cancel end event compensates.
    package var isTransaction: Bool {
        get { parts.fields.isTransaction }
        set { fields.isTransaction = newValue }
    }

    /// Whether an activity is a compensation handler, which has no incoming flow.
    package var isForCompensation: Bool {
        get { parts.fields.isForCompensation }
        set { fields.isForCompensation = newValue }
    }

    /// In model order, which is the order in which they run.
    package var listeners: [Listener] {
        get { parts.fields.listeners }
        _modify { yield &fields.listeners }
    }

    /// The priority of its jobs; nil for that of the process.
    package var jobPriority: ModelExpression? {
        get { parts.fields.jobPriority }
        set { fields.jobPriority = newValue }
    }

    package var inputMappings: [VariableMapping] {
        get { parts.fields.inputMappings }
        _modify { yield &fields.inputMappings }
    }

    package var outputMappings: [VariableMapping] {
        get { parts.fields.outputMappings }
        _modify { yield &fields.outputMappings }
    }

    package var event: EventDefinition? {
        get { rare?.fields.event }
        set { change { $0.event = newValue } }
    }

    /// The condition under which a complex gateway fires.
    package var activationCondition: ModelExpression? {
        get { rare?.fields.activationCondition }
        set { change { $0.activationCondition = newValue } }
    }

    /// The message of a receive task.
    package var message: MessageDefinition? {
        get { rare?.fields.message }
        set { change { $0.message = newValue } }
    }

    package var job: JobDefinition? {
        get { rare?.fields.job }
        set { change { $0.job = newValue } }
    }

    /// Present on user tasks with the `zeebe:userTask` marker or a `form`; other user tasks are jobs.
    package var userTask: UserTaskDefinition? {
        get { rare?.fields.userTask }
        set { change { $0.userTask = newValue } }
    }

    package var script: ScriptDefinition? {
        get { rare?.fields.script }
        set { change { $0.script = newValue } }
    }

    package var calledElement: CalledElementDefinition? {
        get { rare?.fields.calledElement }
        set { change { $0.calledElement = newValue } }
    }

    package var calledDecision: CalledDecision? {
        get { rare?.fields.calledDecision }
        set { change { $0.calledDecision = newValue } }
    }

    package var form: FormDefinition? {
        get { rare?.fields.form }
        set { change { $0.form = newValue } }
    }

    /// The multi-instance or standard loop characteristics.
    package var loop: LoopDefinition? {
        get { rare?.fields.loop }
        set { change { $0.loop = newValue } }
    }

    /// Present on ad-hoc sub-processes.
    package var adHoc: AdHocDefinition? {
        get { rare?.fields.adHoc }
        set { change { $0.adHoc = newValue } }
    }

    /// Present on the elements directly inside an ad-hoc sub-process.
    package var notes: ElementNotes? {
        get { rare?.fields.notes }
        set { change { $0.notes = newValue } }
    }

    /// Present on receive tasks and event-based gateways that begin process instances.
    package var instantiation: Instantiation? {
        get { rare?.fields.instantiation }
        set { change { $0.instantiation = newValue } }
    }

    /// What an event throws besides `event` or its job.
    package var furtherEvents: [EventDefinition] {
        get { rare?.fields.furtherEvents ?? [] }
        set { change { $0.furtherEvents = newValue } }
    }

    /// How many tokens must arrive before an activity starts.
    package var startQuantity: Int32 {
        get { rare?.fields.startQuantity ?? 1 }
        set { change { $0.startQuantity = newValue } }
    }

    /// How many tokens an activity emits on each outgoing flow that it takes.
    package var completionQuantity: Int32 {
        get { rare?.fields.completionQuantity ?? 1 }
        set { change { $0.completionQuantity = newValue } }
    }

    /// The local variable that receives the element's result as an object; on an event, the caught error.
    package var resultVariable: String? {
        get { rare?.fields.resultVariable }
        set { change { $0.resultVariable = newValue } }
    }

    /// The typed variables that a process or sub-process declares.
    package var dataObjects: [DataObject] {
        get { rare?.fields.dataObjects ?? [] }
        set { change { $0.dataObjects = newValue } }
    }

    /// The typed variables that a user task or start event reads or writes.
    package var formData: [DataObject] {
        get { rare?.fields.formData ?? [] }
        set { change { $0.formData = newValue } }
    }

    /// The declared inputs of a process.
    package var inputs: [ProcessInput] {
        get { rare?.fields.inputs ?? [] }
        set { change { $0.inputs = newValue } }
    }

    /// Whether activities that completed inside an interrupted sub-process of this process can still be compensated.
    package var undoesInterrupted: Bool {
        get { rare?.fields.undoesInterrupted ?? false }
        set { change { $0.undoesInterrupted = newValue } }
    }

    /// The extensions in Thalweg's namespace that are kept as they were written, in file order.
    package var extensionElements: [ExtensionElement] {
        get { rare?.fields.extensionElements ?? [] }
        set { change { $0.extensionElements = newValue } }
    }

    private var rare: RareParts? { parts.fields.rare }

    /// Changed in place, so that a list that grows is not copied each time.
    private var fields: ElementParts.Fields {
        get { parts.fields }
        _modify {
            if !isKnownUniquelyReferenced(&parts) { parts = ElementParts(parts.fields) }
            yield &parts.fields
        }
    }

    private mutating func change(_ body: (inout RareParts.Fields) -> Void) {
        var changed = rare?.fields ?? RareParts.Fields()
        body(&changed)
        fields.rare = changed == RareParts.Fields() ? nil : RareParts(changed)
    }
}

/// The copy-on-write storage of an element. The engine copies elements constantly, so a copy is a single pointer. It is
/// mutated only when uniquely referenced, which makes it safe to send.
private final class ElementParts: Hashable, @unchecked Sendable {
    struct Fields: Hashable, Sendable {
        var id: String
        var name: String?
        var kind: ElementKind
        var parent: Int?
        var incoming: [Int] = []
        var outgoing: [Int] = []
        var defaultFlow: Int?
        var children: [Int] = []
        var boundaryEvents: [Int] = []
        var attachedTo: Int?
        var isInterrupting: Bool = true
        var isTransaction: Bool = false
        var isForCompensation: Bool = false
        var listeners: [Listener] = []
        var jobPriority: ModelExpression?
        var inputMappings: [VariableMapping] = []
        var outputMappings: [VariableMapping] = []
        var rare: RareParts?
    }

    var fields: Fields

    init(_ fields: Fields) { self.fields = fields }

    static func == (left: ElementParts, right: ElementParts) -> Bool { left.fields == right.fields }
    func hash(into hasher: inout Hasher) { hasher.combine(fields) }
}

/// Properties that few elements have, stored separately to save memory.
private final class RareParts: Hashable, Sendable {
    struct Fields: Hashable {
        var event: EventDefinition?
        var activationCondition: ModelExpression?
        var message: MessageDefinition?
        var job: JobDefinition?
        var userTask: UserTaskDefinition?
        var script: ScriptDefinition?
        var calledElement: CalledElementDefinition?
        var calledDecision: CalledDecision?
        var form: FormDefinition?
        var loop: LoopDefinition?
        var adHoc: AdHocDefinition?
        var notes: ElementNotes?
        var instantiation: Instantiation?
        var furtherEvents: [EventDefinition] = []
        var startQuantity: Int32 = 1
        var completionQuantity: Int32 = 1
        var resultVariable: String?
        var dataObjects: [DataObject] = []
        var formData: [DataObject] = []
        var inputs: [ProcessInput] = []
        var undoesInterrupted = false
        var extensionElements: [ExtensionElement] = []
    }

    let fields: Fields

    init(_ fields: Fields) { self.fields = fields }

    static func == (left: RareParts, right: RareParts) -> Bool { left.fields == right.fields }
    func hash(into hasher: inout Hasher) { hasher.combine(fields) }
}

/// A flow from one element to the next.
package struct SequenceFlow: Hashable, Sendable {
    package var id: String
    package var source: Int
    package var target: Int
    package var condition: ModelExpression?

    package init(id: String, source: Int, target: Int, condition: ModelExpression? = nil) {
        self.id = id
        self.source = source
        self.target = target
        self.condition = condition
    }
}
