import Bundles
import CommandLineClient
import Identifiers
import JSON
import ProcessKit
import Records
import StateMachine

/// A process or another resource on the server, with the versions that are not deleted.
struct DeployedItem {
    static let process = "process"

    /// `process`, a `ResourceKind`, or `resource` for a plain file or a data type.
    let kind: String
    let id: String
    /// Oldest first, and never empty.
    let versions: [(key: String, fileName: String)]

    var latest: (key: String, fileName: String) { versions[versions.count - 1] }
}

/// Reads and changes a tenant through the public API.
struct Tenant {
    let session: Session

    var id: String { session.connection.tenant ?? defaultTenantID }

    /// All items of a search.
    func search(_ path: String, root: String = APIRequest.ownRoot, where filter: KeyValuePairs<String, JSONValue> = [:])
        async throws -> [JSONValue]
    {
        var conditions = JSONValue(members: filter).objectValue ?? JSONObject()
        conditions.set("tenantId", .string(id))
        return try await session.all(path, root: root, where: .object(conditions))
    }

    // MARK: Resources

    func deployedItems() async throws -> [DeployedItem] {
        func items(_ rows: [JSONValue], id: String, key: String, kind: (JSONValue) -> String) -> [DeployedItem] {
            Dictionary(grouping: rows) { [kind($0), $0.text(id)] }.map { name, rows in
                let sorted = rows.sorted {
                    $0.member("version")?.integerValue ?? 0 < $1.member("version")?.integerValue ?? 0
                }
                return DeployedItem(
                    kind: name[0],
                    id: name[1],
                    versions: sorted.map { ($0.text(key), $0.text("resourceName")) }
                )
            }
        }
        let processes = try await search("/process-definitions/search", root: APIRequest.standardRoot)
            .filter { $0.text("state") != "DELETED" }
        let files = try await search("/resource-versions/search").filter {
            $0.member("deletedAt") == nil && !["decision", "embeddedForm"].contains($0.text("kind"))
        }
        let all =
            items(processes, id: "processDefinitionId", key: "processDefinitionKey") { _ in DeployedItem.process }
            + items(files, id: "resourceId", key: "resourceKey") { $0.member("kind")?.stringValue ?? "resource" }
        return all.sorted { ($0.kind, $0.id) < ($1.kind, $1.id) }
    }

    /// A version as it is stored.
    func content(_ key: String, kind: String) async throws -> [UInt8] {
        let request =
            kind == DeployedItem.process
            ? APIRequest(.get, "process-definitions", key, "xml", about: "process definition \(key)")
            : APIRequest(.get, "resource-versions", key, "content", root: APIRequest.ownRoot, about: "resource \(key)")
        return try await session.connection.response(to: request).body
    }

    /// What somebody wrote: for a bundle its YAML, which does not depend on the release that compiled it.
    static func source(of stored: [UInt8], named name: String) -> [UInt8] {
        name.hasSuffix(".yaml") || name.hasSuffix(".yml") ? CompiledBundle.source(in: stored) ?? stored : stored
    }

    func source(of version: (key: String, fileName: String), kind: String) async throws -> [UInt8] {
        Self.source(of: try await content(version.key, kind: kind), named: version.fileName)
    }

    /// The keys of the process definitions that have running instances.
    func runningDefinitions() async throws -> [String] {
        var keys: [String] = []
        while true {
            var search = SearchRequest(collection: "/process-instances", subject: "the running instances")
            search.filter["tenantId"] = .string(id)
            search.filter["endDate"] = JSONValue(members: ["$exists": .bool(false)])
            let known = JSONValue(members: ["$notIn": .array(keys.map { .string($0) })])
            search.filter["processDefinitionKey"] = keys.isEmpty ? nil : known
            let items = try SearchPage(try await session.connection.send(search.page(limit: 1_000))).items
            guard !items.isEmpty else { return keys }
            keys += Set(items.map { $0.text("processDefinitionKey") }).sorted()
        }
    }

    // MARK: Settings

    func settings(_ kind: SettingKind) async throws -> [Setting] {
        func listed(_ path: String) async throws -> [JSONValue] {
            let request = session.request(.get, path: path, nil, about: "the list of \(kind.rawValue)s")
            return try SearchPage(try await session.connection.send(request)).items
        }
        let items =
            switch kind {
            case .variable:
                try await search("/cluster-variables/search?truncateValues=false", root: APIRequest.standardRoot)
            case .connectionLimit: try await listed("/job-limits").filter { $0.text("kind") == "CONNECTION" }
            case .jobTypeLimit: try await listed("/job-limits").filter { $0.text("kind") == "JOB_TYPE" }
            case .subscription: try await listed("/subscriptions").filter { $0.text("delivery") != "TRIGGER" }
            case .connection, .collection, .calendar, .schedule: try await search("/\(kind.section)/search")
            }
        return try items.map {
            Setting(kind: kind, name: $0.text("name"), definition: try kind.definition(ofItem: $0), item: $0)
        }
        .sorted { $0.name < $1.name }
    }

    /// - Parameter current: what it replaces.
    func save(_ setting: Setting, replacing current: Setting?) async throws -> JSONValue {
        guard setting.kind == .variable else { return try await send(.put, setting, setting.definition) }
        var body = JSONFields(texts: ["name": current == nil ? setting.name : nil])
        (body["value"], body["metadata"]) = (setting.definition, current?.item.member("metadata"))
        return try await send(current == nil ? .post : .put, setting, body.value)
    }

    func delete(_ setting: Setting) async throws { _ = try await send(.delete, setting, nil) }

    private func send(_ method: APIRequest.Method, _ setting: Setting, _ body: JSONValue?) async throws -> JSONValue {
        let (name, subject) = ("/" + setting.name.percentEncoded, "\(setting.kind.rawValue) \(setting.name)")
        let collection =
            switch setting.kind {
            case .connectionLimit: "/job-limits/connections"
            case .jobTypeLimit: "/job-limits/job-types"
            default: "/" + setting.kind.section
            }
        var request = session.request(method, path: collection + name, body, about: subject)
        if setting.kind == .variable {
            let path = "/cluster-variables/tenants/\(id.percentEncoded)\(method == .post ? "" : name)"
            request = APIRequest(method: method, path: path, body: request.body, subject: subject)
        }
        return try await session.connection.send(request)
    }
}

extension Session {
    /// All pages of a search.
    func all(_ path: String, root: String = APIRequest.standardRoot, where filter: JSONValue) async throws
        -> [JSONValue]
    {
        let pageSize = 500
        var (items, page) = ([JSONValue](), JSONFields())
        page["limit"] = .integer(pageSize)
        while true {
            let body = JSONValue(members: ["filter": filter, "page": page.value])
            let subject = "the search of " + path.dropFirst().prefix { $0 != "/" }
            let request = APIRequest(method: .post, root: root, path: path, body: .json(body), subject: subject)
            let found = try SearchPage(try await connection.send(request))
            items += found.items
            guard found.items.count == pageSize, let cursor = found.endCursor else { return items }
            page["after"] = .string(cursor)
        }
    }
}
