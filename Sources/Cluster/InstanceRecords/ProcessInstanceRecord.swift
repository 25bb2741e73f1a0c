public import Basics
public import Records

/// The lifecycle state of a process instance.
public enum InstanceState: UInt8, NumberedWord {
    case active = 0
    case completed = 1
    case terminated = 2
}

/// The state as it is stored and shown in the API, where suspension is a state of its own.
public enum ShownInstanceState: UInt8, NumberedWord {
    case active = 0
    case completed = 1
    case terminated = 2
    case suspended = 3

    @inlinable public init(_ state: InstanceState, isSuspended: Bool) {
        self =
            switch state {
            case .active: isSuspended ? .suspended : .active
            case .completed: .completed
            case .terminated: .terminated
            }
    }

    @inlinable public var state: InstanceState {
        switch self {
        case .active, .suspended: .active
        case .completed: .completed
        case .terminated: .terminated
        }
    }
}

/// One run of a process definition.
public struct ProcessInstanceRecord: Hashable, Sendable {
    public var key: Key
    public var definitionKey: Key
    public var parentInstanceKey: Key?
    /// The call activity's element instance in the parent.
    public var parentElementInstanceKey: Key?
    public var rootInstanceKey: Key
    public var state: InstanceState
    public var startedAt: GroupTime
    public var endedAt: GroupTime?
    public var tenantID: String
    public var tags: [String]
    public var businessID: String?
    /// Set when a message start event with a correlation key started it: only one such instance runs at a time.
    public var startCorrelationKey: String?
    /// Number of call activities above it.
    public var depth: Int32
    /// The request that awaits the instance's result, and the variables to return.
    public var awaitingRequest: RequestID?
    public var awaitedVariables: [String]
    /// Set when a signal of another instance started it: the root instance at the start of that chain of signals. The
    /// whole chain is charged to that root's budget, so signals cannot be used to escape it.
    public var originKey: Key?
    /// When it was suspended; nil unless it is suspended.
    public var suspendedAt: GroupTime?
    /// When it was last migrated. Sequence flows taken before then refer to the previous definition's layout.
    public var migratedAt: GroupTime?
    /// Its trace, and the span that has started it; nil unless it is traced. See `TraceParent`.
    public var traceParent: String?
    /// Its `Recipient`; nil unless it was migrated to another process.
    public var jointRecipient: String?
    /// Its requester. A called instance has that of its caller.
    public var startedBy: Party
    /// It has the data types that its group had when it gave out this key. Set by a migration, or by a caller that
    /// keeps older types.
    public var typesKey: Key?
    /// The places of sensitive values that its model does not tell: see `SensitivePlace`.
    public var sensitivePlaces: String?

    @inlinable public init(
        key: Key = Key(0),
        definitionKey: Key = Key(0),
        parentInstanceKey: Key? = nil,
        parentElementInstanceKey: Key? = nil,
        rootInstanceKey: Key = Key(0),
        state: InstanceState = .active,
        startedAt: GroupTime = 0,
        endedAt: GroupTime? = nil,
        tenantID: String = "",
        tags: [String] = [],
        businessID: String? = nil,
        startCorrelationKey: String? = nil,
        depth: Int32 = 0,
        awaitingRequest: RequestID? = nil,
        awaitedVariables: [String] = [],
        originKey: Key? = nil,
        suspendedAt: GroupTime? = nil,
        migratedAt: GroupTime? = nil,
        startedBy: Party = Party()
    ) {
        self.key = key
        self.definitionKey = definitionKey
        self.parentInstanceKey = parentInstanceKey
        self.parentElementInstanceKey = parentElementInstanceKey
        self.rootInstanceKey = rootInstanceKey
        self.state = state
        self.startedAt = startedAt
        self.endedAt = endedAt
        self.tenantID = tenantID
        self.tags = tags
        self.businessID = businessID
        self.startCorrelationKey = startCorrelationKey
        self.depth = depth
        self.awaitingRequest = awaitingRequest
        self.awaitedVariables = awaitedVariables
        self.originKey = originKey
        self.suspendedAt = suspendedAt
        self.migratedAt = migratedAt
        self.startedBy = startedBy
    }
}

extension ProcessInstanceRecord: Record {
    public static let definition = Index("process_instance_definition", ["processDefinitionKey"], servesSearches: true)
    public static let parent = Index(
        "process_instance_parent",
        ["parentProcessInstanceKey"],
        where: .isPresent("parentProcessInstanceKey"),
        servesSearches: true
    )
    public static let root = Index(
        "process_instance_root",
        ["rootProcessInstanceKey"],
        where: .isPresent("parentProcessInstanceKey"),
        servesSearches: true
    )
    public static let business = Index(
        "process_instance_business",
        ["businessId"],
        where: .isPresent("businessId"),
        servesSearches: true
    )
    /// Running root instances, among which a business ID may have to be unique.
    public static let runningBusiness = Index(
        "process_instance_running_business",
        ["businessId"],
        where: .both(.isPresent("businessId"), .both(.isAbsent("parentProcessInstanceKey"), .isOneOf("state", [0, 3])))
    )
    public static let start = Index(
        "process_instance_start",
        ["startCorrelationKey"],
        where: .both(.isPresent("startCorrelationKey"), .isOneOf("state", [0, 3]))
    )
    /// Few ended instances remain in the state; this index finds them without a full scan.
    public static let ended = Index("process_instance_ended", ["state"], where: .isOneOf("state", [1, 2]))

    public static let table = Table(
        number: 4,
        name: "process_instance",
        key: ["processInstanceKey"],
        owner: .processInstance(column: "processInstanceKey"),
        indexes: [definition, parent, root, business, runningBusiness, start, ended]
    )
    public static let blank = ProcessInstanceRecord()
    public var id: Key { key }

    @inlinable public mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processInstanceKey", &key)
        try visitor.field("processDefinitionKey", &definitionKey)
        try visitor.field("parentProcessInstanceKey", &parentInstanceKey)
        try visitor.field("parentElementInstanceKey", &parentElementInstanceKey)
        try visitor.field("rootProcessInstanceKey", &rootInstanceKey)
        var shown = ShownInstanceState(state, isSuspended: suspendedAt != nil)
        try visitor.field("state", &shown)
        state = shown.state
        try visitor.field("startDate", &startedAt)
        try visitor.field("endDate", &endedAt)
        try visitor.field("tenantId", &tenantID)
        try visitor.list("tags", &tags)
        try visitor.field("businessId", &businessID)
        try visitor.field("startCorrelationKey", &startCorrelationKey)
        try visitor.field("depth", &depth)
        try visitor.field("awaitingRequest", &awaitingRequest)
        try visitor.list("awaitedVariables", &awaitedVariables)
        try visitor.field("originKey", &originKey)
        try visitor.field("suspendedDate", &suspendedAt)
        try visitor.field("migratedDate", &migratedAt)
        try visitor.field("traceParent", &traceParent, since: 3)
        try visitor.field("recipient", &jointRecipient, since: 5)
        try startedBy.fields("startedBy", "startedByKey", &visitor)
        try visitor.field("typesKey", &typesKey, since: 6)
        try visitor.field("sensitivePlaces", &sensitivePlaces, since: 6)
    }
}

extension View {
    package static let processInstance = View(
        "processInstance",
        "process instance",
        of: ProcessInstanceRecord.table,
        [
            ViewField("processInstanceKey", .key),
            ViewField("processDefinitionId", .string, from: .definition()),
            ViewField("processDefinitionName", .string, isNullable: true, from: .definition("name")),
            ViewField("processDefinitionVersion", .integer, from: .definition("version")),
            ViewField("processDefinitionVersionTag", .string, isNullable: true, from: .definition("versionTag")),
            ViewField("processDefinitionKey", .key),
            ViewField("parentProcessInstanceKey", .key, isNullable: true),
            ViewField("parentElementInstanceKey", .key, isNullable: true),
            ViewField("rootProcessInstanceKey", .key, in: .item),
            ViewField("startDate", .date, from: .own(followsKey: true)),
            ViewField("endDate", .date, isNullable: true),
            ViewField(
                "state",
                words: [
                    ViewWord("ACTIVE", 0, endsWithInstance: true), ViewWord("COMPLETED", 1), ViewWord("TERMINATED", 2),
                    ViewWord("SUSPENDED", 3, endsWithInstance: true),
                ]
            ),
            ViewField("hasIncident", .boolean, from: .computed),
            ViewField("tenantId", .string),
            ViewField("tags", .json, in: .item),
            ViewField("businessId", .string, isNullable: true),
            ViewField("suspendedDate", .date, isNullable: true),
            ViewField("migratedDate", .date, isNullable: true, in: []),
            ViewField("startedBy", .string, in: [.filter, .itemIfSet], isAdded: true),
            ViewField("startedByKey", .key, in: [], isAdded: true),
        ],
        filters: [
            ("variables", .variables(.variable)),
            ("tags", .tags),
            ("elementId", .related(.elementInstance, "elementId")),
            ("elementInstanceState", .related(.elementInstance, "state")),
            ("hasElementInstanceIncident", .related(.elementInstance, "hasIncident")),
            ("errorMessage", .related(.incident, "errorMessage")),
            ("hasRetriesLeft", .related(.job, "hasFailedWithRetriesLeft")),
            ("incidentErrorHashCode", .unsupported),
            ("batchOperationKey", .related(.batchItem, "batchOperationKey")),
            ("batchOperationId", .related(.batchItem, "batchOperationKey")),
        ],
        allowsAlternatives: true
    )
}

extension RecordStore {
    package func processInstance(_ key: Key) throws -> ProcessInstanceRecord? {
        try rows(ProcessInstanceRecord.self).get(key)
    }

    /// The oldest instance of a definition that has not ended.
    package func activeInstance(of definition: Key) throws -> ProcessInstanceRecord? {
        var last: Key?
        while true {
            let page = try rows(ProcessInstanceRecord.self).scan(
                ProcessInstanceRecord.definition,
                [.key(definition)],
                after: last,
                limit: 100
            )
            if let found = page.first(where: { $0.state == .active }) { return found }
            guard page.count == 100 else { return nil }
            last = page.last?.key
        }
    }

    /// Whether an active instance of this `Recipient` was started by a message with this correlation key.
    package func hasActiveInstance(processID: String, tenantID: String, startCorrelationKey: String) throws -> Bool {
        var last: Key?
        while true {
            let page = try rows(ProcessInstanceRecord.self).scan(
                ProcessInstanceRecord.start,
                [.text(startCorrelationKey)],
                after: last,
                limit: 100
            )
            for instance in page where instance.tenantID == tenantID {
                guard let definition = try definition(instance.definitionKey) else { continue }
                if instance.recipient(in: definition).sharesMessages(with: processID) { return true }
            }
            guard page.count == 100 else { return false }
            last = page.last?.key
        }
    }
}
