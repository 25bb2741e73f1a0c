package import Basics
package import Records

/// What the engine reads from deployed files other than process models. All of these need feature level 2.
package enum ResourceKind: String, SpelledWord {
    case decisionRequirements
    case decision
    case form
    /// A form inside a process model.
    case embeddedForm
    case service
}

/// A version of a deployed resource that is not a process: a decision, a form, or a plain file that jobs link to.
/// Versions count for each kind, tenant and id. Its bytes are the `ResourceRecord` with its key, or its parent's.
package struct FileVersionRecord: Hashable, Sendable {
    package var key = Key(0)
    /// The id by which models refer to it.
    package var resourceID = ""
    package var name = ""
    package var version: Int32 = 0
    package var versionTag: String?
    package var tenantID = ""
    package var deploymentKey = Key(0)
    /// The row stays, so that the version number is not given out again.
    package var deletedAt: GroupTime?
    /// Nil for a plain file.
    package var kind: ResourceKind?
    /// Its display name, if the file has one.
    package var title: String?
    /// The resource that this one is a part of. The keys of the parts follow directly on that key.
    package var parentKey: Key?
    /// The keys of the resources that it imports, directly or through others, separated by spaces.
    package var imports: String?
    /// Nil before feature level 5.
    package var deployedAt: GroupTime?
    package var deployedBy: String?

    var importedKeys: [Key] { Self.keys(in: imports ?? "") }

    package static func keys(in imports: String) -> [Key] {
        imports.split(separator: " ").compactMap { Int64($0) }.map { Key($0) }
    }
}

extension FileVersionRecord: Record {
    package static let versions = Index("file_version_versions", ["resourceId", "tenantId", "version"])
    package static let table = Table(number: 67, name: "file_version", key: ["resourceKey"], indexes: [versions])
    package static let blank = FileVersionRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try sharedFields(&visitor)
        try visitor.field("deployedAt", &deployedAt, since: 5)
        try visitor.field("deployedBy", &deployedBy, since: 5)
    }

    /// Those with which the result of a decision begins, so none can be added.
    mutating func sharedFields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("resourceKey", &key)
        try visitor.field("resourceId", &resourceID)
        try visitor.field("resourceName", &name)
        try visitor.field("version", &version)
        try visitor.field("versionTag", &versionTag)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("deploymentKey", &deploymentKey)
        try visitor.field("deletedAt", &deletedAt)
        try visitor.field("kind", &kind, since: 2)
        try visitor.field("title", &title, since: 2)
        try visitor.field("parentKey", &parentKey, since: 2)
        try visitor.field("imports", &imports, since: 2)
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

    /// Needs feature level 5. The date is never null, so in `processDefinition` an older node would refuse every row.
    package static let definitionOrigin = View(
        "definitionOrigin",
        "process definition",
        of: DefinitionRecord.table,
        [
            ViewField("processDefinitionKey", .key),
            ViewField("deployedAt", .date),
            ViewField("deployedBy", .string, isNullable: true),
        ],
        isAllInFirstGroup: true
    )

    /// Resources of all kinds with their bytes, deleted ones included.
    package static let resourceVersion = View(
        "resourceVersion",
        "resource",
        of: FileVersionRecord.table,
        [
            ViewField("resourceKey", .key),
            ViewField("kind", .string, isNullable: true),
            ViewField("resourceId", .string),
            ViewField("resourceName", .string),
            ViewField("version", .integer),
            ViewField("versionTag", .string, isNullable: true),
            ViewField("tenantId", .string),
            ViewField("deploymentKey", .key),
            ViewField("deletedAt", .date, isNullable: true),
            ViewField("imports", .string, isNullable: true),
            ViewField("content", .string, isNullable: true, from: .computed, in: []),
            ViewField("deployedAt", .date, in: [], isAdded: true),
            ViewField("deployedBy", .string, in: [], isAdded: true),
        ],
        isAllInFirstGroup: true
    )
}

extension RecordStore {
    func fileVersion(_ key: Key) throws -> FileVersionRecord? { try rows(FileVersionRecord.self).get(key) }

    /// The newest version of a resource that passes a test, deleted or not.
    func newestFile(
        _ kind: ResourceKind?,
        _ resourceID: String,
        tenantID: String,
        where isWanted: (FileVersionRecord) -> Bool = { _ in true }
    ) throws -> FileVersionRecord? {
        try last(FileVersionRecord.versions, [.text(resourceID), .text(tenantID)]) { (file: FileVersionRecord) in
            file.kind == kind && isWanted(file)
        }
    }

    /// The parts of a resource, such as the decisions of a DMN file, in the order of the file.
    func parts(of key: Key) throws -> [FileVersionRecord] {
        var parts: [FileVersionRecord] = []
        while let next = try rows(FileVersionRecord.self).scan(after: parts.last?.key ?? key, limit: 1).first,
            next.parentKey == key
        {
            parts.append(next)
        }
        return parts
    }
}
