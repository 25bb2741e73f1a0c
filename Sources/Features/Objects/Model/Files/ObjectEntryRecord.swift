import Basics
package import Records
package import StateMachine

/// What a file share knows of a name beside its object: that a folder exists although it may be empty, and the
/// properties that WebDAV clients have given a file or folder.
package struct ObjectEntryRecord: Hashable, Sendable {
    var key = Key(0)
    var name = ObjectName()
    var collectionKey = Key(0)
    var propertyNames: [String] = []
    /// One XML element for each name.
    var propertyValues: [String] = []

    var propertyBytes: Int { (propertyNames + propertyValues).reduce(0) { $0 + $1.utf8.count } }

    /// What counts against a quota.
    var storedBytes: Int64 { Int64(name.name.utf8.count + propertyBytes) }
}

extension ObjectEntryRecord: Record {
    static let byName = Index("object_entry_name", ["tenantId", "collection", "name"])
    package static let table = Table(number: 174, name: "object_entry", key: ["entryKey"], indexes: [byName], since: 2)
    package static let blank = ObjectEntryRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("entryKey", &key)
        try name.fields(&visitor)
        try visitor.field("collectionKey", &collectionKey)
        try visitor.list("propertyNames", &propertyNames)
        try visitor.list("propertyValues", &propertyValues)
    }
}

/// No route searches these. Both have the name in the same place.
extension View {
    private static let nameFields = [
        ViewField("name", .string), ViewField("tenantId", .string), ViewField("collection", .string),
    ]

    /// As little of objects as a folder's listing needs.
    package static let objectFile = View(
        "objectFile",
        "file",
        of: ObjectRecord.table,
        [ViewField("objectKey", .key)] + nameFields + [
            ViewField("size", .integer), ViewField("createdAt", .date), ViewField("contentType", .string),
            ViewField("version", .integer), ViewField("isLatest", .boolean),
        ],
        isAllInFirstGroup: true
    )

    package static let objectEntry = View(
        "objectEntry",
        "folder",
        of: ObjectEntryRecord.table,
        [ViewField("entryKey", .key)] + nameFields + [
            ViewField("propertyNames", .json, in: .item), ViewField("propertyValues", .json, in: .item),
        ],
        isAllInFirstGroup: true
    )
}

struct ObjectEntrySaved: ReplacesRow {
    static let number: UInt64 = 1_740
    var row: ObjectEntryRecord
    init(_ row: ObjectEntryRecord) { self.row = row }

    func apply(to state: any GroupState) throws {
        let added = row.storedBytes - (try state.rows(ObjectEntryRecord.self).get(row.key)?.storedBytes ?? 0)
        try state.rows(ObjectEntryRecord.self).put(row)
        try state.rows(CollectionRecord.self).update(row.collectionKey) { $0.byteCount += added }
    }

    var contentBytes: Int { row.propertyBytes }
}

struct ObjectEntryRemoved: RemovesRow {
    typealias Row = ObjectEntryRecord
    static let number: UInt64 = 1_741
    var key: Key
    init(_ key: Key) { self.key = key }

    func apply(to state: any GroupState) throws {
        guard let row = try state.rows(ObjectEntryRecord.self).get(key) else { return }
        try state.rows(ObjectEntryRecord.self).remove(key)
        try state.rows(CollectionRecord.self).update(row.collectionKey) { $0.byteCount -= row.storedBytes }
    }
}

extension GroupState {
    func entry(_ name: ObjectName) throws -> ObjectEntryRecord? {
        try rows(ObjectEntryRecord.self).scan(ObjectEntryRecord.byName, name.values, limit: 1).first
    }
}

extension Transaction {
    /// The collection that a name is in, which is created if need be.
    func collection(for name: ObjectName) throws -> CollectionRecord {
        let (row, isNew) = try collectionOrNew(name.collection, tenantID: name.tenantID)
        if isNew { try emit(CollectionSaved(row)) }
        return row
    }

    /// The row of a name that is there, or one that is still to be saved.
    func entryOrNew(_ name: ObjectName) throws -> ObjectEntryRecord {
        if let row = try state.entry(name) { return row }
        let collection = try collection(for: name)
        return ObjectEntryRecord(key: newKey(), name: name, collectionKey: collection.key)
    }

    /// Makes a folder outlast its members.
    func keep(folder: ObjectName?) throws {
        guard let folder, !folder.name.isEmpty, try state.entry(folder) == nil else { return }
        try emit(ObjectEntrySaved(entryOrNew(folder)))
    }

    func removeEntry(_ name: ObjectName) throws {
        if let row = try state.entry(name) { try emit(ObjectEntryRemoved(row.key)) }
    }

    /// Removes an object with all its versions and its properties.
    func removeObject(_ name: ObjectName) throws {
        for row in try state.versions(of: name) { try remove(row) }
        if !name.isFolder { try removeEntry(name) }
    }
}
