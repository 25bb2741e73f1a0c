package import Identifiers
package import Records

/// A version of a deployed file that is not a model: a script, a template or anything else that jobs link to. Its
/// bytes are the `ResourceRecord` with the same key.
package struct FileVersionRecord: Hashable, Sendable {
    package var key = Key(0)
    /// What models call it.
    package var resourceID = ""
    package var name = ""
    package var version: Int32 = 0
    package var versionTag: String?
    package var tenantID = ""
    package var deploymentKey = Key(0)
    /// The row outlives the bytes, so that the version number is not given out again.
    package var deletedAt: GroupTime?
}

extension FileVersionRecord: Record {
    package static let versions = Index("file_version_versions", ["resourceId", "tenantId", "version"])
    package static let table = Table(number: 67, name: "file_version", key: ["resourceKey"], indexes: [versions])
    package static let blank = FileVersionRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("resourceKey", &key)
        try visitor.field("resourceId", &resourceID)
        try visitor.field("resourceName", &name)
        try visitor.field("version", &version)
        try visitor.field("versionTag", &versionTag)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("deploymentKey", &deploymentKey)
        try visitor.field("deletedAt", &deletedAt)
    }
}

extension View {
    package static let file = View(
        "file",
        "resource",
        of: FileVersionRecord.table,
        [
            ViewField("resourceKey", .key),
            ViewField("resourceId", .string),
            ViewField("resourceName", .string),
            ViewField("version", .integer),
            ViewField("versionTag", .string, isNullable: true),
            ViewField("tenantId", .string),
            ViewField("deploymentKey", .key, in: [.filter, .sort]),
        ],
        isAllInFirstGroup: true
    )

    /// The bytes of a file, in hexadecimal: views have no binary fields.
    package static let fileContent = View(
        "fileContent",
        "resource",
        of: FileVersionRecord.table,
        [
            ViewField("resourceKey", .key),
            ViewField("resourceName", .string, in: []),
            ViewField("content", .string, from: .computed, in: []),
        ],
        isAllInFirstGroup: true
    )
}

extension RecordStore {
    func fileVersion(_ key: Key) throws -> FileVersionRecord? { try rows(FileVersionRecord.self).get(key) }

    /// The newest version of a file that passes a test, deleted or not.
    func newestFile(
        _ resourceID: String,
        tenantID: String,
        where isWanted: (FileVersionRecord) -> Bool
    ) throws -> FileVersionRecord? {
        try last(FileVersionRecord.versions, [.text(resourceID), .text(tenantID)], where: isWanted)
    }
}
