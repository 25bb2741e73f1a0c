package import Records

/// A signal that is being delivered to the subscriptions that existed when it was broadcast.
package struct SignalRecord: Hashable, Sendable {
    package var key = Key(0)
    package var name = ""
    package var variables = VariableDocument()
    package var tenantID = ""
    /// The instance that threw it; nil for a client's.
    package var instanceKey: Key?
    /// The last subscription that it has reached.
    package var reached = Key(0)
    /// The root instance at the start of its chain of signals. It is charged, even after it and the thrower have ended.
    package var originKey: Key?
    /// The requester of the instances that it starts: the client, or the thrower's requester.
    package var sentBy = Party()
}

extension SignalRecord: Record {
    package static let table = Table(number: 22, name: "signal", key: ["signalKey"])
    package static let blank = SignalRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("signalKey", &key)
        try visitor.field("signalName", &name)
        try visitor.field("variables", &variables)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("processInstanceKey", &instanceKey)
        try visitor.field("reachedKey", &reached)
        try visitor.field("originKey", &originKey)
        try sentBy.fields("sentBy", "sentByKey", &visitor)
    }
}

/// A subscription to a signal, by an element instance or a start event.
package struct SignalSubscriptionRecord: Hashable, Sendable {
    package var key = Key(0)
    package var signalName = ""
    /// Nil for a start event.
    package var processInstanceKey: Key?
    /// The element instance that waits, or whose boundary event waits; nil for a start event.
    package var elementInstanceKey: Key?
    package var definitionKey = Key(0)
    package var processID = ""
    /// The event to trigger.
    package var elementID = ""
    package var isInterrupting = false
    package var tenantID = ""
}

extension SignalSubscriptionRecord: Record {
    package static let signal = Index("signal_subscription_signal", ["signalName", "tenantId"])
    package static let element = Index(
        "signal_subscription_element",
        ["elementInstanceKey"],
        where: .isPresent("elementInstanceKey")
    )
    package static let start = Index(
        "signal_subscription_start",
        ["processDefinitionKey"],
        where: .isAbsent("elementInstanceKey")
    )

    package static let table = Table(
        number: 23,
        name: "signal_subscription",
        key: ["signalSubscriptionKey"],
        owner: .elementInstance(column: "elementInstanceKey"),
        indexes: [signal, element, start]
    )
    package static let blank = SignalSubscriptionRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("signalSubscriptionKey", &key)
        try visitor.field("signalName", &signalName)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("elementInstanceKey", &elementInstanceKey)
        try visitor.field("processDefinitionKey", &definitionKey)
        try visitor.field("processDefinitionId", &processID)
        try visitor.field("elementId", &elementID)
        try visitor.field("isInterrupting", &isInterrupting)
        try visitor.field("tenantId", &tenantID)
    }
}

extension View {
    package static let signalSubscription = View(
        "signalSubscription",
        "signal subscription",
        of: SignalSubscriptionRecord.table,
        [
            ViewField("signalSubscriptionKey", .key),
            ViewField("signalName", .string),
            ViewField("processInstanceKey", .key, isNullable: true),
            ViewField("elementInstanceKey", .key, isNullable: true),
            ViewField("processDefinitionKey", .key),
            ViewField("processDefinitionId", .string),
            ViewField("elementId", .string),
            ViewField("rootProcessInstanceKey", .key, isNullable: true, from: .instance(), in: .item),
            ViewField("tenantId", .string),
        ]
    )
}

extension RecordStore {
    package func signal(_ key: Key) throws -> SignalRecord? { try rows(SignalRecord.self).get(key) }

    package func signalSubscription(_ key: Key) throws -> SignalSubscriptionRecord? {
        try rows(SignalSubscriptionRecord.self).get(key)
    }

    /// Open subscriptions by key, at most `limit`, with keys greater than `after`.
    package func signalSubscriptions(
        name: String,
        tenantID: String,
        after: Key,
        limit: Int
    ) throws -> [SignalSubscriptionRecord] {
        try rows(SignalSubscriptionRecord.self).scan(
            SignalSubscriptionRecord.signal,
            [.text(name), .text(tenantID)],
            after: after,
            limit: limit
        )
    }

    package func signalSubscriptions(elementInstance: Key) throws -> [SignalSubscriptionRecord] {
        try rows(SignalSubscriptionRecord.self).scan(SignalSubscriptionRecord.element, [.key(elementInstance)])
    }

    package func startSignalSubscriptions(definitionKey: Key) throws -> [SignalSubscriptionRecord] {
        try rows(SignalSubscriptionRecord.self).scan(SignalSubscriptionRecord.start, [.key(definitionKey)])
    }
}
