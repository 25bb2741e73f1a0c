import HTTPAPI
import JSONSchema
import ProcessEngine
import ProcessesFeature

/// The latest versions of some of a tenant's types, without their content.
struct TypePage {
    /// Each row brings its content.
    private static let rowsAtOnce = 64

    /// By name.
    let types: [TypeSource]
    /// The name after which the next page starts.
    let next: String?

    init(_ call: Call, tenantID: String, prefix: String, after: String?, limit: Int) async throws {
        let view = View.resourceVersion
        let id = view.position("resourceId")
        var filters = Call.typeFilters(tenantID: tenantID)
        filters.append(.compare(field: view.position("deletedAt"), .exists, values: [.integer(0)]))
        filters.append(.compare(field: id, .greaterOrEqual, values: [.text(prefix)]))
        // Names are ASCII letters, digits and punctuation, all below the tilde.
        filters.append(.compare(field: id, .less, values: [.text(prefix + "~")]))
        let sort = [
            SearchSort(field: id, isDescending: false), SearchSort(field: view.position("version"), isDescending: true),
        ]
        var last = after.map { $0 + TypeName.fileSuffix } ?? ""
        var found: [TypeSource] = []
        while found.count <= limit {
            let behind = SearchFilter.compare(field: id, .greater, values: [.text(last)])
            let request = SearchRequest(
                view: view,
                filter: .all(filters + [behind]),
                sort: sort,
                limit: Self.rowsAtOnce
            )
            let rows = try await call.seeingAll.page(request).rows
            for row in rows where row.text("resourceId", of: view) != last {
                last = row.text("resourceId", of: view)
                guard var source = TypeSource(DeployedResource(row)), source.name.name.hasPrefix(prefix) else {
                    continue
                }
                source.content = []
                found.append(source)
            }
            if rows.count < Self.rowsAtOnce { break }
        }
        self.next = found.count > limit ? found[limit - 1].name.name : nil
        self.types = found.prefix(limit).sorted { $0.name.name < $1.name.name }
    }
}
