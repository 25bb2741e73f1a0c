import Basics
import Bundles
import CommandLineClient
import JSON
import ProcessKit
import Records
import StateMachine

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

    /// Sorted by id. A private version belongs to its instance, and is left out.
    func deployedItems() async throws -> [DeployedItem] {
        func version(_ row: JSONValue, key: String, of whole: ItemID) -> DeployedItem.Version {
            DeployedItem.Version(
                key: row.text(key),
                fileName: row.text("resourceName"),
                number: row.member("version")?.integerValue ?? 0,
                whole: whole,
                imports: row.member("imports")?.stringValue
            )
        }
        var versions: [ItemID: [DeployedItem.Version]] = [:]
        for row in try await search("/process-definitions/search", root: APIRequest.standardRoot)
        where row.text("state") != "DELETED" && row.member("version")?.integerValue ?? 0 > 0 {
            let id = ItemID(ItemID.process, row.text("processDefinitionId"))
            versions[id, default: []].append(version(row, key: "processDefinitionKey", of: id))
        }
        let rows = try await search("/resource-versions/search")
            .filter { $0.member("deletedAt") == nil && $0.text("kind") != "embeddedForm" }
            .sorted { Int64($0.text("resourceKey")) ?? 0 < Int64($1.text("resourceKey")) ?? 0 }
        // The keys of decisions follow that of their file.
        var file: DeployedItem.Version?
        for row in rows {
            let id = ItemID(row.member("kind")?.stringValue ?? ItemID.file, row.text("resourceId"))
            var found = version(row, key: "resourceKey", of: id)
            if id.kind == ItemID.decisionFile { file = found }
            if id.kind == ItemID.decision {
                guard let file, file.fileName == found.fileName else { continue }
                found.key = file.key
                found.whole = file.whole
            }
            versions[id, default: []].append(found)
        }
        return versions.map { DeployedItem(id: $0, versions: $1.sorted { $0.number < $1.number }) }
            .sorted { $0.id < $1.id }
    }

    /// Their keys.
    func retiredDefinitions() async throws -> Set<String> {
        Set(try await search("/retired-definitions/search").map { $0.text("processDefinitionKey") })
    }

    /// A version as it is stored.
    func content(_ key: String, kind: String) async throws -> [UInt8] {
        let request =
            kind == ItemID.process
            ? APIRequest(.get, "process-definitions", key, "xml", about: "process definition \(key)")
            : APIRequest(.get, "resource-versions", key, "content", root: APIRequest.ownRoot, about: "resource \(key)")
        return try await session.connection.response(to: request).body
    }

    /// What somebody wrote: for a bundle its YAML, which does not depend on the release that compiled it.
    static func source(of stored: [UInt8], named name: String) -> [UInt8] {
        name.hasSuffix(".yaml") || name.hasSuffix(".yml") ? CompiledBundle.source(in: stored) ?? stored : stored
    }

    /// It may be gone already, with another decision of its file.
    func delete(_ version: DeployedItem.Version) async throws -> JSONValue {
        let subject = version.whole.description
        let request = APIRequest(.post, "resources", version.key, "deletion", body: JSONFields(), about: subject)
        do {
            return try await session.connection.send(request)
        } catch let failure as ClientFailure where failure.status == 404 {
            return .null
        }
    }

    /// The process definitions that have running instances, private ones included.
    func runningDefinitions() async throws -> [(key: String, process: ItemID)] {
        var found: [String: ItemID] = [:]
        while true {
            let keys = found.keys.sorted()
            var search = SearchRequest(collection: "/process-instances", subject: "the running instances")
            search.filter["tenantId"] = .string(id)
            search.filter["endDate"] = JSONValue(members: ["$exists": .bool(false)])
            let known = JSONValue(members: ["$notIn": .array(keys.map { .string($0) })])
            search.filter["processDefinitionKey"] = keys.isEmpty ? nil : known
            let items = try SearchPage(try await session.connection.send(search.page(limit: 1_000))).items
            guard !items.isEmpty else { return found.sorted { $0.key < $1.key }.map { ($0.key, $0.value) } }
            for item in items {
                found[item.text("processDefinitionKey")] = ItemID(ItemID.process, item.text("processDefinitionId"))
            }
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

    func delete(_ setting: Setting) async throws -> JSONValue { try await send(.delete, setting, nil) }

    /// Has the server check a connection or a subscription, without saving it.
    ///
    /// - Returns: why that was not possible. Whoever may not check it may not save it either.
    func check(_ setting: Setting) async throws -> (reason: String, isForbidden: Bool)? {
        let path = "/\(setting.kind.section)/\(setting.name.percentEncoded)/check"
        do {
            try await session.connection.send(
                session.request(.post, path: path, setting.definition, about: "\(setting.id)")
            )
            return nil
        } catch let failure as ClientFailure where failure.status == 403 {
            return (failure.message, true)
        }
    }

    private func send(_ method: APIRequest.Method, _ setting: Setting, _ body: JSONValue?) async throws -> JSONValue {
        let (name, subject) = ("/" + setting.name.percentEncoded, "\(setting.kind.rawValue) \(setting.name)")
        let collection =
            switch setting.kind {
            case .connectionLimit: "/job-limits/connections"
            case .jobTypeLimit: "/job-limits/job-types"
            default: "/" + setting.kind.section
            }
        // The plan has decided about unread events.
        let query = method == .delete && setting.kind == .subscription ? "?discardUnread=true" : ""
        var request = session.request(method, path: collection + name + query, body, about: subject)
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
