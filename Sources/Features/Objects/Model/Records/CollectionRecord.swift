import Basics
import ProcessEngine
package import Records
package import StateMachine

/// Objects of one tenant that share their permissions, their indexes and how long they are kept.
package struct CollectionRecord: Hashable, Sendable {
    package var key = Key(0)
    package var tenantID = ""
    package var name = ""
    /// Paths into JSON values, like `customer.id`. The index of a path is that of its term in an object's row.
    package var indexes: [String] = []
    /// The latest one included.
    package var keepVersions: Int64 = 10
    /// In milliseconds, for objects that do not say it themselves; nil for ever.
    package var timeToLive: Int64?
    package var objectCount: Int64 = 0
    /// Of all versions, with their names and metadata.
    package var byteCount: Int64 = 0
    /// Objects with greater keys may still have the terms of other indexes; nil if none has.
    var indexedThrough: Key?
    /// The data type that new versions must fit: `customer` for its latest version, or `customer@3`.
    package var type: String?

    /// - Throws: a rejection for an invalid collection name.
    package static func check(name: String) throws(Rejection) {
        let isPlain = name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
        // The routes for searches have that word in the place of a name.
        guard isPlain, (1...64).contains(name.utf8.count), name.first != ".", name != "search" else {
            throw Rejection(
                .invalidArgument,
                "'\(name.prefix(64))' is not a collection's name. Use 1 to 64 letters, digits, '.', '-' and '_', other "
                    + "than 'search' and with no dot first"
            )
        }
    }

    /// - Throws: a rejection for content that queries would silently omit, or that does not fit the type.
    func checkAccepts(_ object: ObjectRecord, in transaction: Transaction) throws {
        if let type, let value = object.value {
            try transaction.requireFit(Array(value.utf8), type: type, tenantID: tenantID, subject: object.name.quoted)
        }
        guard object.value == nil, !indexes.isEmpty || type != nil else { return }
        throw Rejection(
            .invalidArgument,
            "The object must be JSON of at most \(ObjectLimits.valueBytes >> 10) KiB, because '\(name)' has "
                + "\(type == nil ? "indexes" : "a type"). Send it as application/json, or use another collection"
        )
    }
}

extension CollectionRecord: Record {
    package static let byName = Index("object_collection_name", ["tenantId", "name"], isUnique: true)
    static let indexing = Index("object_collection_indexing", ["indexedThrough"], where: .isPresent("indexedThrough"))
    package static let table = Table(
        number: 170,
        name: "object_collection",
        key: ["collectionKey"],
        indexes: [byName, indexing]
    )
    package static let blank = CollectionRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("collectionKey", &key)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("name", &name)
        try visitor.list("indexes", &indexes)
        try visitor.field("keepVersions", &keepVersions)
        try visitor.field("timeToLive", &timeToLive)
        try visitor.field("objectCount", &objectCount)
        try visitor.field("byteCount", &byteCount)
        try visitor.field("indexedThrough", &indexedThrough)
        try visitor.field("type", &type, since: 2)
    }
}

extension View {
    package static let collection = View(
        "collection",
        "collection",
        of: CollectionRecord.table,
        [
            ViewField("collectionKey", .key),
            ViewField("tenantId", .string),
            ViewField("name", .string),
            ViewField("indexes", .json, in: .item),
            ViewField("keepVersions", .integer),
            ViewField("timeToLive", .integer, isNullable: true),
            ViewField("objectCount", .integer),
            ViewField("byteCount", .integer),
            ViewField("indexedThrough", .key, isNullable: true, in: .item),
            ViewField("type", .string, isAdded: true),
        ],
        isAllInFirstGroup: true
    )
}

extension GroupState {
    func collection(_ name: String, tenantID: String) throws -> CollectionRecord? {
        try rows(CollectionRecord.self).scan(CollectionRecord.byName, [.text(tenantID), .text(name)], limit: 1).first
    }
}

extension Transaction {
    /// The row of a collection that is there, or one that is still to be saved.
    func collectionOrNew(_ name: String, tenantID: String) throws -> (row: CollectionRecord, isNew: Bool) {
        if let row = try state.collection(name, tenantID: tenantID) { return (row, false) }
        if name == WorkFiles.collection { try require(5) } else { try CollectionRecord.check(name: name) }
        let limit = ObjectLimits.collections
        guard
            try state.rows(CollectionRecord.self).scan(CollectionRecord.byName, [.text(tenantID)], limit: limit).count
                < limit
        else { throw Rejection(.invalidState, "A tenant can have at most \(limit) collections. Delete one first") }
        return (CollectionRecord(key: newKey(), tenantID: tenantID, name: name), true)
    }
}
