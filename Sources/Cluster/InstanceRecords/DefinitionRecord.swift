public import Basics
public import Records

/// A deployed process definition.
public struct DefinitionRecord: Hashable, Sendable {
    public var key: Key
    public var processID: String
    public var version: Int32
    public var tenantID: String
    public var name: String?
    public var versionTag: String?
    public var deploymentKey: Key
    public var resourceName: String
    /// Hash of the resource; the same bytes under the same name make no new version.
    public var resourceHash: Int64
    /// The key under which the resource's bytes are kept.
    public var resourceKey: Key
    /// Milliseconds since 1970.
    public var deployedAt: GroupTime
    /// When it was deleted. No instance starts from it any more, but its ended instances still refer to it.
    public var deletedAt: GroupTime?
    /// Nil if it uses no forms. That includes models whose linked forms an early release deployed and ignored.
    public var hasStartForm: Bool?
    /// The feature level whose defaults and checks apply to its connectors. Nil if it has none, or is older than 3.
    public var connectorRules: Int32?
    /// Its `Recipient`; nil if that is its id.
    public var inheritedRecipient: String?
    /// Nil without login, and before feature level 5.
    public var deployedBy: String?

    @inlinable public init(
        key: Key = Key(0),
        processID: String = "",
        version: Int32 = 0,
        tenantID: String = "",
        name: String? = nil,
        versionTag: String? = nil,
        deploymentKey: Key = Key(0),
        resourceName: String = "",
        resourceHash: Int64 = 0,
        resourceKey: Key = Key(0),
        deployedAt: GroupTime = 0,
        deletedAt: GroupTime? = nil
    ) {
        self.key = key
        self.processID = processID
        self.version = version
        self.tenantID = tenantID
        self.name = name
        self.versionTag = versionTag
        self.deploymentKey = deploymentKey
        self.resourceName = resourceName
        self.resourceHash = resourceHash
        self.resourceKey = resourceKey
        self.deployedAt = deployedAt
        self.deletedAt = deletedAt
    }
}

extension DefinitionRecord {
    /// The `versionTag` of the private version that a bundle's dry run uses.
    package static let dryRunTag = "dry-run"

    package var isDryRun: Bool { version < 0 && versionTag == Self.dryRunTag }
}

extension DefinitionRecord: Record {
    public static let version = Index(
        "process_definition_version",
        ["processDefinitionId", "tenantId", "version"],
        isUnique: true,
        servesSearches: true
    )
    public static let tag = Index(
        "process_definition_tag",
        ["processDefinitionId", "tenantId", "versionTag", "version"],
        where: .isPresent("versionTag")
    )
    public static let deployment = Index(
        "process_definition_deployment",
        ["processDefinitionId", "tenantId", "deploymentKey", "version"]
    )

    public static let table = Table(
        number: 1,
        name: "process_definition",
        key: ["processDefinitionKey"],
        indexes: [version, tag, deployment]
    )
    public static let blank = DefinitionRecord()
    public var id: Key { key }

    @inlinable public mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processDefinitionKey", &key)
        try visitor.field("processDefinitionId", &processID)
        try visitor.field("version", &version)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("name", &name)
        try visitor.field("versionTag", &versionTag)
        try visitor.field("deploymentKey", &deploymentKey)
        try visitor.field("resourceName", &resourceName)
        try visitor.field("resourceHash", &resourceHash)
        try visitor.field("resourceKey", &resourceKey)
        try visitor.field("deployedAt", &deployedAt)
        try visitor.field("deletedAt", &deletedAt)
        try visitor.field("hasStartForm", &hasStartForm, since: 2)
        try visitor.field("connectorRules", &connectorRules, since: 3)
        try visitor.field("recipient", &inheritedRecipient, since: 5)
        try visitor.field("deployedBy", &deployedBy, since: 5)
    }
}

/// Definitions of processes.
extension View {
    package static let processDefinition = View(
        "processDefinition",
        "process definition",
        of: DefinitionRecord.table,
        [
            ViewField("processDefinitionKey", .key),
            ViewField("processDefinitionId", .string),
            ViewField("name", .string, isNullable: true),
            ViewField("resourceName", .string),
            ViewField("version", .integer),
            ViewField("versionTag", .string, isNullable: true),
            ViewField("tenantId", .string),
            ViewField("hasStartForm", .boolean, from: .computed, in: [.filter, .item]),
            ViewField("isLatestVersion", .boolean, from: .computed, in: .filter),
            ViewField("deploymentKey", .key, in: []),
            ViewField(
                "state",
                .enumeration(["ACTIVE", "DELETED"]),
                from: .computed,
                in: [.filter, .item],
                documented: "ACTIVE DRAINING DELETED"
            ),
            ViewField("connectorRules", .integer, in: [], isAdded: true),
        ],
        isAllInFirstGroup: true
    )
}

extension RecordStore {
    package func definition(_ key: Key) throws -> DefinitionRecord? { try rows(DefinitionRecord.self).get(key) }

    /// The greatest version that there was, deleted or not; 0 before the first.
    package func lastVersion(processID: String, tenantID: String) throws -> Int32 {
        let prefix: [IndexValue] = [.text(processID), .text(tenantID)]
        let last = try rows(DefinitionRecord.self).scan(DefinitionRecord.version, prefix, isReversed: true, limit: 1)
        // A process that was never deployed may have the private versions of dry runs.
        return max(last.first?.version ?? 0, 0)
    }

    package func latestDefinition(processID: String, tenantID: String) throws -> DefinitionRecord? {
        try newest(DefinitionRecord.version, [.text(processID), .text(tenantID)])
    }

    package func definition(processID: String, version: Int32, tenantID: String) throws -> DefinitionRecord? {
        try newest(DefinitionRecord.version, [.text(processID), .text(tenantID), .integer(Int64(version))])
    }

    /// The newest with this tag.
    package func definition(processID: String, versionTag: String, tenantID: String) throws -> DefinitionRecord? {
        try newest(DefinitionRecord.tag, [.text(processID), .text(tenantID), .text(versionTag)])
    }

    package func definition(processID: String, deploymentKey: Key, tenantID: String) throws -> DefinitionRecord? {
        try newest(DefinitionRecord.deployment, [.text(processID), .text(tenantID), .key(deploymentKey)])
    }

    /// The newest that was not deleted.
    private func newest(_ index: Index, _ prefix: [IndexValue]) throws -> DefinitionRecord? {
        try last(index, prefix) { (definition: DefinitionRecord) in definition.deletedAt == nil }
    }

    /// The last row in the order of an index that passes a test. Usually that is the very last one.
    package func last<Row: Record>(
        _ index: Index,
        _ prefix: [IndexValue],
        where isWanted: (Row) -> Bool
    ) throws -> Row? {
        var limit = 1
        while true {
            let page = try rows(Row.self).scan(index, prefix, isReversed: true, limit: limit)
            if let found = page.first(where: isWanted) { return found }
            guard page.count == limit else { return nil }
            limit *= 16
        }
    }
}
