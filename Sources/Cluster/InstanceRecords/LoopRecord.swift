public import Records

/// An activity that is being done more than once. It is gone when the element instance that holds the inner ones ends.
public struct LoopRecord: Hashable, Sendable {
    /// Of the element instance that holds the inner ones.
    public var key = Key(0)
    /// How many inner instances there will be.
    public var count: Int32 = 0
    /// How many there have been; of an ad-hoc sub-process only whether there was one.
    public var created: Int32 = 0
    public var completed: Int32 = 0
    /// Results that were taken together at the end, in order, each with a comma behind it.
    public var results: [UInt8] = []
    /// Of all results so far.
    public var resultBytes: Int64 = 0
    /// The last inner instance that `LoopResultsJoined` has looked at; 0 before the first.
    public var joinedThrough = Key(0)
}

extension LoopRecord: Record {
    public static let table = Table(
        number: 35,
        name: "loop",
        key: ["elementInstanceKey"],
        owner: .elementInstance(column: "elementInstanceKey")
    )
    public static let blank = LoopRecord()
    public var id: Key { key }

    @inlinable public mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("elementInstanceKey", &key)
        try visitor.field("count", &count)
        try visitor.field("created", &created)
        try visitor.field("completed", &completed)
        try visitor.text("results", &results)
        try visitor.field("resultBytes", &resultBytes)
        try visitor.field("joinedThrough", &joinedThrough)
    }
}

/// Some of the items that a loop goes through, until the last of them has its inner instance.
public struct LoopItemsRecord: Hashable, Sendable {
    /// How many items a row has, but for the last.
    public static let itemsPerRow: Int32 = 64

    public var loopKey = Key(0)
    /// The position of the first item, from 0, divided by `itemsPerRow`.
    public var number: Int32 = 0
    public var items: [LoopItem] = []
}

/// The JSON text of one item.
public struct LoopItem: Hashable, Sendable, BinaryCodable {
    public var value: [UInt8]

    public init(_ value: [UInt8]) { self.value = value }
    public func write(to writer: inout ByteWriter) { writer.write(value) }
    public init(from reader: inout ByteReader) throws { value = try reader.byteArray() }
}

extension LoopItemsRecord: Record {
    public static let loop = Index.ofKey(["loopKey"])
    public static let table = Table(
        number: 36,
        name: "loop_items",
        key: ["loopKey", "number"],
        owner: .elementInstance(column: "loopKey")
    )
    public static let blank = LoopItemsRecord()

    public struct ID: RecordID {
        public var loopKey: Key
        public var number: Int32

        public init(loopKey: Key, number: Int32) {
            self.loopKey = loopKey
            self.number = number
        }

        public func write(columns: inout some ColumnWriter) throws {
            try loopKey.write(column: &columns)
            try number.write(column: &columns)
        }
    }

    public var id: ID { ID(loopKey: loopKey, number: number) }

    @inlinable public mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("loopKey", &loopKey)
        try visitor.field("number", &number)
        try visitor.packed("items", &items)
    }
}

/// One inner instance of a loop. Its result stays until the loop ends, in this row or in that of an earlier instance.
public struct LoopInstanceRecord: Hashable, Sendable {
    /// Of the inner element instance. Keys rise with positions.
    public var key = Key(0)
    public var loopKey = Key(0)
    /// From 0.
    public var position: Int32 = 0
    /// What it adds to the results, as JSON; empty while it has not completed. Those of later ones may follow, each
    /// behind a comma.
    public var result: [UInt8] = []
}

extension LoopInstanceRecord: Record {
    public static let loop = Index("loop_instance_loop", ["loopKey"])
    public static let table = Table(
        number: 37,
        name: "loop_instance",
        key: ["elementInstanceKey"],
        owner: .elementInstance(column: "loopKey"),
        indexes: [loop]
    )
    public static let blank = LoopInstanceRecord()
    public var id: Key { key }

    @inlinable public mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("elementInstanceKey", &key)
        try visitor.field("loopKey", &loopKey)
        try visitor.field("position", &position)
        try visitor.text("result", &result)
    }
}

extension RecordStore {
    package func loop(_ key: Key) throws -> LoopRecord? { try rows(LoopRecord.self).get(key) }

    /// Items from the first row on that is left, at most `limit` rows.
    package func loopItems(_ loop: Key, limit: Int) throws -> [LoopItemsRecord] {
        try rows(LoopItemsRecord.self).scan(LoopItemsRecord.loop, [.key(loop)], limit: limit)
    }

    /// Inner instances whose rows are left, by position, at most `limit`.
    package func loopInstances(_ loop: Key, after: Key? = nil, limit: Int) throws -> [LoopInstanceRecord] {
        try rows(LoopInstanceRecord.self).scan(LoopInstanceRecord.loop, [.key(loop)], after: after, limit: limit)
    }
}
