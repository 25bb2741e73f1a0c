public import Basics
public import Records

public enum IncidentType: String, SpelledWord, CaseIterable {
    case ioMapping = "IO_MAPPING_ERROR"
    case extractValue = "EXTRACT_VALUE_ERROR"
    case condition = "CONDITION_ERROR"
    case calledElement = "CALLED_ELEMENT_ERROR"
    case resourceNotFound = "RESOURCE_NOT_FOUND"
    case jobNoRetries = "JOB_NO_RETRIES"
    case listenerNoRetries = "EXECUTION_LISTENER_NO_RETRIES"
    case taskListenerNoRetries = "TASK_LISTENER_NO_RETRIES"
    case adHocNoRetries = "AD_HOC_SUB_PROCESS_NO_RETRIES"
    case unhandledError = "UNHANDLED_ERROR_EVENT"
    case messageSizeExceeded = "MESSAGE_SIZE_EXCEEDED"
    /// Executing it failed by a fault of the engine.
    case unknown = "UNKNOWN"
    case calledDecision = "CALLED_DECISION_ERROR"
    case decisionEvaluation = "DECISION_EVALUATION_ERROR"
    case formNotFound = "FORM_NOT_FOUND"
}

public struct IncidentRecord: Hashable, Sendable {
    public var key: Key
    public var type: IncidentType
    public var message: String
    public var isResolved: Bool
    public var createdAt: GroupTime
    public var elementID: String
    public var elementInstanceKey: Key
    public var processInstanceKey: Key
    public var jobKey: Key?
    public var tenantID: String

    @inlinable public init(
        key: Key = Key(0),
        type: IncidentType = .unknown,
        message: String = "",
        isResolved: Bool = false,
        createdAt: GroupTime = 0,
        elementID: String = "",
        elementInstanceKey: Key = Key(0),
        processInstanceKey: Key = Key(0),
        jobKey: Key? = nil,
        tenantID: String = ""
    ) {
        self.key = key
        self.type = type
        self.message = message
        self.isResolved = isResolved
        self.createdAt = createdAt
        self.elementID = elementID
        self.elementInstanceKey = elementInstanceKey
        self.processInstanceKey = processInstanceKey
        self.jobKey = jobKey
        self.tenantID = tenantID
    }
}

extension IncidentRecord: Record {
    public static let process = Index("incident_process", ["processInstanceKey", "state"], servesSearches: true)

    public static let table = Table(
        number: 13,
        name: "incident",
        key: ["incidentKey"],
        owner: .processInstance(column: "processInstanceKey"),
        indexes: [process]
    )
    public static let blank = IncidentRecord()
    public var id: Key { key }

    @inlinable public mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("incidentKey", &key)
        try visitor.field("errorType", &type)
        try visitor.field("errorMessage", &message)
        try visitor.field("state", &isResolved)
        try visitor.field("creationTime", &createdAt)
        try visitor.field("elementId", &elementID)
        try visitor.field("elementInstanceKey", &elementInstanceKey)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("jobKey", &jobKey)
        try visitor.field("tenantId", &tenantID)
    }
}

extension View {
    package static let incident = View(
        "incident",
        "incident",
        of: IncidentRecord.table,
        [
            ViewField("incidentKey", .key),
            ViewField(
                "errorType",
                .string,
                documented: """
                    UNSPECIFIED UNKNOWN IO_MAPPING_ERROR JOB_NO_RETRIES EXECUTION_LISTENER_NO_RETRIES
                    TASK_LISTENER_NO_RETRIES AD_HOC_SUB_PROCESS_NO_RETRIES CONDITION_ERROR EXTRACT_VALUE_ERROR
                    CALLED_ELEMENT_ERROR UNHANDLED_ERROR_EVENT MESSAGE_SIZE_EXCEEDED CALLED_DECISION_ERROR
                    DECISION_EVALUATION_ERROR FORM_NOT_FOUND RESOURCE_NOT_FOUND SECRET_RESOLUTION_ERROR
                    """
            ),
            ViewField("errorMessage", .string, in: [.filter, .item]),
            ViewField(
                "state",
                words: [ViewWord("ACTIVE", 0, endsWithInstance: true), ViewWord("RESOLVED", 1)],
                documented: "ACTIVE RESOLVED MIGRATED PENDING UNKNOWN"
            ),
            ViewField("creationTime", .date, from: .own(followsKey: true)),
            ViewField("elementId", .string),
            ViewField("elementInstanceKey", .key),
            ViewField("processDefinitionId", .string, from: .definition()),
            ViewField("processDefinitionKey", .key, from: .instance()),
            ViewField("processInstanceKey", .key),
            ViewField("rootProcessInstanceKey", .key, from: .instance(), in: .item),
            ViewField("jobKey", .key, isNullable: true),
            ViewField("tenantId", .string),
        ]
    )
}

extension RecordStore {
    package func incident(_ key: Key) throws -> IncidentRecord? { try rows(IncidentRecord.self).get(key) }
}
