package import Basics
package import Records

extension EngineEvents {
    static let batches: [any EventKind.Type] = [
        BatchOperationCreated.self, BatchItemsAdded.self, BatchOperationChanged.self, BatchItemEnded.self,
        BatchItemsDropped.self, BatchOperationRemoved.self, BatchPlanned.self, BatchPlanRemoved.self,
        BatchCountsChanged.self, BatchAuthorNoted.self, BatchAuthorRemoved.self, RuleMigrationAdded.self,
        RuleMigrationAdvanced.self, RuleMigrationRemoved.self,
    ]
}

package struct BatchOperationCreated: InsertsRow {
    package static let number: UInt64 = 420
    package var row: BatchOperationRecord
    package init(_ row: BatchOperationRecord) { self.row = row }
    package var due: Due? { row.keptUntil.map { .at($0) } }
}

package struct BatchPlanned: InsertsRow {
    package static let number: UInt64 = 427
    package var row: BatchPlanRecord
    package init(_ row: BatchPlanRecord) { self.row = row }
}

package struct BatchPlanRemoved: RemovesRow {
    package typealias Row = BatchPlanRecord
    package static let number: UInt64 = 428
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

/// Some of the items of a batch operation. Their rows have consecutive keys.
package struct BatchItemsAdded: EventKind, FieldCoded {
    package static let number: UInt64 = 421
    package static let blank = Self()

    package var operationKey = Key(0)
    package var firstKey = Key(0)
    package var items: [BatchItem] = []
    package var keptUntil: GroupTime = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("batchOperationKey", &operationKey)
        try visitor.field("firstKey", &firstKey)
        try visitor.packed("items", &items)
        try visitor.field("keptUntil", &keptUntil)
    }

    package func apply(to state: any GroupState) throws {
        guard let operation = try state.batchOperation(operationKey) else { return }
        var key = firstKey.rawValue
        for item in items {
            try state.insert(
                BatchItemRecord(key: Key(key), operationKey: operationKey, kind: operation.kind, item: item)
            )
            key += 1
        }
        try state.rows(BatchOperationRecord.self).update(operationKey) { row in
            row.itemCount += Int32(items.count)
            // A part is kept until its operation removes it.
            if row.keptUntil != nil { row.keptUntil = keptUntil }
        }
    }
}

/// Items were given to another group, or one has reported on them. The counts are differences.
package struct BatchCountsChanged: EventKind, FieldCoded {
    package static let number: UInt64 = 429
    package static let blank = Self()

    package var key = Key(0)
    package var items: Int32 = 0
    package var completed: Int32 = 0
    package var failed: Int32 = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("batchOperationKey", &key)
        try visitor.field("operationsTotalCount", &items)
        try visitor.field("operationsCompletedCount", &completed)
        try visitor.field("operationsFailedCount", &failed)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(BatchOperationRecord.self).update(key) { row in
            row.itemCount &+= items
            row.completedCount &+= completed
            row.failedCount &+= failed
        }
    }
}

/// A batch operation started, was suspended, was resumed or ended.
package struct BatchOperationChanged: EventKind, FieldCoded {
    package static let number: UInt64 = 422
    package static let blank = Self()

    package var key = Key(0)
    package var state = BatchOperationState.active
    package var time: GroupTime = 0
    /// Nil until it has ended.
    package var keptUntil: GroupTime?

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("batchOperationKey", &key)
        try visitor.field("state", &state)
        try visitor.field("time", &time)
        try visitor.field("keptUntil", &keptUntil)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(BatchOperationRecord.self).update(key) { row in
            row.state = self.state
            row.keptUntil = keptUntil
            if row.startedAt == nil { row.startedAt = time }
            if keptUntil != nil { row.endedAt = time }
        }
    }

    package var due: Due? { state.isRunning ? .now : keptUntil.map { .at($0) } }
}

/// An item was processed.
package struct BatchItemEnded: EventKind, FieldCoded {
    package static let number: UInt64 = 423
    package static let blank = Self()

    package var key = Key(0)
    package var operationKey = Key(0)
    package var time: GroupTime = 0
    /// Why it failed; nil if it did not.
    package var errorMessage: String?

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("batchItemKey", &key)
        try visitor.field("batchOperationKey", &operationKey)
        try visitor.field("time", &time)
        try visitor.field("errorMessage", &errorMessage)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(BatchItemRecord.self).update(key) { row in
            row.state = errorMessage == nil ? .completed : .failed
            row.processedAt = time
            row.errorMessage = errorMessage
        }
        try state.rows(BatchOperationRecord.self).update(operationKey) { row in
            if errorMessage == nil { row.completedCount += 1 } else { row.failedCount += 1 }
        }
    }
}

/// The next items of a batch operation are cancelled or removed.
package struct BatchItemsDropped: EventKind, FieldCoded {
    package static let number: UInt64 = 424
    package static let blank = Self()

    package var operationKey = Key(0)
    package var count: Int32 = 0
    /// Whether their rows are removed.
    package var removesRows = false

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("batchOperationKey", &operationKey)
        try visitor.field("count", &count)
        try visitor.field("removesRows", &removesRows)
    }

    package func apply(to state: any GroupState) throws {
        let rows = state.rows(BatchItemRecord.self)
        if removesRows {
            for item in try state.batchItems(operationKey, limit: Int(count)) { try rows.remove(item.key) }
        } else {
            for item in try state.openBatchItems(operationKey, limit: Int(count)) {
                try rows.update(item.key) { $0.state = .canceled }
            }
        }
    }
}

package struct BatchOperationRemoved: RemovesRow {
    package typealias Row = BatchOperationRecord
    package static let number: UInt64 = 426
    package var key: Key
    package init(_ key: Key) { self.key = key }
}
