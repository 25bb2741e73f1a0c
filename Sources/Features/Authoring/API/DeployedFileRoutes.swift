import Basics
import Gateway
import HTTPAPI
import ProcessEngine
import ProcessesFeature

/// Deployed forms, decisions and other files, found by the ids that models refer to them by.
enum DeployedFileRoutes {
    private static let kinds = ["form", "decision", "service", "resource", "process"]
    private static let view = View.resourceVersion

    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/forms",
            "List the latest version of each form, or all versions of one",
            needs: .login,
            audit: .resource,
            query: ["formId?": .name, "consistency?": .consistency],
            gives: CountedList<ListedForm>.shape,
            note: "Shows those that the caller may read as resources",
            handler: forms
        ),
        Route(
            .GET,
            "/thalweg/v1/deployed-files",
            "Get the file of a form, decision, service, resource or process, and the files that it imports, in Base64",
            needs: .login,
            audit: .resource,
            query: Shape.inTenant.and([
                "kind": .words(kinds), "id": .name, "version?": .integer(from: 1), "deployedWith?": .key,
                "consistency?": .consistency,
            ]),
            gives: ItemList<ShownDeployedFile>.shape,
            note: "The latest version, or `version`, or the one that the binding `deployment` gives the process "
                + "definition `deployedWith`. Needs permission to read it",
            handler: files
        ).withStrictQuery,
    ]

    /// Of a form in the list: by id and tenant, and then the newest first.
    private struct Place: Hashable, Comparable {
        let name: String
        let version: Int64

        static func < (one: Self, other: Self) -> Bool { (one.name, other.version) < (other.name, one.version) }
    }

    private static var isNotDeleted: SearchFilter {
        .compare(field: view.position("deletedAt"), .exists, values: [.integer(0)])
    }

    @Sendable
    private static func forms(_ call: Call) async throws -> Response {
        var latest: [Place: ListedForm] = [:]
        let wanted = call.queryText("formId").map { [view.equals("resourceId", .text($0))] } ?? []
        // Later versions have higher keys.
        try await call.forEachRow(of: view, .all(wanted + [view.equals("kind", .text("form")), isNotDeleted])) { row in
            let version = row.integer("version", of: view) ?? 0
            let (id, tenantID) = (row.text("resourceId", of: view), row.text("tenantId", of: view))
            latest[Place(name: "\(id) \(tenantID)", version: wanted.isEmpty ? 0 : version)] = ListedForm(
                key: String(row.integer("resourceKey", of: view) ?? 0),
                id: id,
                resourceName: row.text("resourceName", of: view),
                tenantID: tenantID,
                version: version
            )
        }
        return .message(CountedList(latest.sorted { $0.key < $1.key }.map(\.value)))
    }

    @Sendable
    private static func files(_ call: Call) async throws -> Response {
        guard let kind = call.queryText("kind"), kinds.contains(kind), let id = call.queryText("id") else {
            throw Problem.invalid("The query needs an 'id', and a 'kind' of \(kinds.joined(separator: ", "))")
        }
        if kind == "process" { return try await process(id, call) }
        let ofKind: SearchFilter =
            kind == "resource"
            ? .compare(field: view.position("kind"), .exists, values: [.integer(0)]) : view.equals("kind", .text(kind))
        let filters = [view.equals("resourceId", .text(id)), ofKind, isNotDeleted]
        let row = try await newest(of: view, filters, called: "\(kind) \(Problem.quoted(id))", call)
        let found = DeployedResource(row)
        var whole = found
        if found.kind == .decision {
            let row = try await call.existingRow(.decisionDefinition, found.key)
            let parent = row.integer("decisionRequirementsKey", of: .decisionDefinition)
            whole = try await call.seeingAll.resource(Key(parent ?? 0))
        }
        var items = [item(found.key, whole.file, version: found.version, row, of: view)]
        for key in whole.importedKeys {
            let row = try await call.seeingAll.existingRow(view, key)
            let imported = DeployedResource(row)
            items.append(item(key, imported.file, version: imported.version, row, of: view))
        }
        return .message(ItemList(items))
    }

    private static func process(_ id: String, _ call: Call) async throws -> Response {
        let view = View.processDefinition
        let filters = [view.equals("processDefinitionId", .text(id)), view.equals("state", .text("ACTIVE"))]
        let row = try await newest(of: view, filters, called: "process \(Problem.quoted(id))", call)
        let key = Key(row.integer("processDefinitionKey", of: view) ?? 0)
        let model = try await call.seeingAll.queries { try await $0.definitionXML(key, consistency: $1) }
        let file = DeploymentResource(name: row.text("resourceName", of: view), content: model ?? [])
        let origin = try await call.seeingAll.existingRow(.definitionOrigin, key)
        let found = item(key, file, version: row.integer("version", of: view) ?? 0, origin, of: .definitionOrigin)
        return .message(ItemList([found]))
    }

    /// A file that was unchanged in a deployment has kept its earlier version, and that deployment's key.
    private static func newest(of view: View, _ filters: [SearchFilter], called name: String, _ call: Call) async throws
        -> ViewRow
    {
        let tenantID = try call.tenantID(named: call.queryText("tenantId") ?? defaultTenantID)
        var filters = filters + [view.equals("tenantId", .text(tenantID))]
        if let text = call.queryText("deployedWith") {
            let definition = try await call.existingRow(.processDefinition, try Call.key(text, name: "deployedWith"))
            let deployment = definition.values[View.processDefinition.position("deploymentKey")]
            filters.append(.compare(field: view.position("deploymentKey"), .lessOrEqual, values: [deployment]))
        }
        let version = try call.queryNumber("version", in: 1...Int64(Int32.max))
        if let version { filters.append(view.equals("version", .integer(version))) }
        let sort = [SearchSort(field: view.position("version"), isDescending: true)]
        let page = try await call.page(SearchRequest(view: view, filter: .all(filters), sort: sort, limit: 1))
        guard let row = page.rows.first else {
            throw Problem.notFound("No \(name) is deployed" + (version.map { " in version \($0)" } ?? ""))
        }
        return row
    }

    private static func item(_ key: Key, _ file: DeploymentResource, version: Int64, _ origin: ViewRow?, of view: View)
        -> ShownDeployedFile
    {
        let author = origin?.text("deployedBy", of: view) ?? ""
        return ShownDeployedFile(
            key: key,
            resourceName: file.name,
            version: version,
            deployedBy: author.isEmpty ? nil : author,
            deployedAt: origin?.integer("deployedAt", of: view),
            content: Base64.encode(file.content)
        )
    }
}
