public import Basics
public import Records

public struct TimerRecord: Hashable, Sendable {
    public var key: Key
    public var dueAt: GroupTime
    /// Nil for a start event's timer.
    public var processInstanceKey: Key?
    /// The element instance that waits, or whose boundary event waits; nil for a start event's timer.
    public var elementInstanceKey: Key?
    public var definitionKey: Key
    /// The event to trigger.
    public var elementID: String
    /// Repetitions left after this one; -1 means unlimited.
    public var repetitions: Int64
    /// The cycle's text, to find the next due time.
    public var cycle: String?
    public var tenantID: String

    @inlinable public init(
        key: Key = Key(0),
        dueAt: GroupTime = 0,
        processInstanceKey: Key? = nil,
        elementInstanceKey: Key? = nil,
        definitionKey: Key = Key(0),
        elementID: String = "",
        repetitions: Int64 = 0,
        cycle: String? = nil,
        tenantID: String = ""
    ) {
        self.key = key
        self.dueAt = dueAt
        self.processInstanceKey = processInstanceKey
        self.elementInstanceKey = elementInstanceKey
        self.definitionKey = definitionKey
        self.elementID = elementID
        self.repetitions = repetitions
        self.cycle = cycle
        self.tenantID = tenantID
    }
}

extension TimerRecord: Record {
    public static let due = Index("timer_due", ["dueAt"])
    public static let element = Index("timer_element", ["elementInstanceKey"], where: .isPresent("elementInstanceKey"))
    public static let start = Index("timer_start", ["processDefinitionKey"], where: .isAbsent("elementInstanceKey"))

    public static let table = Table(
        number: 10,
        name: "timer",
        key: ["timerKey"],
        owner: .elementInstance(column: "elementInstanceKey"),
        indexes: [due, element, start]
    )
    public static let blank = TimerRecord()
    public var id: Key { key }

    @inlinable public mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("timerKey", &key)
        try visitor.field("dueAt", &dueAt)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("elementInstanceKey", &elementInstanceKey)
        try visitor.field("processDefinitionKey", &definitionKey)
        try visitor.field("elementId", &elementID)
        try visitor.field("repetitions", &repetitions)
        try visitor.field("cycle", &cycle)
        try visitor.field("tenantId", &tenantID)
    }
}

extension View {
    package static let timer = View(
        "timer",
        "timer",
        of: TimerRecord.table,
        [
            ViewField("timerKey", .key),
            ViewField("dueAt", .date),
            ViewField("elementId", .string),
            ViewField("elementInstanceKey", .key, isNullable: true),
            ViewField("processInstanceKey", .key, isNullable: true),
            ViewField("processDefinitionKey", .key),
            ViewField("repetitions", .integer, in: .item),
            ViewField("tenantId", .string),
        ]
    )
}

extension RecordStore {
    package func timer(_ key: Key) throws -> TimerRecord? { try rows(TimerRecord.self).get(key) }

    package func timers(elementInstance: Key) throws -> [TimerRecord] {
        try rows(TimerRecord.self).scan(TimerRecord.element, [.key(elementInstance)])
    }

    package func startTimers(definitionKey: Key) throws -> [TimerRecord] {
        try rows(TimerRecord.self).scan(TimerRecord.start, [.key(definitionKey)])
    }
}
