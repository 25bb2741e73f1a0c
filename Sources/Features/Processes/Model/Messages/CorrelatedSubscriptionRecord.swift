package import Basics
package import Records

/// Records that a message was correlated to a subscription or a start event.
package struct CorrelatedSubscriptionRecord: Hashable, Sendable {
    package var key = Key(0)
    package var processInstanceKey = Key(0)
    package var messageKey = Key(0)
    package var messageName = ""
    package var correlationKey = ""
    package var correlatedAt: GroupTime = 0
    /// The event or receive task that was triggered.
    package var elementID = ""
    /// The element instance that waited; nil for a start event.
    package var elementInstanceKey: Key?
    package var subscriptionKey = Key(0)
}

extension CorrelatedSubscriptionRecord: Record {
    package static let process = Index("correlated_subscription_process", ["processInstanceKey"], servesSearches: true)

    package static let table = Table(
        number: 49,
        name: "correlated_subscription",
        key: ["correlatedSubscriptionKey"],
        owner: .processInstance(column: "processInstanceKey"),
        indexes: [process]
    )
    package static let blank = CorrelatedSubscriptionRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("correlatedSubscriptionKey", &key)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("messageKey", &messageKey)
        try visitor.field("messageName", &messageName)
        try visitor.field("correlationKey", &correlationKey)
        try visitor.field("correlationTime", &correlatedAt)
        try visitor.field("elementId", &elementID)
        try visitor.field("elementInstanceKey", &elementInstanceKey)
        try visitor.field("subscriptionKey", &subscriptionKey)
    }
}

extension View {
    package static let correlatedSubscription = View(
        "correlatedSubscription",
        "correlated message subscription",
        of: CorrelatedSubscriptionRecord.table,
        [
            ViewField("correlatedSubscriptionKey", .key, in: []),
            ViewField("messageKey", .key),
            ViewField("messageName", .string),
            ViewField("correlationKey", .string),
            ViewField("correlationTime", .date, from: .own(followsKey: true)),
            ViewField("elementId", .string),
            ViewField("elementInstanceKey", .key, isNullable: true),
            ViewField("subscriptionKey", .key),
            ViewField("processInstanceKey", .key),
            ViewField("rootProcessInstanceKey", .key, from: .instance(), in: .item),
            ViewField("processDefinitionKey", .key, from: .instance()),
            ViewField("processDefinitionId", .string, from: .definition()),
            ViewField("businessId", .string, isNullable: true, from: .instance()),
            // Groups of instances are what clients call partitions.
            ViewField("partitionId", .integer, from: .computed),
            ViewField("tenantId", .string, from: .instance()),
        ]
    )
}
