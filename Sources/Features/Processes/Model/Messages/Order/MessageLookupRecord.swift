package import Basics
package import Records

/// A new subscription's question to the group of its slot: are messages buffered for it? The instance's tree takes no
/// step while one is open.
package struct MessageLookupRecord: Hashable, Sendable {
    package enum Purpose: UInt8, NumberedWord {
        /// It is the subscription's turn, so the messages are sent.
        case take = 0
        /// Its turn is still to come. Asking early saves a round trip if nothing is buffered.
        case peek = 1
        /// The same for an instance that is resumed.
        case resumption = 2
    }

    package enum State: UInt8, NumberedWord {
        case open = 0
        case answered = 1
        /// Answered, and messages have arrived during a suspension.
        case arrived = 2
    }

    package var key = Key(0)
    package var subscriptionKey = Key(0)
    package var processInstanceKey = Key(0)
    package var rootInstanceKey = Key(0)
    package var elementID = ""
    package var messageName = ""
    package var correlationKey = ""
    package var tenantID = ""
    package var processID = ""
    package var isInterrupting = false
    package var purpose = Purpose.take
    package var state = State.open
    /// The group that was asked.
    package var group: GroupID = 0
    package var since: GroupTime = 0
    /// Whether the command that caused it was acknowledged without its answer.
    package var isLate = false
    /// How many lookups of the tree have preceded it without a wait or a message in between.
    package var rounds: Int32 = 0
    /// The oldest buffered message, once a peek is answered.
    package var oldestMessageKey: Key?
}

extension MessageLookupRecord {
    var slot: Slot { Slot(of: correlationKey, tenantID: tenantID) }

    /// Its subscription, as far as the slot's group needs it.
    var subscription: SubscriptionRecord {
        SubscriptionRecord(
            key: subscriptionKey,
            messageName: messageName,
            correlationKey: correlationKey,
            processID: processID,
            isInterrupting: isInterrupting,
            tenantID: tenantID
        )
    }

    func isLate(at now: GroupTime, _ limits: EngineLimits) -> Bool { isLate || now - since >= limits.replyPatience }
}

extension MessageLookupRecord: Record {
    static let tree = Index("message_lookup_tree", ["rootProcessInstanceKey", "state"])
    static let subscription = Index("message_lookup_subscription", ["messageSubscriptionKey"])
    package static let table = Table(
        number: 490,
        name: "message_lookup",
        key: ["messageLookupKey"],
        indexes: [tree, subscription],
        since: 4
    )
    package static let blank = MessageLookupRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("messageLookupKey", &key)
        try visitor.field("messageSubscriptionKey", &subscriptionKey)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("rootProcessInstanceKey", &rootInstanceKey)
        try visitor.field("elementId", &elementID)
        try visitor.field("messageName", &messageName)
        try visitor.field("correlationKey", &correlationKey)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("processDefinitionId", &processID)
        try visitor.field("isInterrupting", &isInterrupting)
        try visitor.field("purpose", &purpose)
        try visitor.field("state", &state)
        try visitor.field("groupId", &group)
        try visitor.field("startDate", &since)
        try visitor.field("isLate", &isLate)
        try visitor.field("rounds", &rounds)
        try visitor.field("oldestMessageKey", &oldestMessageKey)
    }
}

extension View {
    package static let messageLookup = View(
        "messageLookup",
        "message lookup",
        of: MessageLookupRecord.table,
        [
            ViewField("messageLookupKey", .key),
            ViewField("state", words: [ViewWord("WAITING", 0), ViewWord("ANSWERED", 1, 2)]),
            ViewField("groupId", .integer),
            ViewField("startDate", .date),
            ViewField("messageName", .string),
            ViewField("correlationKey", .string),
            ViewField("messageSubscriptionKey", .key),
            ViewField("elementId", .string),
            ViewField("processInstanceKey", .key),
            ViewField("rootProcessInstanceKey", .key),
            ViewField("processDefinitionId", .string),
            ViewField("tenantId", .string),
        ]
    ).besideInstances()
}

extension RecordStore {
    func lookups(ofTree root: Key, _ state: MessageLookupRecord.State, limit: Int) throws -> [MessageLookupRecord] {
        let values: [IndexValue] = [.key(root), .integer(Int64(state.rawValue))]
        return try rows(MessageLookupRecord.self).scan(MessageLookupRecord.tree, values, limit: limit)
    }

    func lookup(ofSubscription key: Key) throws -> MessageLookupRecord? {
        try rows(MessageLookupRecord.self).scan(MessageLookupRecord.subscription, [.key(key)], limit: 1).first
    }
}

/// The answer to a lookup.
package struct LookupResult: Hashable, Sendable, FieldCoded {
    package static let blank = Self()

    package var lookupKey = Key(0)
    /// The process for which `messages` count as taken.
    package var processID = ""
    /// Oldest first; empty for a peek.
    package var messages: [MessageRecord] = []
    package var hasMore = false
    package var oldestMessageKey: Key?

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("messageLookupKey", &lookupKey)
        try visitor.field("processDefinitionId", &processID)
        try visitor.packed("messages", &messages)
        try visitor.field("hasMore", &hasMore)
        try visitor.field("oldestMessageKey", &oldestMessageKey)
    }
}

/// A message without a time to live that a new leader has published. It is kept briefly for subscriptions that were
/// opened while the group was down, and whose lookups have yet to be resent.
package struct MissedMessageRecord: Hashable, Sendable {
    /// The message's own.
    package var key = Key(0)
    package var name = ""
    package var correlationKey = ""
    package var tenantID = ""
    package var variables = VariableDocument()
    package var publishedAt: GroupTime = 0
    /// The processes that have had it.
    package var processIDs: [String] = []

    var message: MessageRecord {
        MessageRecord(key: key, name: name, correlationKey: correlationKey, variables: variables, tenantID: tenantID)
    }
}

extension MissedMessageRecord: Record {
    static let name = Index("missed_message_name", ["name", "correlationKey", "tenantId"])
    package static let table = Table(
        number: 493,
        name: "missed_message",
        key: ["messageKey"],
        indexes: [name],
        since: 4
    )
    package static let blank = MissedMessageRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("messageKey", &key)
        try visitor.field("name", &name)
        try visitor.field("correlationKey", &correlationKey)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("variables", &variables)
        try visitor.field("publishedAt", &publishedAt)
        try visitor.list("processDefinitionIds", &processIDs)
    }
}
