package import Basics
package import Records
package import StateMachine

/// A named position in the event stream, with a filter.
package struct EventSubscriptionRecord: Hashable, Sendable {
    package var key = Key(0)
    package var address = SubscriptionAddress()
    package var settings = SubscriptionSettings()
    /// The subject whose permissions apply; nil if it was created without login.
    package var owner: String?
    /// The owner's `Access.accountKey`.
    package var ownerAccountKey: Key?
    /// The webhook's signing key, encrypted.
    package var secret: String?
    /// The schedule whose trigger this is.
    package var scheduleKey: Key?
    /// For a trigger: the permissions of whoever saved the schedule. They apply if that was a provider's account.
    package var savedAccess: [Access] = []
    package var createdAt: GroupTime = 0
    /// Changes when running deliveries have to start again.
    package var revision = Key(0)
    /// Changes with each seek, so that acknowledgements from before it do not count.
    package var epoch = Key(0)
    package var isPaused = false
    /// Everything before it is acknowledged. Empty for a new trigger, which starts at `createdAt`.
    package var cursor = ""
    /// Why deliveries fail, or why they were paused.
    package var failure: String?
    package var deadLetters: Int64 = 0
    /// When its trigger was removed. It still delivers the events up to then, and is then deleted.
    package var endsAt: GroupTime?
    /// Which events its owner has been allowed to read, as the text of `ReadingGrants`.
    var ownerGrants: String?

    /// Whether clients fetch its events, as opposed to a node delivering them.
    package var isPulled: Bool { settings.webhookURL == nil && scheduleKey == nil }
}

extension EventSubscriptionRecord: Record {
    static let named = Index("event_subscription_name", ["name", "tenantId"])
    static let ofTenant = Index("event_subscription_tenant", ["tenantId"])

    package static let table = Table(
        number: 220,
        name: "event_subscription",
        key: ["subscriptionKey"],
        indexes: [named, ofTenant],
        since: 2
    )
    package static let blank = EventSubscriptionRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("subscriptionKey", &key)
        try address.fields(&visitor)
        try settings.fields(&visitor)
        try visitor.field("owner", &owner)
        try visitor.field("secret", &secret)
        try visitor.field("scheduleKey", &scheduleKey)
        try visitor.packed("savedAccess", &savedAccess)
        try visitor.field("creationDate", &createdAt)
        try visitor.field("revision", &revision)
        try visitor.field("epoch", &epoch)
        try visitor.field("isPaused", &isPaused)
        try visitor.field("streamCursor", &cursor)
        try visitor.field("failure", &failure)
        try visitor.field("deadLetters", &deadLetters)
        try visitor.field("ownerAccountKey", &ownerAccountKey, since: 3)
        try settings.addedFields(&visitor)
        try visitor.field("endDate", &endsAt, since: 5)
        try visitor.field("ownerGrants", &ownerGrants, since: 6)
    }
}

/// The name of a subscription, and its tenant.
package struct SubscriptionAddress: Hashable, Sendable {
    package var name: String
    package var tenantID: String

    /// Binds a webhook's encrypted secret to its subscription.
    package var secretContext: [UInt8] { Array("subscription \(tenantID) \(name)".utf8) }

    package init(_ name: String = "", tenantID: String = "") { (self.name, self.tenantID) = (name, tenantID) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("name", &name)
        try visitor.field("tenantId", &tenantID)
    }
}

/// One row that counts the changes of subscriptions, so that a node notices them without reading them all.
package struct SubscriptionsVersionRecord: Record {
    package static let table = Table(number: 222, name: "event_subscription_version", key: ["versionKey"], since: 2)
    package static let blank = Self()

    package var id = Key(1)
    package var version: Int64 = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("versionKey", &id)
        try visitor.field("version", &version)
    }

    package static func version(in state: any RecordStore) throws -> Int64 {
        try state.rows(Self.self).get(blank.id)?.version ?? 0
    }

    fileprivate static func raise(in state: any RecordStore) throws {
        try state.rows(Self.self).put(Self(version: version(in: state) + 1))
    }
}

extension RecordStore {
    package func eventSubscription(_ address: SubscriptionAddress) throws -> EventSubscriptionRecord? {
        let values: [IndexValue] = [.text(address.name), .text(address.tenantID)]
        return try rows(EventSubscriptionRecord.self).scan(EventSubscriptionRecord.named, values, limit: 1).first
    }
}

// MARK: - Events

package struct EventSubscriptionSaved: ReplacesRow {
    package static let number: UInt64 = 2_201
    package var row: EventSubscriptionRecord

    package init(_ row: EventSubscriptionRecord) { self.row = row }

    package func apply(to state: any GroupState) throws {
        try state.rows(EventSubscriptionRecord.self).put(row)
        try SubscriptionsVersionRecord.raise(in: state)
    }
}

struct EventSubscriptionAdvanced: EventKind, FieldCoded {
    static let number: UInt64 = 2_202
    static let blank = Self()

    var key = Key(0)
    var cursor = ""
    var failure: String?

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("subscriptionKey", &key)
        try visitor.field("cursor", &cursor)
        try visitor.field("failure", &failure)
    }

    func apply(to state: any GroupState) throws {
        try state.rows(EventSubscriptionRecord.self).update(key) { ($0.cursor, $0.failure) = (cursor, failure) }
    }
}

struct EventSubscriptionRemoved: RemovesRow {
    typealias Row = EventSubscriptionRecord
    static let number: UInt64 = 2_203
    var key: Key

    init(_ key: Key) { self.key = key }

    func apply(to state: any GroupState) throws {
        try state.rows(Row.self).remove(key)
        try SubscriptionsVersionRecord.raise(in: state)
    }
}
