public import Records

/// An element instance that waits for a message.
public struct SubscriptionRecord: Hashable, Sendable {
    public var key: Key
    public var messageName: String
    public var correlationKey: String
    public var processInstanceKey: Key
    public var elementInstanceKey: Key
    /// The event or receive task to trigger.
    public var elementID: String
    public var processID: String
    public var isInterrupting: Bool
    public var tenantID: String
    /// Its `Recipient`; nil if that is the id of its process.
    public var otherRecipient: String?

    @inlinable public init(
        key: Key = Key(0),
        messageName: String = "",
        correlationKey: String = "",
        processInstanceKey: Key = Key(0),
        elementInstanceKey: Key = Key(0),
        elementID: String = "",
        processID: String = "",
        isInterrupting: Bool = false,
        tenantID: String = ""
    ) {
        self.key = key
        self.messageName = messageName
        self.correlationKey = correlationKey
        self.processInstanceKey = processInstanceKey
        self.elementInstanceKey = elementInstanceKey
        self.elementID = elementID
        self.processID = processID
        self.isInterrupting = isInterrupting
        self.tenantID = tenantID
    }
}

extension SubscriptionRecord: Record {
    public static let message = Index("message_subscription_message", ["messageName", "correlationKey", "tenantId"])
    public static let element = Index("message_subscription_element", ["elementInstanceKey"])

    public static let table = Table(
        number: 11,
        name: "message_subscription",
        key: ["messageSubscriptionKey"],
        owner: .elementInstance(column: "elementInstanceKey"),
        indexes: [message, element]
    )
    public static let blank = SubscriptionRecord()
    public var id: Key { key }

    @inlinable public mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("messageSubscriptionKey", &key)
        try visitor.field("messageName", &messageName)
        try visitor.field("correlationKey", &correlationKey)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("elementInstanceKey", &elementInstanceKey)
        try visitor.field("elementId", &elementID)
        try visitor.field("processDefinitionId", &processID)
        try visitor.field("isInterrupting", &isInterrupting)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("recipient", &otherRecipient, since: 5)
    }
}

extension View {
    package static let messageSubscription = View(
        "messageSubscription",
        "message subscription",
        of: SubscriptionRecord.table,
        [
            ViewField("messageSubscriptionKey", .key),
            ViewField("messageName", .string),
            ViewField("correlationKey", .string, isNullable: true),
            ViewField("processInstanceKey", .key, isNullable: true),
            ViewField("rootProcessInstanceKey", .key, isNullable: true, from: .instance(), in: .item),
            ViewField("elementInstanceKey", .key, isNullable: true),
            ViewField("elementId", .string),
            ViewField("processDefinitionId", .string),
            ViewField("processDefinitionKey", .key, from: .computed),
            ViewField("processDefinitionName", .string, isNullable: true, from: .computed),
            ViewField("processDefinitionVersion", .integer, from: .computed),
            ViewField(
                "messageSubscriptionState",
                .enumeration(["CREATED", "CORRELATED", "DELETED", "MIGRATED"]),
                from: .constant(.text("CREATED"))
            ),
            ViewField("messageSubscriptionType", .enumeration(["PROCESS_EVENT", "START_EVENT"]), from: .computed),
            ViewField("lastUpdatedDate", .date, from: .computed),
            ViewField("businessId", .string, isNullable: true, from: .instance()),
            ViewField("toolProperties", .json, from: .constant(.text("{}")), in: .item),
            ViewField("tenantId", .string),
        ],
        filters: [("toolName", .absent(.string)), ("inboundConnectorType", .absent(.string))],
        sorts: ["toolName", "inboundConnectorType"],
        items: [("toolName", .null), ("inboundConnectorType", .null)]
    )
}

extension RecordStore {
    package func subscription(_ key: Key) throws -> SubscriptionRecord? {
        try rows(SubscriptionRecord.self).get(key)
    }

    package func subscriptions(elementInstance: Key) throws -> [SubscriptionRecord] {
        try rows(SubscriptionRecord.self).scan(SubscriptionRecord.element, [.key(elementInstance)])
    }

    /// Open subscriptions by key, at most `limit`, with keys greater than `after`.
    package func subscriptions(
        messageName: String,
        correlationKey: String,
        tenantID: String,
        after: Key,
        limit: Int
    ) throws -> [SubscriptionRecord] {
        try rows(SubscriptionRecord.self).scan(
            SubscriptionRecord.message,
            [.text(messageName), .text(correlationKey), .text(tenantID)],
            after: after,
            limit: limit
        )
    }
}
