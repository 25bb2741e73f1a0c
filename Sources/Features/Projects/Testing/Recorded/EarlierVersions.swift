import CommandLineClient
import JSON
import ProcessEngine
import Records

/// The deployed versions that files name by a number or a tag. A sandbox gets them before its deployment.
package struct EarlierVersions {
    /// Data types, with the keys and numbers that they have on the server.
    private(set) var types: [(version: FileVersionRecord, content: ResourceRecord)] = []
    /// The oldest first, each for a deployment of its own.
    private(set) var tagged: [DeploymentResource] = []

    package init() {}

    init(for files: [DeploymentResource], words: Words, among deployed: DeployedFiles) async throws {
        func occurs(_ text: String) -> Bool { files.contains { $0.content.firstRange(of: text.utf8) != nil } }
        let rows = (deployed.processes + deployed.resources).reversed().filter {
            $0.member("deletedAt") == nil && $0.text("state") != "DELETED"
        }
        let schemas = rows.filter { $0.text("resourceId").hasSuffix(DeployedID.typeSuffix) }
        // A type's references name versions of other types.
        let names = Set(schemas.map { $0.text("resourceId").dropLast(DeployedID.typeSuffix.count) })
        for row in names.contains(where: { occurs($0 + "@") }) ? schemas : [] {
            var (version, content) = (FileVersionRecord.blank, ResourceRecord.blank)
            version.key = Key(Int64(row.versionKey) ?? 0)
            (version.resourceID, version.name) = (row.text("resourceId"), row.text("resourceName"))
            version.version = Int32(clamping: row.member("version")?.integerValue ?? 0)
            (version.tenantID, version.imports) = (defaultTenantID, row.member("imports")?.stringValue)
            (content.key, content.content) = (version.key, try await deployed.content(of: row))
            types.append((version, content))
        }
        for row in rows where words.mayUse(DeployedID(row)) && row.member("version")?.integerValue ?? 0 > 0 {
            guard let tag = row.member("versionTag")?.stringValue, !row.text("kind").isEmpty || row.isProcess,
                occurs("versionTag=\"\(tag)\"")
            else { continue }
            let name = "earlier-\(row.versionKey)-\(row.text("resourceName"))"
            tagged.append(DeploymentResource(name: name, content: try await deployed.content(of: row)))
        }
    }
}
