package import Records

/// A process that a message starts.
package struct StartSubscriptionRecord: Hashable, Sendable {
    package var key = Key(0)
    package var messageName = ""
    package var definitionKey = Key(0)
    package var processID = ""
    package var elementID = ""
    package var tenantID = ""
    /// That of its definition.
    package var inheritedRecipient: String?

    var recipient: String { inheritedRecipient ?? processID }
}

extension StartSubscriptionRecord: Record {
    package static let message = Index("start_subscription_message", ["messageName", "tenantId"])
    package static let definition = Index("start_subscription_definition", ["processDefinitionKey"])
    static let heir = Index("start_subscription_recipient", ["recipient", "tenantId"], where: .isPresent("recipient"))

    package static let table = Table(
        number: 3,
        name: "start_subscription",
        key: ["startSubscriptionKey"],
        indexes: [message, definition, heir]
    )
    package static let blank = StartSubscriptionRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("startSubscriptionKey", &key)
        try visitor.field("messageName", &messageName)
        try visitor.field("processDefinitionKey", &definitionKey)
        try visitor.field("processDefinitionId", &processID)
        try visitor.field("elementId", &elementID)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("recipient", &inheritedRecipient, since: 5)
    }
}

extension RecordStore {
    package func startSubscriptions(messageName: String, tenantID: String) throws -> [StartSubscriptionRecord] {
        try rows(StartSubscriptionRecord.self).scan(
            StartSubscriptionRecord.message,
            [.text(messageName), .text(tenantID)]
        )
    }

    package func startSubscriptions(definitionKey: Key) throws -> [StartSubscriptionRecord] {
        try rows(StartSubscriptionRecord.self).scan(StartSubscriptionRecord.definition, [.key(definitionKey)])
    }
}
