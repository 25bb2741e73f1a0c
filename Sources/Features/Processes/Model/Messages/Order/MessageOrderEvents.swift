import Basics
package import Records

extension EngineEvents {
    static let messageOrder: [any EventKind.Type] = [
        MessageLookupOpened.self, MessageLookupChanged.self, MessageLookupClosed.self, InputPostponed.self,
        PostponedInputTaken.self, ReplyDeferred.self, DeferredReplyRemoved.self, MissedMessageKept.self,
        MissedMessageTaken.self, MissedMessageRemoved.self, JobWithheld.self,
    ]
}

package struct MessageLookupOpened: InsertsRow {
    package static let number: UInt64 = 580
    package var row: MessageLookupRecord
    package init(_ row: MessageLookupRecord) { self.row = row }
}

package struct MessageLookupChanged: ReplacesRow {
    package static let number: UInt64 = 581
    package var row: MessageLookupRecord
    package init(_ row: MessageLookupRecord) { self.row = row }
}

package struct MessageLookupClosed: RemovesRow {
    package typealias Row = MessageLookupRecord
    package static let number: UInt64 = 582
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

package struct InputPostponed: InsertsRow {
    package static let number: UInt64 = 583
    package var row: PostponedInputRecord
    package init(_ row: PostponedInputRecord) { self.row = row }
}

package struct PostponedInputTaken: RemovesRow {
    package typealias Row = PostponedInputRecord
    package static let number: UInt64 = 584
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

package struct ReplyDeferred: InsertsRow {
    package static let number: UInt64 = 585
    package var row: DeferredReplyRecord
    package init(_ row: DeferredReplyRecord) { self.row = row }

    package var due: Due? { .at(row.deadline) }
}

package struct DeferredReplyRemoved: RemovesRow {
    package typealias Row = DeferredReplyRecord
    package static let number: UInt64 = 586
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

package struct MissedMessageKept: InsertsRow {
    package static let number: UInt64 = 587
    package var row: MissedMessageRecord
    package init(_ row: MissedMessageRecord) { self.row = row }

    package var due: Due? { .at(row.publishedAt + MessageLookups.missedLifetime) }
}

package struct MissedMessageTaken: ReplacesRow {
    package static let number: UInt64 = 588
    package var row: MissedMessageRecord
    package init(_ row: MissedMessageRecord) { self.row = row }
}

package struct MissedMessageRemoved: RemovesRow {
    package typealias Row = MissedMessageRecord
    package static let number: UInt64 = 589
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

/// A job is kept from workers while its tree waits for a lookup, or is no longer. Unlike a suspension, this is not in
/// the event stream.
package struct JobWithheld: EventKind, FieldCoded {
    package static let number: UInt64 = 590
    package static let blank = Self()

    package var key = Key(0)
    package var isWithheld = false

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("jobKey", &key)
        try visitor.field("isWithheld", &isWithheld)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(JobRecord.self).update(key) { $0.state = isWithheld ? .held : .activatable }
    }
}
