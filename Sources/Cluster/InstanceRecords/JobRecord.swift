public import Basics
public import Records

/// The internal state of a job.
public enum JobState: UInt8, NumberedWord {
    /// May be activated.
    case activatable = 0
    /// With a worker until its deadline.
    case activated = 1
    /// Failed with retries left; activatable when its back-off is over.
    case backingOff = 2
    /// Failed without retries, waits for an operator.
    case failed = 3
    /// A BPMN error that nothing caught, waits for an operator.
    case errorThrown = 4
    case completed = 5
    case canceled = 6
    /// Kept from workers because its instance is suspended.
    case held = 7
}

/// What last happened to a job, as searches show it.
public enum JobMark: UInt8, NumberedWord {
    case created = 0
    case completed = 1
    case failed = 2
    case timedOut = 3
    case canceled = 4
    case errorThrown = 5
    case retriesUpdated = 6
    case timeoutUpdated = 7
    case priorityUpdated = 8
}

/// What a job is for.
public enum JobRole: UInt8, NumberedWord {
    /// The element's own work.
    case element = 0
    /// An execution listener at the element's start.
    case startListener = 1
    /// An execution listener at the element's end.
    case endListener = 2
    /// An ad-hoc sub-process, whose worker chooses what it does.
    case adHocSubProcess = 4
    /// An execution listener of a process that is canceled.
    case cancelListener = 5
    /// An execution listener that runs before a multi-instance activity.
    case beforeAllListener = 6
    /// A listener of a user task that is being created, assigned, changed, completed or canceled.
    case creatingListener = 7
    case assigningListener = 8
    case updatingListener = 9
    case completingListener = 10
    case cancelingListener = 11

    public var isListener: Bool { self != .element && self != .adHocSubProcess }
    /// Whether it is about a user task, not about its element.
    public var isTaskListener: Bool { rawValue >= JobRole.creatingListener.rawValue }
}

/// An attempt that may have had an effect which is not harmless to repeat, by what follows if it is lost.
public enum JobBeginning: UInt8, NumberedWord {
    /// Its step allows a retry.
    case repeatable = 0
    /// An operator has to decide.
    case once = 1
}

public struct JobRecord: Hashable, Sendable {
    public var key: Key
    public var type: String
    public var processInstanceKey: Key
    public var elementInstanceKey: Key
    public var elementID: String
    public var state: JobState
    public var mark: JobMark
    public var retries: Int32
    public var priority: Int32
    public var worker: String
    /// End of the activation (`activated`) or of the back-off (`backingOff`).
    public var deadline: GroupTime?
    /// Number of activations so far; the fencing token.
    public var activations: Int32
    public var errorCode: String?
    public var errorMessage: String?
    /// JSON object of strings.
    public var headers: [UInt8]
    public var tenantID: String
    public var createdAt: GroupTime
    public var updatedAt: GroupTime
    public var endedAt: GroupTime?
    public var role: JobRole
    /// The place of the listener among those of the element.
    public var listener: Int32
    /// Why its worker denied what a listener was asked about; empty without a reason, nil if it did not.
    public var deniedReason: String?
    /// The address of the runners that it was forwarded to. It counts as activated while it waits for one of them.
    public var reservedFor: String?
    /// How many of its activations have only forwarded it.
    public var forwards: Int32?
    /// What runners have found out about this attempt, such as who has declined it. The engine does not read it.
    public var routingNotes: String?
    /// Set by a runner before the first effect of the latest attempt, and until that attempt's outcome is known.
    public var beginning: JobBeginning?
    /// Why a report of the latest attempt was refused for its data.
    public var refusal: String?
    /// True if its first runner was of release 0.5.0, and so used an idempotency key without a suffix.
    public var hasPlainKey: Bool?

    /// Whether a runner is doing work that is not harmless to repeat.
    public var isAtWork: Bool { state == .activated && beginning != nil }
    /// Whether such work was lost, and the job has an incident for that.
    public var hasUnknownOutcome: Bool { state == .failed && beginning != nil }

    /// Which attempt at the work an activation is, from 1.
    public func attempt(ofActivation number: Int32) -> Int32 { max(1, number - (forwards ?? 0)) }

    @inlinable public init(
        key: Key = Key(0),
        type: String = "",
        processInstanceKey: Key = Key(0),
        elementInstanceKey: Key = Key(0),
        elementID: String = "",
        state: JobState = .activatable,
        mark: JobMark = .created,
        retries: Int32 = 0,
        priority: Int32 = 0,
        worker: String = "",
        deadline: GroupTime? = nil,
        activations: Int32 = 0,
        errorCode: String? = nil,
        errorMessage: String? = nil,
        headers: [UInt8] = [],
        tenantID: String = "",
        createdAt: GroupTime = 0,
        updatedAt: GroupTime = 0,
        endedAt: GroupTime? = nil,
        role: JobRole = .element,
        listener: Int32 = 0,
        deniedReason: String? = nil
    ) {
        self.key = key
        self.type = type
        self.processInstanceKey = processInstanceKey
        self.elementInstanceKey = elementInstanceKey
        self.elementID = elementID
        self.state = state
        self.mark = mark
        self.retries = retries
        self.priority = priority
        self.worker = worker
        self.deadline = deadline
        self.activations = activations
        self.errorCode = errorCode
        self.errorMessage = errorMessage
        self.headers = headers
        self.tenantID = tenantID
        self.createdAt = createdAt
        self.updatedAt = updatedAt
        self.endedAt = endedAt
        self.role = role
        self.listener = listener
        self.deniedReason = deniedReason
    }
}

extension JobRecord: Record {
    public static let activatable = Index(
        "job_activatable",
        ["tenantId", "type", .descending("priority")],
        where: .equals("state", 0)
    )
    public static let reserved = Index(
        "job_reserved",
        ["tenantId", "type", "reservedFor", .descending("priority")],
        where: .both(.equals("state", 1), .isPresent("reservedFor"))
    )
    public static let deadline = Index(
        "job_deadline",
        ["deadline"],
        where: .both(.isOneOf("state", [1, 2]), .isPresent("deadline"))
    )
    public static let process = Index("job_process", ["processInstanceKey"], servesSearches: true)

    public static let table = Table(
        number: 8,
        name: "job",
        key: ["jobKey"],
        owner: .processInstance(column: "processInstanceKey"),
        indexes: [activatable, deadline, process, reserved]
    )
    public static let blank = JobRecord()
    public var id: Key { key }

    @inlinable public mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("jobKey", &key)
        try visitor.field("type", &type)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("elementInstanceKey", &elementInstanceKey)
        try visitor.field("elementId", &elementID)
        try visitor.field("state", &state)
        try visitor.field("mark", &mark)
        try visitor.field("retries", &retries)
        try visitor.field("priority", &priority)
        try visitor.field("worker", &worker)
        try visitor.field("deadline", &deadline)
        try visitor.field("activations", &activations)
        try visitor.field("errorCode", &errorCode)
        try visitor.field("errorMessage", &errorMessage)
        try visitor.text("customHeaders", &headers)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("creationTime", &createdAt)
        try visitor.field("lastUpdateTime", &updatedAt)
        try visitor.field("endTime", &endedAt)
        try visitor.field("role", &role)
        try visitor.field("listener", &listener)
        try visitor.field("deniedReason", &deniedReason)
        try visitor.field("reservedFor", &reservedFor, since: 5)
        try visitor.field("forwards", &forwards, since: 5)
        try visitor.field("routingNotes", &routingNotes, since: 5)
        try visitor.field("beginning", &beginning, since: 6)
        try visitor.field("refusal", &refusal, since: 6)
        try visitor.field("hasPlainKey", &hasPlainKey, since: 6)
    }
}

extension View {
    package static let job = View(
        "job",
        "job",
        of: JobRecord.table,
        [
            ViewField("jobKey", .key),
            ViewField("type", .string),
            ViewField("worker", .string),
            ViewField(
                "state",
                words: [
                    ViewWord("CREATED", 0), ViewWord("COMPLETED", 1), ViewWord("FAILED", 2), ViewWord("TIMED_OUT", 3),
                    ViewWord("CANCELED", 4), ViewWord("ERROR_THROWN", 5), ViewWord("RETRIES_UPDATED", 6),
                    ViewWord("TIMEOUT_UPDATED", 7), ViewWord("PRIORITY_UPDATED", 8), ViewWord("MIGRATED", 9),
                ],
                of: "mark"
            ),
            ViewField(
                "kind",
                words: [
                    ViewWord("BPMN_ELEMENT", 0), ViewWord("EXECUTION_LISTENER", 1, 2, 5, 6),
                    ViewWord("TASK_LISTENER", 7, 8, 9, 10, 11), ViewWord("AD_HOC_SUB_PROCESS", 4),
                ],
                of: "role"
            ),
            ViewField(
                "listenerEventType",
                words: [
                    ViewWord("UNSPECIFIED", 0, 4), ViewWord("START", 1), ViewWord("END", 2), ViewWord("CANCEL", 5),
                    ViewWord("BEFORE_ALL", 6), ViewWord("CREATING", 7), ViewWord("ASSIGNING", 8),
                    ViewWord("UPDATING", 9), ViewWord("COMPLETING", 10), ViewWord("CANCELING", 11),
                ],
                of: "role"
            ),
            ViewField("retries", .integer),
            ViewField("priority", .integer),
            ViewField("deadline", .date, isNullable: true, from: .computed),
            ViewField("errorCode", .string, isNullable: true),
            ViewField("errorMessage", .string, isNullable: true),
            ViewField("hasFailedWithRetriesLeft", .boolean, from: .computed),
            ViewField("isDenied", .boolean, isNullable: true, from: .computed),
            ViewField("deniedReason", .string, isNullable: true),
            ViewField("customHeaders", .json, in: .item),
            ViewField("elementId", .string),
            ViewField("elementInstanceKey", .key),
            ViewField("processDefinitionId", .string, from: .definition()),
            ViewField("processDefinitionKey", .key, from: .instance()),
            ViewField("processInstanceKey", .key),
            ViewField("rootProcessInstanceKey", .key, from: .instance(), in: .item),
            ViewField("businessId", .string, isNullable: true, from: .instance(), in: .item),
            ViewField("tenantId", .string),
            ViewField("creationTime", .date, from: .own(followsKey: true)),
            ViewField("lastUpdateTime", .date, in: [.filter, .item]),
            ViewField("endTime", .date, isNullable: true),
        ]
    )
}

extension RecordStore {
    package func job(_ key: Key) throws -> JobRecord? { try rows(JobRecord.self).get(key) }

    /// Activatable jobs of a type, highest priority first, then by key, at most `limit`.
    package func activatableJobs(type: String, tenantIDs: [String], limit: Int) throws -> [JobRecord] {
        var found: [JobRecord] = []
        for (position, tenantID) in tenantIDs.enumerated() where !tenantIDs[..<position].contains(tenantID) {
            let jobs = rows(JobRecord.self)
            found += try jobs.scan(JobRecord.activatable, [.text(tenantID), .text(type)], limit: limit)
        }
        guard tenantIDs.count > 1 else { return found }
        found.sort { ($1.priority, $0.key) < ($0.priority, $1.key) }
        return Array(found.prefix(max(0, limit)))
    }
}
