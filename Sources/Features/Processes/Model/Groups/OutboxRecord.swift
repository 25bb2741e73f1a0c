package import Basics
package import Records

/// A transfer to another group, resent until it is acknowledged.
package struct OutboxRecord: Hashable, Sendable {
    package var targetGroup: GroupID = 0
    /// Counted from 1 for each pair of groups.
    package var sequence: Int64 = 0
    package var content: Transfer = .definitions([], resources: [])
    /// The request to answer when the target has it.
    package var awaitingRequest: RequestID?
    /// The result for that request.
    package var deployment: Answer.Deployment?
}

extension OutboxRecord: Record {
    /// The key's own order.
    package static let target = Index.ofKey(["targetGroup"])
    package static let table = Table(number: 16, name: "outbox", key: ["targetGroup", "sequence"])
    package static let blank = OutboxRecord()
    package struct ID: RecordID {
        package var targetGroup: GroupID
        package var sequence: Int64

        package init(targetGroup: GroupID, sequence: Int64) {
            self.targetGroup = targetGroup
            self.sequence = sequence
        }

        package func write(columns: inout some ColumnWriter) throws {
            try targetGroup.write(column: &columns)
            try sequence.write(column: &columns)
        }
    }

    package var id: ID { ID(targetGroup: targetGroup, sequence: sequence) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("targetGroup", &targetGroup)
        try visitor.field("sequence", &sequence)
        try visitor.field("content", &content)
        try visitor.field("awaitingRequest", &awaitingRequest)
        try visitor.field("answer", &deployment)
    }
}

/// A message from one group to another.
package enum Transfer: Hashable, Sendable {
    /// Definitions with their resource, to be kept by the target as well.
    case definitions([DefinitionRecord], resources: [ResourceRecord])
    /// The same, with the versions that their deployment retires.
    case succession([RetiredDefinitionRecord], [DefinitionRecord], resources: [ResourceRecord])
    /// The other files of a deployment; they travel just before its definitions.
    case files([FileVersionRecord], resources: [ResourceRecord])
    /// A definition was deleted.
    case deletion(Key, at: GroupTime)
    /// Something for a slot, or about its move.
    case slots(SlotTransfer)
    /// A message for a subscription.
    case message(MessageTransfer)
    /// The instance that took a message; nil if there was no subscriber. `ended` is the subscription, if this also
    /// reports its end to its slot.
    case messageTaken(Key, by: Key?, ended: Key?)
    /// A signal that was thrown or broadcast; the first group of instances forwards it to all others.
    case signal(SignalRecord)
    /// How many groups there are now. It follows the transfer with that sequence: for a new group, which skips to the
    /// sequence that all groups share, that is not the one right before it.
    case groups(GroupCounts, follows: Int64)
    /// A change of a cluster setting.
    case setting(SettingChanged)
    /// Something about a batch operation whose items are in several groups.
    case batch(BatchTransfer)
    /// For the first group of instances: the status of a run.
    case report(RunReport)
    /// A later run replaces this instance.
    case cancellation(Key)
    /// For the first group of instances: an instance of this start event has crashed the server.
    case quarantinedStart(definition: Key, eventID: String)
    /// For the first group of instances: how jobs under a limit stand. From it: offers.
    case tickets([JobTicketRecord])
}

extension RecordStore {
    package func outbox(targetGroup: GroupID, limit: Int) throws -> [OutboxRecord] {
        try rows(OutboxRecord.self).scan(OutboxRecord.target, [.integer(Int64(targetGroup.rawValue))], limit: limit)
    }

    package func outboxRecord(targetGroup: GroupID, sequence: Int64) throws -> OutboxRecord? {
        try rows(OutboxRecord.self).get(.init(targetGroup: targetGroup, sequence: sequence))
    }

    /// The last sequence sent to a group; 0 before the first.
    package func lastSequence(sentTo group: GroupID) throws -> Int64 { try link(group).lastSent }

    /// The last sequence received from a group; 0 before the first.
    package func lastSequence(receivedFrom group: GroupID) throws -> Int64 { try link(group).lastReceived }

    /// The links to groups that have not acknowledged everything, each with the oldest sequence that is open.
    package func openLinks() throws -> [(link: GroupLinkRecord, oldest: Int64)] {
        try rows(GroupLinkRecord.self).scan(limit: .max).compactMap { link in
            try outbox(targetGroup: link.group, limit: 1).first.map { (link: link, oldest: $0.sequence) }
        }
    }

    /// Whether a client waits for the target to have this.
    func isAwaited(_ record: OutboxRecord) throws -> Bool {
        try record.awaitingRequest != nil && record.sequence > link(record.targetGroup).lastPassedOver
    }

    func link(_ group: GroupID) throws -> GroupLinkRecord {
        try rows(GroupLinkRecord.self).get(Key(Int64(group.rawValue))) ?? GroupLinkRecord(group: group)
    }
}
