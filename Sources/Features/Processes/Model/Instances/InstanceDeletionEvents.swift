package import Records

extension EngineEvents {
    static let instanceDeletions: [any EventKind.Type] = [InstanceDeleted.self, DeletionsForgotten.self]
}

/// Each member removes the instance from its history asynchronously. No existing row of the state is changed.
package struct InstanceDeleted: InsertsRow {
    package static let number: UInt64 = 430
    package var row: DeletedInstanceRecord
    package init(_ row: DeletedInstanceRecord) { self.row = row }
}

/// The oldest deleted instances are no longer in any history.
package struct DeletionsForgotten: EventKind, FieldCoded {
    package static let number: UInt64 = 431
    package static let blank = Self()

    package var count: Int32 = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("count", &count)
    }

    package func apply(to state: any GroupState) throws {
        for row in try state.oldestDeletions(limit: Int(count)) {
            try state.rows(DeletedInstanceRecord.self).remove(row.key)
        }
    }
}
