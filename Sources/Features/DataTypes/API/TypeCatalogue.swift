import HTTPAPI
import JSONSchema
import ProcessEngine
import ProcessesFeature

/// The versions of a tenant's types and how they refer to each other, without their content.
struct TypeCatalogue {
    private var versions: [TypeSource] = []
    private var latestByName: [String: TypeSource] = [:]

    init(_ call: Call, tenantID: String) async throws {
        let filter = SearchFilter.all(Call.typeFilters(tenantID: tenantID))
        try await call.seeingAll.forEachRow(of: .resourceVersion, filter, pageSize: 200) { row in
            let resource = DeployedResource(row)
            guard var source = TypeSource(resource) else { return }
            source.content = []
            self.versions.append(source)
            // Rows come in the order of their keys, and so of their versions.
            if !resource.isDeleted { self.latestByName[source.name.name] = source }
        }
    }

    /// By name.
    private var latest: [TypeSource] { self.latestByName.values.sorted { $0.name.name < $1.name.name } }

    /// The other types whose latest version refers to a type, directly or through others.
    func referrers(of name: TypeName) -> [TypeSource] {
        var importers: [Int64: [Int64]] = [:]
        for source in self.versions { for key in source.imports { importers[key, default: []].append(source.key) } }
        var open = self.versions.filter { $0.name.name == name.name }.map(\.key)
        var found: Set<Int64> = []
        while let key = open.popLast() {
            if found.insert(key).inserted { open += importers[key] ?? [] }
        }
        return self.latest.filter { found.contains($0.key) && $0.name.name != name.name }
    }
}
