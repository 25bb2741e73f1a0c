public import BPMNModel
public import Basics
public import Records

/// The lifecycle of an element instance.
public enum ElementState: UInt8, NumberedWord {
    case activating = 0
    case activated = 1
    case completing = 2
    case terminating = 3
    case completed = 4
    case terminated = 5

    public var isFinal: Bool { rawValue >= ElementState.completed.rawValue }
}

/// Stored as models spell it.
extension ElementKind: SpelledWord {}

/// The outgoing flows that an element instance took: their positions in the definition's layout
/// (`ProcessLayoutRecord`), as comma-separated text.
public struct FlowPlaces: Hashable, Sendable, FieldValue {
    public static var columnType: ColumnType { .text }
    public var text = ""

    public init() {}

    package init(_ places: [Int32]) {
        text = places.count == 1 ? String(places[0]) : places.map { String($0) }.joined(separator: ",")
    }

    public func write(to writer: inout ByteWriter) { writer.write(text) }
    public init(from reader: inout ByteReader) throws { text = try reader.string() }
    public func write(column: inout some ColumnWriter) throws { try column.write(text: text) }
    public init(column: inout some ColumnReader) throws { text = try column.text() }
}

/// One activation of an element. The process itself has one too, under the key of the instance.
public struct ElementInstanceRecord: Hashable, Sendable {
    public var key: Key
    public var processInstanceKey: Key
    public var elementID: String
    /// The element's name in the model.
    public var name: String?
    public var kind: ElementKind
    /// The element instance that contains it; nil for the process.
    public var scopeKey: Key?
    public var state: ElementState
    public var startedAt: GroupTime
    public var endedAt: GroupTime?
    /// The direct children that have not ended, plus the flows being taken.
    public var activeChildren: Int32
    /// The job, user task or called instance it waits for.
    public var waitsFor: Key?
    public var incidentKey: Key?
    /// The boundary event's instance that continues once this one has terminated.
    public var interruptedBy: Key?
    public var takenFlows: FlowPlaces

    @inlinable public init(
        key: Key = Key(0),
        processInstanceKey: Key = Key(0),
        elementID: String = "",
        name: String? = nil,
        kind: ElementKind = .process,
        scopeKey: Key? = nil,
        state: ElementState = .activating,
        startedAt: GroupTime = 0,
        endedAt: GroupTime? = nil,
        activeChildren: Int32 = 0,
        waitsFor: Key? = nil,
        incidentKey: Key? = nil,
        interruptedBy: Key? = nil,
        takenFlows: FlowPlaces = FlowPlaces()
    ) {
        self.key = key
        self.processInstanceKey = processInstanceKey
        self.elementID = elementID
        self.name = name
        self.kind = kind
        self.scopeKey = scopeKey
        self.state = state
        self.startedAt = startedAt
        self.endedAt = endedAt
        self.activeChildren = activeChildren
        self.waitsFor = waitsFor
        self.incidentKey = incidentKey
        self.interruptedBy = interruptedBy
        self.takenFlows = takenFlows
    }
}

extension ElementInstanceRecord: Record {
    public static let process = Index("element_instance_process", ["processInstanceKey"], servesSearches: true)
    /// Only what has not ended: an instance that loops keeps thousands of ended elements out of it. A process is in no
    /// scope.
    public static let active = Index(
        "element_instance_active",
        ["elementInstanceScopeKey"],
        where: .both(.isBelow("state", 4), .isPresent("elementInstanceScopeKey"))
    )

    public static let table = Table(
        number: 5,
        name: "element_instance",
        key: ["elementInstanceKey"],
        owner: .processInstance(column: "processInstanceKey"),
        indexes: [process, active]
    )
    public static let blank = ElementInstanceRecord()
    public var id: Key { key }

    @inlinable public mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("elementInstanceKey", &key)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("elementId", &elementID)
        try visitor.field("elementName", &name)
        try visitor.field("type", &kind)
        try visitor.field("elementInstanceScopeKey", &scopeKey)
        try visitor.field("state", &state)
        try visitor.field("startDate", &startedAt)
        try visitor.field("endDate", &endedAt)
        try visitor.field("activeChildren", &activeChildren)
        try visitor.field("waitsFor", &waitsFor)
        try visitor.field("incidentKey", &incidentKey)
        try visitor.field("interruptedBy", &interruptedBy)
        try visitor.field("takenFlows", &takenFlows)
    }
}

extension View {
    package static let elementInstance = View(
        "elementInstance",
        "element instance",
        of: ElementInstanceRecord.table,
        [
            ViewField("elementInstanceKey", .key),
            ViewField("elementId", .string),
            // Clients require a name; an element without one goes by its id.
            ViewField("elementName", .string, isNullable: true, in: [.filter, .sort]),
            ViewField(
                "type",
                .string,
                // Clients know no word for complex gateways.
                from: .kinds(ElementKind.allCases.filter { $0 != .complexGateway }.map(\.rawValue)),
                documented: """
                    UNSPECIFIED PROCESS SUB_PROCESS EVENT_SUB_PROCESS AD_HOC_SUB_PROCESS
                    AD_HOC_SUB_PROCESS_INNER_INSTANCE START_EVENT INTERMEDIATE_CATCH_EVENT
                    INTERMEDIATE_THROW_EVENT BOUNDARY_EVENT END_EVENT SERVICE_TASK RECEIVE_TASK USER_TASK
                    MANUAL_TASK TASK EXCLUSIVE_GATEWAY INCLUSIVE_GATEWAY PARALLEL_GATEWAY EVENT_BASED_GATEWAY
                    SEQUENCE_FLOW MULTI_INSTANCE_BODY CALL_ACTIVITY BUSINESS_RULE_TASK SCRIPT_TASK SEND_TASK
                    UNKNOWN
                    """
            ),
            ViewField(
                "state",
                words: [
                    ViewWord("ACTIVE", 0, 1, 2, 3, endsWithInstance: true), ViewWord("COMPLETED", 4),
                    ViewWord("TERMINATED", 5),
                ]
            ),
            ViewField("startDate", .date, from: .own(followsKey: true)),
            ViewField("endDate", .date, isNullable: true),
            ViewField("hasIncident", .boolean, from: .computed, in: [.filter, .item]),
            ViewField("incidentKey", .key, isNullable: true),
            ViewField("elementInstanceScopeKey", .key, in: .filter),
            ViewField("processInstanceKey", .key),
            ViewField("rootProcessInstanceKey", .key, from: .instance(), in: .item),
            ViewField("processDefinitionKey", .key, from: .instance()),
            ViewField("processDefinitionId", .string, from: .definition()),
            ViewField("tenantId", .string, from: .instance()),
            ViewField("takenFlows", .string, in: []),
        ],
        items: [("elementName", .fieldOr("elementName", "elementId"))],
        allowsAlternatives: true
    )
}

extension RecordStore {
    package func elementInstance(_ key: Key) throws -> ElementInstanceRecord? {
        try rows(ElementInstanceRecord.self).get(key)
    }

    /// Element instances directly inside a scope that have not ended, by key, with keys greater than `after`.
    package func activeChildren(scope: Key, after: Key?, limit: Int) throws -> [ElementInstanceRecord] {
        try rows(ElementInstanceRecord.self).scan(
            ElementInstanceRecord.active,
            [.key(scope)],
            after: after,
            limit: limit
        )
    }

    /// Element instances directly inside a scope that have not ended, by key, at most `limit`.
    package func activeChildren(scope: Key, processInstance: Key, limit: Int) throws -> [ElementInstanceRecord] {
        try rows(ElementInstanceRecord.self).scan(ElementInstanceRecord.active, [.key(scope)], limit: limit)
    }
}
