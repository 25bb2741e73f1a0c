package import Basics
package import Records

extension EngineEvents {
    static let work: [any EventKind.Type] = [ContinuationStored.self, ContinuationRemoved.self]

    static let transfers: [any EventKind.Type] = [
        TransferQueued.self, TransferAcknowledged.self, TransferReceived.self, GroupPassedOver.self,
    ]
}

package struct ContinuationStored: InsertsRow {
    package static let number: UInt64 = 200
    package var row: ContinuationRecord
    package init(_ row: ContinuationRecord) { self.row = row }

    package var due: Due? { .now }
}

package struct ContinuationRemoved: RemovesRow {
    package typealias Row = ContinuationRecord
    package static let number: UInt64 = 201
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

package struct TransferQueued: InsertsRow {
    package static let number: UInt64 = 220
    package var row: OutboxRecord
    package init(_ row: OutboxRecord) { self.row = row }

    package func apply(to state: any GroupState) throws {
        try state.insert(row)
        try state.changeLink(row.targetGroup) { $0.lastSent = row.sequence }
    }
}

package struct TransferAcknowledged: EventKind, FieldCoded {
    package static let number: UInt64 = 221
    package static let blank = Self()

    package var targetGroup: GroupID = 0
    package var sequence: Int64 = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("targetGroup", &targetGroup)
        try visitor.field("sequence", &sequence)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(OutboxRecord.self).remove(.init(targetGroup: targetGroup, sequence: sequence))
    }
}

package struct TransferReceived: EventKind, FieldCoded {
    package static let number: UInt64 = 222
    package static let blank = Self()

    package var sourceGroup: GroupID = 0
    package var sequence: Int64 = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("sourceGroup", &sourceGroup)
        try visitor.field("sequence", &sequence)
    }

    package func apply(to state: any GroupState) throws {
        try state.changeLink(sourceGroup) { $0.lastReceived = sequence }
    }
}

/// A group has no leader, so clients no longer wait for it to receive its transfers.
package struct GroupPassedOver: EventKind, FieldCoded {
    package static let number: UInt64 = 249
    package static let blank = Self()

    package var targetGroup: GroupID = 0
    package var sequence: Int64 = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("targetGroup", &targetGroup)
        try visitor.field("sequence", &sequence)
    }

    package func apply(to state: any GroupState) throws {
        try state.changeLink(targetGroup) { $0.lastPassedOver = sequence }
    }
}

extension GroupState {
    fileprivate func changeLink(_ group: GroupID, _ change: (inout GroupLinkRecord) -> Void) throws {
        var link = try link(group)
        change(&link)
        try rows(GroupLinkRecord.self).put(link)
    }
}
