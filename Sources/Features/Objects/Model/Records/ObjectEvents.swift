import Basics
import Records
import StateMachine

struct CollectionSaved: ReplacesRow {
    static let number: UInt64 = 1_700
    var row: CollectionRecord
    init(_ row: CollectionRecord) { self.row = row }
    func apply(to state: any GroupState) throws { try state.rows(CollectionRecord.self).put(row) }
    var due: Due? { row.indexedThrough == nil ? nil : .now }
}

struct CollectionRemoved: RemovesRow {
    typealias Row = CollectionRecord
    static let number: UInt64 = 1_701
    var key: Key
    init(_ key: Key) { self.key = key }
}

struct ObjectStored: InsertsRow {
    static let number: UInt64 = 1_710
    var row: ObjectRecord
    init(_ row: ObjectRecord) { self.row = row }

    func apply(to state: any GroupState) throws {
        try state.insert(row)
        try state.rows(CollectionRecord.self).update(row.collectionKey) {
            $0.objectCount += row.version == 1 ? 1 : 0
            $0.byteCount += row.storedBytes
        }
    }

    var due: Due? { row.expiresAt.map { .at($0) } }
    var contentBytes: Int { row.metadata.count + row.value.heldBytes + row.encoded.heldBytes }
}

/// A newer version takes its place.
struct ObjectSuperseded: EventKind, FieldCoded {
    static let number: UInt64 = 1_711
    static let blank = Self(key: Key(0))
    var key: Key

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("objectKey", &key)
    }

    func apply(to state: any GroupState) throws {
        try state.rows(ObjectRecord.self).update(key) { ($0.isLatest, $0.terms) = (false, IndexTerm.none) }
    }
}

/// The indexes of its collection have changed.
struct ObjectIndexed: EventKind, FieldCoded {
    static let number: UInt64 = 1_712
    static let blank = Self(key: Key(0), terms: IndexTerm.none)
    var key: Key
    var terms: [String?]

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("objectKey", &key)
        for place in terms.indices { try visitor.field(IndexTerm.columns[place], &terms[place]) }
    }

    func apply(to state: any GroupState) throws { try state.rows(ObjectRecord.self).update(key) { $0.terms = terms } }
}

struct ObjectRemoved: RemovesRow {
    typealias Row = ObjectRecord
    static let number: UInt64 = 1_713
    var key: Key
    init(_ key: Key) { self.key = key }

    func apply(to state: any GroupState) throws {
        guard let row = try state.rows(ObjectRecord.self).get(key) else { return }
        try state.rows(ObjectRecord.self).remove(key)
        try state.rows(CollectionRecord.self).update(row.collectionKey) {
            $0.objectCount -= row.isLatest ? 1 : 0
            $0.byteCount -= row.storedBytes
        }
    }
}

struct BlobStored: InsertsRow {
    static let number: UInt64 = 1_720
    var row: BlobRecord
    init(_ row: BlobRecord) { self.row = row }
    var contentBytes: Int { row.chunks.utf8.count }
}

/// Its object is gone.
struct BlobDiscarded: EventKind, FieldCoded {
    static let number: UInt64 = 1_721
    static let blank = Self(key: Key(0), until: 0)
    var key: Key
    var until: GroupTime

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("objectKey", &key)
        try visitor.field("until", &until)
    }

    func apply(to state: any GroupState) throws { try state.rows(BlobRecord.self).update(key) { $0.expiresAt = until } }
    var due: Due? { .at(until) }
}

struct BlobDropped: RemovesRow {
    typealias Row = BlobRecord
    static let number: UInt64 = 1_722
    var key: Key
    init(_ key: Key) { self.key = key }
}

struct UploadSaved: ReplacesRow {
    static let number: UInt64 = 1_730
    var row: UploadRecord
    init(_ row: UploadRecord) { self.row = row }
    func apply(to state: any GroupState) throws { try state.rows(UploadRecord.self).put(row) }
    var due: Due? { .at(row.expiresAt) }
}

struct UploadEnded: RemovesRow {
    typealias Row = UploadRecord
    static let number: UInt64 = 1_731
    var key: Key
    init(_ key: Key) { self.key = key }
}
