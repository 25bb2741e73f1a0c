package import Basics
package import Records
package import StateMachine

/// What names an object in all its versions.
package struct ObjectName: Hashable, Sendable {
    package var tenantID = ""
    package var collection = ""
    package var name = ""

    package init(_ name: String = "", in collection: String = "", tenantID: String = "") {
        (self.tenantID, self.collection, self.name) = (tenantID, collection, name)
    }

    /// - Throws: a rejection for an invalid object name.
    package func check() throws(Rejection) {
        try CollectionRecord.check(name: collection)
        try checkWithinCollection()
    }

    package func checkWithinCollection() throws(Rejection) {
        // Clients and proxies take dots out of a path.
        guard (1...ObjectLimits.nameBytes).contains(name.utf8.count), name != ".", name != "..",
            name.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F })
        else {
            throw Rejection(
                .invalidArgument,
                "An object's name must have 1 to \(ObjectLimits.nameBytes) bytes without control characters, and must "
                    + "not be '.' or '..'"
            )
        }
    }

    /// For messages.
    package var quoted: String { "'\(collection)/\(name.prefix(100))'" }

    var values: [IndexValue] { [.text(tenantID), .text(collection), .text(name)] }

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("tenantId", &tenantID)
        try visitor.field("collection", &collection)
        try visitor.field("name", &name)
    }
}

/// One version of an object. Its content is in `value`, in `encoded`, or else in the blob with the same key.
package struct ObjectRecord: Hashable, Sendable {
    /// Also its entity tag: no other version of anything ever has it.
    package var key = Key(0)
    package var name = ObjectName()
    package var version: Int64 = 0
    package var isLatest = true
    var collectionKey = Key(0)
    package var size: Int64 = 0
    package var contentType = ""
    package var contentHash = ""
    package var createdAt: GroupTime = 0
    package var expiresAt: GroupTime?
    package var fileName: String?
    package var processID: String?
    package var processInstanceKey: Key?
    /// The writer's own id for this write.
    package var writeID: String?
    /// Signs links to it.
    package var secret = ""
    /// One for each index of the collection; only the latest version has any.
    var terms = IndexTerm.none
    /// A JSON object.
    package var metadata = Array("{}".utf8)
    /// JSON, as it was sent.
    package var value: String?
    /// Other content, in Base64: searches carry only text.
    package var encoded: String?

    package var isBlob: Bool { value == nil && encoded == nil }

    /// What counts against a quota. An empty object takes space, too.
    package var storedBytes: Int64 { size + Int64(name.name.utf8.count + metadata.count) }
}

extension ObjectRecord: Record {
    package static let byName = Index("object_name", ["tenantId", "collection", "name", "version"], isUnique: true)
    static let byWrite = Index(
        "object_write",
        ["collectionKey", "name", "writeId"],
        where: .isPresent("writeId")
    )
    static let latest = Index("object_latest", ["collectionKey"], where: .equals("isLatest", 1))
    static let byExpiry = Index("object_expiry", ["expiresAt"], where: .isPresent("expiresAt"))
    private static let byTerms = IndexTerm.columns.map {
        Index("object_\($0)", ["tenantId", "collection", Index.Part(stringLiteral: $0)], where: .isPresent($0))
    }
    package static let table = Table(
        number: 171,
        name: "object",
        key: ["objectKey"],
        indexes: [byName, byWrite, latest, byExpiry] + byTerms
    )
    package static let blank = ObjectRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("objectKey", &key)
        try name.fields(&visitor)
        try visitor.field("version", &version)
        try visitor.field("isLatest", &isLatest)
        try visitor.field("collectionKey", &collectionKey)
        try visitor.field("size", &size)
        try visitor.field("contentType", &contentType)
        try visitor.field("contentHash", &contentHash)
        try visitor.field("createdAt", &createdAt)
        try visitor.field("expiresAt", &expiresAt)
        try visitor.field("fileName", &fileName)
        try visitor.field("processDefinitionId", &processID)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("writeId", &writeID)
        try visitor.field("secret", &secret)
        for place in terms.indices { try visitor.field(IndexTerm.columns[place], &terms[place]) }
        // What is large comes last, so that lists need not read it.
        try visitor.text("metadata", &metadata)
        try visitor.field("value", &value)
        try visitor.field("encoded", &encoded)
    }
}

extension View {
    private static let objectFields = [
        ViewField("objectKey", .key),
        ViewField("tenantId", .string),
        ViewField("collection", .string),
        ViewField("name", .string),
        ViewField("version", .integer),
        ViewField("isLatest", .boolean),
        ViewField("size", .integer),
        ViewField("contentType", .string),
        ViewField("contentHash", .string),
        ViewField("createdAt", .date),
        ViewField("expiresAt", .date, isNullable: true),
        ViewField("fileName", .string, isNullable: true),
        ViewField("processDefinitionId", .string, isNullable: true),
        ViewField("processInstanceKey", .key, isNullable: true),
        ViewField("metadata", .json, in: .item),
    ]

    /// All versions, without their content.
    package static let object = View("object", "object", of: ObjectRecord.table, objectFields, isAllInFirstGroup: true)

    /// The same fields first, then the content and the terms.
    package static let objectContent = View(
        "objectContent",
        "object with its value",
        of: ObjectRecord.table,
        objectFields + [
            ViewField("value", .json, isNullable: true, in: .item),
            ViewField("encoded", .string, isNullable: true, in: []),
            ViewField("secret", .string, in: []),
        ] + IndexTerm.columns.map { ViewField($0, .string, isNullable: true, in: .sort) },
        isAllInFirstGroup: true
    )
}

extension GroupState {
    /// The oldest first, unless it `isReversed`.
    func versions(of name: ObjectName, isReversed: Bool = false, limit: Int = .max) throws -> [ObjectRecord] {
        try rows(ObjectRecord.self).scan(ObjectRecord.byName, name.values, isReversed: isReversed, limit: limit)
    }

    func latest(_ name: ObjectName) throws -> ObjectRecord? { try versions(of: name, isReversed: true, limit: 1).first }
}

extension Transaction {
    /// Removes one version. Its chunks stay a little longer.
    func remove(_ row: ObjectRecord) throws {
        try emit(ObjectRemoved(row.key))
        if try state.arrival(of: row) != nil { try emit(ArrivalEnded(row.key)) }
        guard row.isBlob, let blob = try state.rows(BlobRecord.self).get(row.key) else { return }
        try emit(BlobDiscarded(key: row.key, until: now + blob.grace))
    }

    /// Makes way for the next version of an object.
    ///
    /// - Returns: its number.
    func supersede(_ latest: ObjectRecord?, in collection: CollectionRecord) throws -> Int64 {
        guard let latest else { return 1 }
        try emit(ObjectSuperseded(key: latest.key))
        // From both ends, so that a long backlog of held versions is not read each time.
        for isReversed in [false, true] {
            let surplus = Scan<ObjectRecord>(
                index: ObjectRecord.byName,
                prefix: latest.name.values,
                through: latest.version + 1 - collection.keepVersions,
                isReversed: isReversed,
                limit: 1
            )
            while let old = try state.scan(surplus).first, try !isHeld(old) { try remove(old) }
        }
        return latest.version + 1
    }
}
