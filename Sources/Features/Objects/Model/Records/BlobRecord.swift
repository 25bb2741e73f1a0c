package import Basics
package import Records
package import StateMachine

/// The chunks of a large object, under the object's key. A chunk that no blob names is garbage
/// (`docs/internals/objects.md`).
package struct BlobRecord: Hashable, Sendable {
    package var key = Key(0)
    /// For how many milliseconds it outlives its object, so that downloads and backups in progress can finish.
    package var grace: Int64 = 0
    /// Nil while its object is there.
    package var expiresAt: GroupTime?
    /// See `ChunkName.joined`.
    package var chunks = ""
    /// Nil if the nodes have the chunks. Otherwise they are in the bucket, under this random name of their upload.
    package var place: String?

    package var addresses: [ChunkAddress] { ChunkName.list(chunks).map { ChunkAddress($0, place: place) } }
    package var localChunks: [ChunkName] { place == nil ? ChunkName.list(chunks) : [] }
    package var bucketChunks: [ChunkAddress] { place == nil ? [] : addresses }
}

extension BlobRecord: Record {
    static let byExpiry = Index("object_blob_expiry", ["expiresAt"], where: .isPresent("expiresAt"))
    static let byPlace = Index("object_blob_place", ["place"], where: .isPresent("place"))
    package static let table = Table(
        number: 172,
        name: "object_blob",
        key: ["objectKey"],
        indexes: [byExpiry, byPlace]
    )
    package static let blank = BlobRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("objectKey", &key)
        try visitor.field("grace", &grace)
        try visitor.field("expiresAt", &expiresAt)
        try visitor.field("chunks", &chunks)
        try visitor.field("place", &place, since: 3)
    }

    /// Reads a row of `View.blob`.
    package init(_ row: ViewRow) {
        if case .integer(let number) = row.values[0] { key = Key(number) }
        if case .integer(let time) = row.values[1] { expiresAt = GroupTime(time) }
        if case .text(let text) = row.values[2] { chunks = text }
        if case .text(let text) = row.values[3] { place = text }
    }
}

/// An upload in progress. Nodes keep its chunks while this row exists, and it can be committed only during that time.
package struct UploadRecord: Hashable, Sendable {
    /// In milliseconds.
    package static let lease: Int64 = 120_000

    package var key = Key(0)
    package var expiresAt: GroupTime = 0
    /// See `BlobRecord.place`.
    package var place: String?
}

extension UploadRecord: Record {
    static let byExpiry = Index("object_upload_expiry", ["expiresAt"])
    package static let table = Table(number: 173, name: "object_upload", key: ["uploadKey"], indexes: [byExpiry])
    package static let blank = UploadRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("uploadKey", &key)
        try visitor.field("expiresAt", &expiresAt)
        try visitor.field("place", &place, since: 3)
    }
}

/// Both are for nodes alone: no route searches them.
extension View {
    package static let blob = View(
        "blob",
        "blob",
        of: BlobRecord.table,
        [
            ViewField("objectKey", .key), ViewField("expiresAt", .date, isNullable: true), ViewField("chunks", .string),
            ViewField("place", .string, isAdded: true),
        ],
        isAllInFirstGroup: true
    )

    package static let upload = View(
        "upload",
        "upload",
        of: UploadRecord.table,
        [ViewField("uploadKey", .key), ViewField("expiresAt", .date), ViewField("place", .string, isAdded: true)],
        isAllInFirstGroup: true
    )
}
