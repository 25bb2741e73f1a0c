package import Basics
package import Records

extension EngineEvents {
    static let definitions: [any EventKind.Type] = [
        DefinitionAdded.self, ResourceAdded.self, StartSubscriptionOpened.self, StartSubscriptionClosed.self,
        ProcessLaidOut.self, DefinitionDeleted.self, FileVersionAdded.self, TypeArrived.self, DefinitionRetired.self,
    ]
}

package struct DefinitionAdded: InsertsRow {
    package static let number: UInt64 = 1
    package var row: DefinitionRecord
    package init(_ row: DefinitionRecord) { self.row = row }
}

package struct ResourceAdded: InsertsRow {
    package static let number: UInt64 = 2
    package var row: ResourceRecord
    package init(_ row: ResourceRecord) { self.row = row }
}

package struct FileVersionAdded: InsertsRow {
    package static let number: UInt64 = 542
    package var row: FileVersionRecord
    package init(_ row: FileVersionRecord) { self.row = row }
}

package struct StartSubscriptionOpened: InsertsRow {
    package static let number: UInt64 = 3
    package var row: StartSubscriptionRecord
    package init(_ row: StartSubscriptionRecord) { self.row = row }
}

package struct StartSubscriptionClosed: RemovesRow {
    package typealias Row = StartSubscriptionRecord
    package static let number: UInt64 = 4
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

/// The first instance of a definition in its group is about to start.
package struct ProcessLaidOut: InsertsRow {
    package static let number: UInt64 = 5
    package var row: ProcessLayoutRecord
    package init(_ row: ProcessLayoutRecord) { self.row = row }

    package var contentBytes: Int { (row.elementIDs + row.flowIDs).reduce(0) { $0 + $1.utf8.count } }
}

/// A deleted definition starts no more instances. Any other deleted resource gets no new links.
package struct DefinitionDeleted: EventKind, FieldCoded {
    package static let number: UInt64 = 370
    package static let blank = Self()

    package var key = Key(0)
    package var time: GroupTime = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processDefinitionKey", &key)
        try visitor.field("time", &time)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(DefinitionRecord.self).update(key) { $0.deletedAt = time }
        // Open tasks still show a deleted form, and other files may import deleted decisions.
        if try state.rows(FileVersionRecord.self).update(key, { $0.deletedAt = time }),
            try state.fileVersion(key)?.kind == nil
        {
            try state.rows(ResourceRecord.self).remove(key)
        }
    }
}
