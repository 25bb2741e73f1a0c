package import Records

/// A message subscription of another group, as stored in the group of its slot.
package struct RemoteSubscriptionRecord: Hashable, Sendable {
    /// Issued by the slot's group, so it records when that learned of the subscription.
    package var key = Key(0)
    /// Of the subscription itself; its group is where the instance is.
    package var subscriptionKey = Key(0)
    package var messageName = ""
    package var correlationKey = ""
    package var tenantID = ""
    /// Its `Recipient`.
    package var processID = ""
    package var isInterrupting = false
}

extension RemoteSubscriptionRecord {
    /// Without a key: the group of its slot gives it one.
    init(_ subscription: SubscriptionRecord) {
        self.init(
            subscriptionKey: subscription.key,
            messageName: subscription.messageName,
            correlationKey: subscription.correlationKey,
            tenantID: subscription.tenantID,
            processID: subscription.recipient,
            isInterrupting: subscription.isInterrupting
        )
    }

    var slot: Slot { Slot(of: correlationKey, tenantID: tenantID) }
}

extension RemoteSubscriptionRecord: Record {
    package static let message = Index("remote_subscription_message", ["messageName", "correlationKey", "tenantId"])
    package static let subscription = Index("remote_subscription_subscription", ["messageSubscriptionKey"])
    package static let table = Table(
        number: 54,
        name: "remote_subscription",
        key: ["remoteSubscriptionKey"],
        indexes: [message, subscription]
    )
    package static let blank = RemoteSubscriptionRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("remoteSubscriptionKey", &key)
        try visitor.field("messageSubscriptionKey", &subscriptionKey)
        try visitor.field("messageName", &messageName)
        try visitor.field("correlationKey", &correlationKey)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("processDefinitionId", &processID)
        try visitor.field("isInterrupting", &isInterrupting)
    }
}

extension RecordStore {
    /// The local copy of a subscription in another group.
    package func remoteSubscription(of subscription: Key) throws -> RemoteSubscriptionRecord? {
        try rows(RemoteSubscriptionRecord.self).scan(
            RemoteSubscriptionRecord.subscription,
            [.key(subscription)],
            limit: 1
        ).first
    }
}
