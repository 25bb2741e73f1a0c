import BPMNModel
import Gateway
import HTTPAPI
import ProcessEngine
import ProcessesFeature

/// A version of a process or of another resource.
struct DeployedVersion {
    enum Kind: Equatable {
        case process
        case file(ResourceKind?)
    }

    let kind: Kind
    let key: Key
    let id: String
    let number: Int64
    let tag: String
    let fileName: String
    let deploymentKey: Key
    let isDeleted: Bool

    init(definition row: ViewRow) {
        let view = View.processDefinition
        let isDeleted = row.text("state", of: view) == "DELETED"
        self.init(.process, row, of: view, id: row.text("processDefinitionId", of: view), isDeleted: isDeleted)
    }

    init(file row: ViewRow) {
        let view = View.resourceVersion
        let kind = Kind.file(ResourceKind(rawValue: row.text("kind", of: view)))
        self.init(
            kind,
            row,
            of: view,
            id: row.text("resourceId", of: view),
            isDeleted: row.integer("deletedAt", of: view) != nil
        )
    }

    private init(_ kind: Kind, _ row: ViewRow, of view: View, id: String, isDeleted: Bool) {
        (self.kind, self.id, self.isDeleted) = (kind, id, isDeleted)
        key = Key(row.integer(view.fields[0].name, of: view) ?? 0)
        number = row.integer("version", of: view) ?? 0
        tag = row.text("versionTag", of: view)
        fileName = row.text("resourceName", of: view)
        deploymentKey = Key(row.integer("deploymentKey", of: view) ?? 0)
    }
}

/// The processes of a tenant, whatever the caller may read.
struct DeployedProcesses {
    let call: Call
    let tenantID: String
    /// By id, oldest first, without deleted and private ones.
    let versions: [String: [DeployedVersion]]
    let retired: Set<Key>

    init(_ call: Call, tenantID: String) async throws {
        var (found, retired) = ([DeployedVersion](), Set<Key>())
        let view = View.processDefinition
        let filter = SearchFilter.all([view.equals("tenantId", .text(tenantID)), view.equals("state", .text("ACTIVE"))])
        try await call.seeingAll.forEachRow(of: view, filter) { found.append(DeployedVersion(definition: $0)) }
        try await call.seeingAll.forEachRow(
            of: .retiredDefinition,
            View.retiredDefinition.equals("tenantId", .text(tenantID))
        ) {
            retired.insert(Key($0.integer("processDefinitionKey", of: .retiredDefinition) ?? 0))
        }
        (self.call, self.tenantID, self.retired) = (call, tenantID, retired)
        versions = Dictionary(grouping: found.filter { $0.number > 0 }.sorted { $0.number < $1.number }, by: \.id)
    }

    /// The latest version of a process, unless it is retired.
    func open(_ id: String) -> DeployedVersion? { versions[id]?.last.flatMap { retired.contains($0.key) ? nil : $0 } }

    func model(of version: DeployedVersion) async throws -> ProcessModel? {
        try await call.model(ofDefinition: version.key, id: version.id)
    }

    /// Oldest first, deleted ones included.
    func files(_ kind: ResourceKind?, where filters: [SearchFilter]) async throws -> [DeployedVersion] {
        var found: [DeployedVersion] = []
        let filter = SearchFilter.all(filters + [View.resourceVersion.equals("tenantId", .text(tenantID))])
        try await call.seeingAll.forEachRow(of: .resourceVersion, filter) { found.append(DeployedVersion(file: $0)) }
        return found.filter { $0.kind == .file(kind) }.sorted { $0.key < $1.key }
    }

    /// All versions of what this is a version of, oldest first. Those of a file include the deleted ones.
    func history(of version: DeployedVersion) async throws -> [DeployedVersion] {
        guard case .file(let kind) = version.kind else { return versions[version.id] ?? [] }
        return try await files(kind, where: [View.resourceVersion.equals("resourceId", .text(version.id))])
    }
}
