package import Records

extension EngineEvents {
    static let loops: [any EventKind.Type] = [
        LoopBegan.self, LoopItemsStored.self, LoopInstanceCreated.self, LoopInstanceCompleted.self,
        LoopRowsRemoved.self, LoopEnded.self, LoopResultAdded.self, LoopClosed.self, LoopAdvanced.self, AdHocBegan.self,
        LoopResultsJoined.self,
    ]
}

package struct LoopBegan: InsertsRow {
    package static let number: UInt64 = 330
    package var row: LoopRecord
    package init(_ row: LoopRecord) { self.row = row }
}

package struct LoopItemsStored: InsertsRow {
    package static let number: UInt64 = 331
    package var row: LoopItemsRecord
    package init(_ row: LoopItemsRecord) { self.row = row }

    package var contentBytes: Int { row.items.reduce(0) { $0 + $1.value.count } }
}

package struct LoopInstanceCreated: InsertsRow {
    package static let number: UInt64 = 332
    package var row: LoopInstanceRecord
    package init(_ row: LoopInstanceRecord) { self.row = row }

    package func apply(to state: any GroupState) throws {
        try state.insert(row)
        try state.advance(loop: row.loopKey, to: row.position)
    }
}

/// The same for an inner instance whose result is not collected: it needs no row of its own.
package struct LoopAdvanced: EventKind, FieldCoded {
    package static let number: UInt64 = 338
    package static let blank = Self()

    package var key = Key(0)
    /// Of the new inner instance, from 0.
    package var position: Int32 = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("loopKey", &key)
        try visitor.field("position", &position)
    }

    package func apply(to state: any GroupState) throws { try state.advance(loop: key, to: position) }
}

extension GroupState {
    /// A row of items is removed when its last item starts.
    fileprivate func advance(loop: Key, to position: Int32) throws {
        try rows(LoopRecord.self).update(loop) { $0.created = position + 1 }
        let (number, place) = position.quotientAndRemainder(dividingBy: LoopItemsRecord.itemsPerRow)
        let id = LoopItemsRecord.ID(loopKey: loop, number: number)
        let isLast =
            try place + 1 == LoopItemsRecord.itemsPerRow || rows(LoopRecord.self).get(loop)?.count == position + 1
        if isLast { try rows(LoopItemsRecord.self).remove(id) }
    }
}

package struct LoopInstanceCompleted: EventKind, FieldCoded {
    package static let number: UInt64 = 333
    package static let blank = Self()

    package var key = Key(0)
    package var loop = Key(0)
    /// As JSON; empty where the loop collects nothing.
    package var result: [UInt8] = []

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("elementInstanceKey", &key)
        try visitor.field("loopKey", &loop)
        try visitor.text("result", &result)
    }

    package var contentBytes: Int { result.count }

    package func apply(to state: any GroupState) throws {
        try state.rows(LoopRecord.self).update(loop) { loop in
            loop.completed &+= 1
            loop.resultBytes += Int64(result.count)
        }
        let instances = state.rows(LoopInstanceRecord.self)
        if result.isEmpty { try instances.remove(key) } else { try instances.update(key) { $0.result = result } }
    }
}

/// Merges completed neighbours among the next rows of inner instances, so that most rows of a long loop are gone before
/// they would be saved.
package struct LoopResultsJoined: EventKind, FieldCoded {
    package static let number: UInt64 = 339
    package static let blank = Self()

    package var key = Key(0)
    package var limit: Int32 = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("loopKey", &key)
        try visitor.field("limit", &limit)
    }

    package func apply(to state: any GroupState) throws {
        let rows = try state.loopInstances(key, after: state.loop(key)?.joinedThrough, limit: Int(limit))
        let table = state.rows(LoopInstanceRecord.self)
        for run in rows.split(whereSeparator: \.result.isEmpty) where run.count > 1 {
            for row in run.dropFirst() { try table.remove(row.id) }
            let results = Array(run.map(\.result).joined(separator: [UInt8(ascii: ",")]))
            try table.update(run[run.startIndex].id) { $0.result = results }
        }
        try state.rows(LoopRecord.self).update(key) { $0.joinedThrough = rows.last?.key ?? $0.joinedThrough }
    }
}

/// Removes the first rows of an ending loop, and concatenates their results if those are kept.
package struct LoopRowsRemoved: EventKind, FieldCoded {
    package static let number: UInt64 = 334
    package static let blank = Self()

    package var key = Key(0)
    package var limit: Int32 = 0
    package var keepsResults = false

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("loopKey", &key)
        try visitor.field("limit", &limit)
        try visitor.field("keepsResults", &keepsResults)
    }

    package func apply(to state: any GroupState) throws {
        for row in try state.loopItems(key, limit: Int(limit)) { try state.rows(LoopItemsRecord.self).remove(row.id) }
        let instances = try state.loopInstances(key, limit: Int(limit))
        for row in instances { try state.rows(LoopInstanceRecord.self).remove(row.id) }
        guard keepsResults, !instances.isEmpty else { return }
        try state.rows(LoopRecord.self).update(key) { loop in
            for row in instances {
                loop.results += row.result.isEmpty ? Array("null".utf8) : row.result
                loop.results.append(UInt8(ascii: ","))
            }
        }
    }
}

package struct LoopEnded: RemovesRow {
    package typealias Row = LoopRecord
    package static let number: UInt64 = 335
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

/// Appends a result in order of completion, as ad-hoc sub-processes collect them.
package struct LoopResultAdded: InsertsRow {
    package static let number: UInt64 = 336
    package var row: LoopInstanceRecord
    package init(_ row: LoopInstanceRecord) { self.row = row }

    package var contentBytes: Int { row.result.count }

    package func apply(to state: any GroupState) throws {
        try state.insert(row)
        try state.rows(LoopRecord.self).update(row.loopKey) { $0.resultBytes += Int64(row.result.count) }
    }
}

/// No further inner instances will be created.
package struct LoopClosed: EventKind, FieldCoded {
    package static let number: UInt64 = 337
    package static let blank = Self()

    package var key = Key(0)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("loopKey", &key)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(LoopRecord.self).update(key) { $0.count = $0.created }
    }
}

/// The first element of an ad-hoc sub-process was activated: it ends with the last one.
package struct AdHocBegan: EventKind, FieldCoded {
    package static let number: UInt64 = 400
    package static let blank = Self()

    package var key = Key(0)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("loopKey", &key)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(LoopRecord.self).update(key) { $0.created = 1 }
    }
}
