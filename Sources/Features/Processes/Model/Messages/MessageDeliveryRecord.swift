package import Records

/// A message in transit to a subscription in another group, which may have ended by the time it arrives.
///
/// The rows of one correlation key and process form a queue. Its *head* is the message in transit, and all others are
/// held. A head without a message is a *turn*: a step is due that delivers the next one.
package struct MessageDeliveryRecord: Hashable, Sendable {
    package var key = Key(0)
    /// Of the message, which may be gone by now; 0 for a turn or a copy.
    package var messageKey = Key(0)
    package var messageName = ""
    package var correlationKey = ""
    package var tenantID = ""
    package var variables = VariableDocument()
    /// The `Recipient`, each of which takes a message once.
    package var processID = ""
    /// The `RemoteSubscriptionRecord` that it was sent to; if that has ended, later ones are tried next. A held row has
    /// not been sent, and stores its `place` here.
    package var remoteSubscriptionKey = Key(0)
    /// The request that waits to learn which instance takes it.
    package var awaitingRequest: RequestID?
    /// Whether it waits behind the head. Buffered messages that the process has not had are older than all that are
    /// held.
    package var isHeld = false
    /// Whether it mirrors a head in the slot's former group, which will report when that delivery ends.
    package var isCopy = false
    /// For a head: buffered messages with greater keys may be due to a subscription; nil if none is.
    package var keptAfter: Key?
    package var sentBy = Party()
}

extension MessageDeliveryRecord {
    /// A row of the queue of a process, without a key.
    init(_ message: MessageRecord, processID: String) {
        self.init(
            messageKey: message.firstKey,
            messageName: message.name,
            correlationKey: message.correlationKey,
            tenantID: message.tenantID,
            variables: message.variables,
            processID: processID,
            sentBy: message.sentBy
        )
    }

    /// The message, with only the fields that correlation needs.
    var message: MessageRecord {
        MessageRecord(
            key: messageKey,
            name: messageName,
            correlationKey: correlationKey,
            variables: variables,
            tenantID: tenantID,
            sentBy: sentBy
        )
    }

    var slot: Slot { Slot(of: correlationKey, tenantID: tenantID) }
    var hasMessage: Bool { messageKey != Key(0) }

    /// Of a held row: one more than that of the row before it.
    var place: Int64 {
        get { remoteSubscriptionKey.rawValue }
        set { remoteSubscriptionKey = Key(newValue) }
    }

    /// The turn that follows it.
    var turn: MessageDeliveryRecord {
        var turn = self
        turn.messageKey = Key(0)
        turn.variables = VariableDocument()
        turn.sentBy = Party()
        turn.awaitingRequest = nil
        turn.isHeld = false
        turn.isCopy = false
        return turn
    }

    /// The row for another group, where this group's keys mean nothing. It scans all subscriptions and buffered
    /// messages.
    var fromBeginning: MessageDeliveryRecord {
        var row = self
        row.remoteSubscriptionKey = Key(0)
        row.keptAfter = Key(0)
        return row
    }

    /// What the heads of its queue, or the held rows, have in the index `queue`.
    func queueValues(isHeld: Bool) -> [IndexValue] {
        [.text(messageName), .text(correlationKey), .text(tenantID), .integer(isHeld ? 1 : 0), .text(processID)]
    }
}

extension MessageDeliveryRecord: Record {
    package static let message = Index("message_delivery_message", ["messageKey"])
    package static let queue = Index(
        "message_delivery_queue",
        ["messageName", "correlationKey", "tenantId", "isHeld", "processDefinitionId"]
    )
    package static let queueOfKey = Index(
        "message_delivery_key",
        ["correlationKey", "tenantId", "isHeld", "processDefinitionId"]
    )
    package static let table = Table(
        number: 55,
        name: "message_delivery",
        key: ["messageDeliveryKey"],
        indexes: [message, queue, queueOfKey]
    )
    package static let blank = MessageDeliveryRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("messageDeliveryKey", &key)
        try visitor.field("messageKey", &messageKey)
        try visitor.field("messageName", &messageName)
        try visitor.field("correlationKey", &correlationKey)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("variables", &variables)
        try visitor.field("processDefinitionId", &processID)
        try visitor.field("remoteSubscriptionKey", &remoteSubscriptionKey)
        try visitor.field("awaitingRequest", &awaitingRequest)
        try visitor.field("isHeld", &isHeld)
        try visitor.field("isCopy", &isCopy)
        try visitor.field("keptAfter", &keptAfter)
        try sentBy.fields("sentBy", "sentByKey", &visitor)
    }
}

extension RecordStore {
    /// Whether a message is in transit or held.
    package func isInProgress(_ message: Key) throws -> Bool {
        try !rows(MessageDeliveryRecord.self).scan(MessageDeliveryRecord.message, [.key(message)], limit: 1).isEmpty
    }

    /// The heads of the queues of a message's name and correlation key, by process.
    func queueHeads(for message: MessageRecord) throws -> [MessageDeliveryRecord] {
        try rows(MessageDeliveryRecord.self).scan(
            MessageDeliveryRecord.queue,
            [.text(message.name), .text(message.correlationKey), .text(message.tenantID), .integer(0)]
        )
    }

    /// The same for all names.
    func queueHeads(ofKey message: MessageRecord) throws -> [MessageDeliveryRecord] {
        let values: [IndexValue] = [.text(message.correlationKey), .text(message.tenantID), .integer(0)]
        return try rows(MessageDeliveryRecord.self).scan(MessageDeliveryRecord.queueOfKey, values)
    }

    func queueHeads(ofKeyAndProcess row: MessageDeliveryRecord) throws -> [MessageDeliveryRecord] {
        let values = Array(row.queueValues(isHeld: false).dropFirst())
        return try rows(MessageDeliveryRecord.self).scan(MessageDeliveryRecord.queueOfKey, values)
    }

    func firstHeld(ofKeyAndProcess row: MessageDeliveryRecord) throws -> MessageDeliveryRecord? {
        let values = Array(row.queueValues(isHeld: true).dropFirst())
        return try rows(MessageDeliveryRecord.self).scan(MessageDeliveryRecord.queueOfKey, values, limit: 1).first
    }

    /// The head of a row's queue that has its name. One whose slot has left and come back has its copy beside it.
    func queueHeads(of row: MessageDeliveryRecord) throws -> [MessageDeliveryRecord] {
        try rows(MessageDeliveryRecord.self).scan(MessageDeliveryRecord.queue, row.queueValues(isHeld: false))
    }

    /// The oldest message that is held in a row's queue.
    func firstHeld(behind row: MessageDeliveryRecord) throws -> MessageDeliveryRecord? {
        let values = row.queueValues(isHeld: true)
        return try rows(MessageDeliveryRecord.self).scan(MessageDeliveryRecord.queue, values, limit: 1).first
    }

    /// The youngest message that is held in a row's queue.
    func lastHeld(behind row: MessageDeliveryRecord) throws -> MessageDeliveryRecord? {
        try rows(MessageDeliveryRecord.self)
            .scan(MessageDeliveryRecord.queue, row.queueValues(isHeld: true), isReversed: true, limit: 1).first
    }

    /// How many messages are held in a row's queue. They leave only at the front, so the two ends give the count.
    func heldCount(behind row: MessageDeliveryRecord) throws -> Int {
        guard let first = try firstHeld(behind: row), let last = try lastHeld(behind: row) else { return 0 }
        return Int(last.place - first.place) + 1
    }
}
