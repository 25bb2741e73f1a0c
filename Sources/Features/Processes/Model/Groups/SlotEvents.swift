package import Basics
package import Records

extension EngineEvents {
    static let slots: [any EventKind.Type] = [
        SlotsAssigned.self, SlotMoveAdvanced.self, SlotMoveEnded.self, MessageCopied.self, SlotLockAdded.self,
        SlotLockRemoved.self, NameWatched.self, GroupRetired.self,
    ]
}

/// The group has given away or received slots, or has learned their location.
package struct SlotsAssigned: EventKind {
    package static let number: UInt64 = 476
    package var run: SlotRun

    package init(_ run: SlotRun) { self.run = run }
    package init(from reader: inout ByteReader) throws { run = try SlotRun(from: &reader) }
    package func write(to writer: inout ByteWriter) { run.write(to: &writer) }

    package func apply(to state: any GroupState) throws {
        var record = try state.slotTable() ?? SlotTableRecord.blank
        record.slots.learn(run)
        try state.rows(SlotTableRecord.self).put(record)
    }
}

package struct SlotMoveAdvanced: ReplacesRow {
    package static let number: UInt64 = 477
    package var row: SlotMoveRecord
    package init(_ row: SlotMoveRecord) { self.row = row }

    package func apply(to state: any GroupState) throws { try state.rows(SlotMoveRecord.self).put(row) }
}

package struct SlotMoveEnded: RemovesRow {
    package typealias Row = SlotMoveRecord
    package static let number: UInt64 = 478
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

/// A message of a slot that moves here has arrived, or has changed.
package struct MessageCopied: ReplacesRow {
    package static let number: UInt64 = 479
    package var row: MessageRecord
    package init(_ row: MessageRecord) { self.row = row }

    package func apply(to state: any GroupState) throws { try state.rows(MessageRecord.self).put(row) }
    package var due: Due? { .at(row.expiresAt) }
}

package struct SlotLockAdded: InsertsRow {
    package static let number: UInt64 = 480
    package var row: SlotLockRecord
    package init(_ row: SlotLockRecord) { self.row = row }
}

package struct SlotLockRemoved: RemovesRow {
    package typealias Row = SlotLockRecord
    package static let number: UInt64 = 481
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

package struct NameWatched: InsertsRow {
    package static let number: UInt64 = 482
    package var row: WatchedNameRecord
    package init(_ row: WatchedNameRecord) { self.row = row }
}

/// The group has no slots and no running instances, and takes none any more.
package struct GroupRetired: EventKind, FieldCoded {
    package static let number: UInt64 = 483
    package static let blank = Self(group: 0)

    package var group: GroupID

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("groupId", &group)
    }

    package func apply(to state: any GroupState) throws {
        var record = try state.slotTable() ?? SlotTableRecord.blank
        record.isRetired = true
        try state.rows(SlotTableRecord.self).put(record)
    }
}
