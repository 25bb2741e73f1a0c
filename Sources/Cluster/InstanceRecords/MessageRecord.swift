package import Basics
package import Records

/// A message that waits for a subscription.
package struct MessageRecord: Hashable, Sendable {
    package var key: Key
    package var name: String
    package var correlationKey: String
    package var messageID: String?
    package var variables: VariableDocument
    package var expiresAt: GroupTime
    package var tenantID: String
    /// Each `Recipient` that it was correlated to. It correlates to each only once.
    package var correlatedProcessIDs: [String]
    /// The original key; set when the message has moved to another group with its slot.
    package var publishedKey: Key?
    /// Processes whose message start event is newer than this message, where comparing keys would not show that.
    package var laterProcessIDs: [String]
    /// The requester of the instances that it starts.
    package var sentBy: Party
    /// Those that have failed while a webhook made its variables. The instances that take it list them.
    package var failedExpressions: String?

    package init(
        key: Key = Key(0),
        name: String = "",
        correlationKey: String = "",
        messageID: String? = nil,
        variables: VariableDocument = VariableDocument(),
        expiresAt: GroupTime = 0,
        tenantID: String = "",
        correlatedProcessIDs: [String] = [],
        publishedKey: Key? = nil,
        laterProcessIDs: [String] = [],
        sentBy: Party = Party()
    ) {
        self.key = key
        self.name = name
        self.correlationKey = correlationKey
        self.messageID = messageID
        self.variables = variables
        self.expiresAt = expiresAt
        self.tenantID = tenantID
        self.correlatedProcessIDs = correlatedProcessIDs
        self.publishedKey = publishedKey
        self.laterProcessIDs = laterProcessIDs
        self.sentBy = sentBy
    }
}

extension MessageRecord: Record {
    package static let name = Index("message_name", ["name", "correlationKey", "tenantId"])
    package static let messageID = Index(
        "message_id",
        ["messageId", "name", "correlationKey", "tenantId"],
        where: .isPresent("messageId")
    )
    package static let expiry = Index("message_expiry", ["expiresAt"])
    package static let published = Index("message_published", ["publishedKey"], where: .isPresent("publishedKey"))

    package static let table = Table(
        number: 12,
        name: "message",
        key: ["messageKey"],
        indexes: [name, messageID, expiry, published]
    )
    package static let blank = MessageRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("messageKey", &key)
        try visitor.field("name", &name)
        try visitor.field("correlationKey", &correlationKey)
        try visitor.field("messageId", &messageID)
        try visitor.field("variables", &variables)
        try visitor.field("expiresAt", &expiresAt)
        try visitor.field("tenantId", &tenantID)
        try visitor.list("correlatedProcessIds", &correlatedProcessIDs)
        try visitor.field("publishedKey", &publishedKey)
        try visitor.list("laterProcessIds", &laterProcessIDs)
        try sentBy.fields("sentBy", "sentByKey", &visitor)
        try visitor.field("failedExpressions", &failedExpressions, since: 6)
    }
}

extension RecordStore {
    package func message(_ key: Key) throws -> MessageRecord? { try rows(MessageRecord.self).get(key) }

    /// The message that was published under this key, here or in another group.
    package func message(publishedAs key: Key) throws -> MessageRecord? {
        try message(key) ?? rows(MessageRecord.self).scan(MessageRecord.published, [.key(key)], limit: 1).first
    }

    /// Buffered messages by key, expired ones included, at most `limit`, with keys greater than `after`.
    package func messages(
        name: String,
        correlationKey: String,
        tenantID: String,
        after: Key,
        limit: Int
    ) throws -> [MessageRecord] {
        try rows(MessageRecord.self).scan(
            MessageRecord.name,
            [.text(name), .text(correlationKey), .text(tenantID)],
            after: after,
            limit: limit
        )
    }

    package func bufferedMessage(
        name: String,
        correlationKey: String,
        messageID: String,
        tenantID: String
    ) throws -> MessageRecord? {
        try rows(MessageRecord.self).scan(
            MessageRecord.messageID,
            [.text(messageID), .text(name), .text(correlationKey), .text(tenantID)],
            limit: 1
        ).first
    }
}

extension MessageRecord {
    /// The key that clients were given when they published it.
    package var firstKey: Key { publishedKey ?? key }
    package var slot: Slot { Slot(of: correlationKey, tenantID: tenantID) }

    package func isOlder(thanStartOf processID: String) -> Bool {
        laterProcessIDs.contains { $0.hasSameBytes(as: processID) }
    }

    /// Whether the message was already correlated to the process.
    package func isCorrelated(to processID: String) -> Bool {
        correlatedProcessIDs.contains { $0.sharesMessages(with: processID) }
    }
}
