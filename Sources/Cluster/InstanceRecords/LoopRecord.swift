public import Records

/// A multi-instance activity in progress. It is deleted when the element instance that holds the inner ones ends.
public struct LoopRecord: Hashable, Sendable {
    /// Of the element instance that holds the inner ones.
    public var key: Key
    /// How many inner instances there will be.
    public var count: Int32
    /// How many there have been; of an ad-hoc sub-process only whether there was one.
    public var created: Int32
    public var completed: Int32
    /// The results joined so far, in order, each followed by a comma.
    public var results: [UInt8]
    /// The size of all results so far.
    public var resultBytes: Int64
    /// The last inner instance that `LoopResultsJoined` has looked at; 0 before the first.
    public var joinedThrough: Key

    @inlinable public init(
        key: Key = Key(0),
        count: Int32 = 0,
        created: Int32 = 0,
        completed: Int32 = 0,
        results: [UInt8] = [],
        resultBytes: Int64 = 0,
        joinedThrough: Key = Key(0)
    ) {
        self.key = key
        self.count = count
        self.created = created
        self.completed = completed
        self.results = results
        self.resultBytes = resultBytes
        self.joinedThrough = joinedThrough
    }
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

/// A chunk of a loop's items, kept until the last of them has its inner instance.
public struct LoopItemsRecord: Hashable, Sendable {
    /// How many items a row has, but for the last.
    public static let itemsPerRow: Int32 = 64

    public var loopKey: Key
    /// The position of the first item, from 0, divided by `itemsPerRow`.
    public var number: Int32
    public var items: [LoopItem]

    @inlinable public init(loopKey: Key = Key(0), number: Int32 = 0, items: [LoopItem] = []) {
        self.loopKey = loopKey
        self.number = number
        self.items = items
    }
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
    public var key: Key
    public var loopKey: Key
    /// From 0.
    public var position: Int32
    /// What it adds to the results, as JSON; empty while it has not completed. Those of later ones may follow, each
    /// after a comma.
    public var result: [UInt8]

    @inlinable public init(key: Key = Key(0), loopKey: Key = Key(0), position: Int32 = 0, result: [UInt8] = []) {
        self.key = key
        self.loopKey = loopKey
        self.position = position
        self.result = result
    }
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
