package import Records

/// A subscription to a condition, by an element instance or a start event.
package struct ConditionSubscriptionRecord: Hashable, Sendable {
    package var key = Key(0)
    /// Nil for a start event.
    package var processInstanceKey: Key?
    /// The element instance that waits, or whose boundary event waits; nil for a start event.
    package var elementInstanceKey: Key?
    package var definitionKey = Key(0)
    /// The event to trigger.
    package var elementID = ""
    package var isInterrupting = false
    package var tenantID = ""
    /// Whether a variable that it reads changed while its instance was suspended. It is then evaluated on resumption.
    package var hasChanged = false
    /// The expression for display, cut to `conditionLimit` characters.
    package var condition = ""
    /// The kinds of changes that count, as a JSON array; empty for all.
    package var variableEvents = Array("[]".utf8)

    package static let conditionLimit = 1_000
}

extension ConditionSubscriptionRecord: Record {
    package static let process = Index(
        "condition_subscription_process",
        ["processInstanceKey", "elementId"],
        where: .isPresent("processInstanceKey")
    )
    package static let element = Index(
        "condition_subscription_element",
        ["elementInstanceKey", "elementId"],
        where: .isPresent("elementInstanceKey")
    )
    package static let start = Index(
        "condition_subscription_start",
        ["tenantId", "processDefinitionKey"],
        where: .isAbsent("elementInstanceKey")
    )

    package static let table = Table(
        number: 30,
        name: "condition_subscription",
        key: ["conditionSubscriptionKey"],
        owner: .elementInstance(column: "elementInstanceKey"),
        indexes: [process, element, start]
    )
    package static let blank = ConditionSubscriptionRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("conditionSubscriptionKey", &key)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("elementInstanceKey", &elementInstanceKey)
        try visitor.field("processDefinitionKey", &definitionKey)
        try visitor.field("elementId", &elementID)
        try visitor.field("isInterrupting", &isInterrupting)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("hasChanged", &hasChanged)
        try visitor.field("condition", &condition)
        try visitor.text("variableEvents", &variableEvents)
    }
}

extension View {
    package static let conditionSubscription = View(
        "conditionSubscription",
        "condition subscription",
        of: ConditionSubscriptionRecord.table,
        [
            ViewField("conditionSubscriptionKey", .key),
            ViewField("elementId", .string),
            ViewField("elementInstanceKey", .key, isNullable: true),
            ViewField("processInstanceKey", .key, isNullable: true),
            ViewField("processDefinitionKey", .key),
            ViewField("condition", .string, in: .item),
            ViewField("variableEvents", .json, in: .item),
            ViewField("tenantId", .string),
        ]
    )
}

/// Indexes a condition subscription under each scope between its element and the process, so that a variable change
/// evaluates only the conditions that can see it.
package struct ConditionScopeRecord: Hashable, Sendable {
    package var scopeKey = Key(0)
    package var subscriptionKey = Key(0)
    /// The event to trigger.
    package var elementID = ""
}

extension ConditionScopeRecord: Record {
    package static let event = Index("condition_scope_event", ["scopeKey", "elementId"])
    package static let table = Table(
        number: 41,
        name: "condition_scope",
        key: ["scopeKey", "conditionSubscriptionKey"],
        owner: .elementInstance(column: "scopeKey"),
        indexes: [event]
    )
    package static let blank = ConditionScopeRecord()

    package struct ID: RecordID {
        package var scopeKey: Key
        package var subscriptionKey: Key

        package init(scopeKey: Key, subscriptionKey: Key) {
            self.scopeKey = scopeKey
            self.subscriptionKey = subscriptionKey
        }

        package func write(columns: inout some ColumnWriter) throws {
            try scopeKey.write(column: &columns)
            try subscriptionKey.write(column: &columns)
        }
    }

    package var id: ID { ID(scopeKey: scopeKey, subscriptionKey: subscriptionKey) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("scopeKey", &scopeKey)
        try visitor.field("conditionSubscriptionKey", &subscriptionKey)
        try visitor.field("elementId", &elementID)
    }
}

extension RecordStore {
    package func conditionSubscription(_ key: Key) throws -> ConditionSubscriptionRecord? {
        try rows(ConditionSubscriptionRecord.self).get(key)
    }

    package func conditionSubscriptions(processInstance: Key) throws -> [ConditionSubscriptionRecord] {
        try rows(ConditionSubscriptionRecord.self).scan(ConditionSubscriptionRecord.process, [.key(processInstance)])
    }

    /// The subscriptions of an event that see a scope's variables: by key, at most `limit`, with keys greater than
    /// `after`.
    package func conditionSubscriptions(
        of elementID: String,
        seeing scope: Key,
        processInstance: Key,
        after: Key,
        limit: Int
    ) throws -> [Key] {
        let waiting = rows(ConditionSubscriptionRecord.self)
        if scope == processInstance {
            return try waiting.scan(
                ConditionSubscriptionRecord.process,
                [.key(scope), .text(elementID)],
                after: after,
                limit: limit
            ).map(\.key)
        }
        let own = try waiting.scan(
            ConditionSubscriptionRecord.element,
            [.key(scope), .text(elementID)],
            after: after,
            limit: limit
        )
        let inside = try rows(ConditionScopeRecord.self).scan(
            ConditionScopeRecord.event,
            [.key(scope), .text(elementID)],
            after: .init(scopeKey: scope, subscriptionKey: after),
            limit: limit
        )
        return Array((own.map(\.key) + inside.map(\.subscriptionKey)).sorted().prefix(limit))
    }

    /// The conditional start subscriptions of a definition.
    package func startConditions(tenantID: String, definitionKey: Key) throws -> [ConditionSubscriptionRecord] {
        try rows(ConditionSubscriptionRecord.self).scan(
            ConditionSubscriptionRecord.start,
            [.text(tenantID), .key(definitionKey)]
        )
    }

    /// The conditional start subscriptions of a tenant.
    package func startConditions(tenantID: String) throws -> [ConditionSubscriptionRecord] {
        try rows(ConditionSubscriptionRecord.self).scan(ConditionSubscriptionRecord.start, [.text(tenantID)])
    }
}
