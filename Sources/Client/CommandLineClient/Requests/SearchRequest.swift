import Basics
package import JSON

/// A search on one of the API's collections: filter, order and page.
package struct SearchRequest: Equatable, Sendable {
    /// The API's maximum page size.
    package static let pageLimit = 10_000

    /// The collection's path, such as `/process-instances`.
    package let collection: String
    /// The collection's name in sentences, such as "process instances".
    package let subject: String
    package var filter = JSONFields()
    /// The field to sort by; newest first when descending.
    package var sortField: String? = nil
    package var isDescending = false
    package var root = APIRequest.standardRoot
    /// For searches that take it as a query parameter.
    package var tenantID: String? = nil
    /// Whether `--tenant` adds `tenantId` to the filter.
    package var filtersByTenant = false
    /// The most that a list asks for at once; less where items are large.
    package var itemsAtOnce = SearchRequest.pageLimit

    package init(
        collection: String,
        subject: String,
        sortField: String? = nil,
        isDescending: Bool = false,
        root: String = APIRequest.standardRoot,
        filtersByTenant: Bool = false
    ) {
        self.collection = collection
        self.subject = subject
        self.sortField = sortField
        self.isDescending = isDescending
        self.root = root
        self.filtersByTenant = filtersByTenant
    }

    /// The request for one page of at most `limit` items after `cursor` (nil: the first page).
    package func page(limit: Int, after cursor: String? = nil) -> APIRequest {
        var page = JSONFields()
        page["limit"] = .integer(min(max(limit, 1), Self.pageLimit))
        page["after"] = cursor.map { .string($0) }
        var body = JSONFields()
        if !self.filter.isEmpty { body["filter"] = self.filter.value }
        if let sortField {
            var sort = JSONFields()
            sort["field"] = .string(sortField)
            sort["order"] = .string(self.isDescending ? "DESC" : "ASC")
            body["sort"] = .array([sort.value])
        }
        body["page"] = page.value
        return APIRequest(
            method: .post,
            root: self.root,
            path: "\(self.collection)/search"
                + (self.tenantID.map { "?tenantId=" + $0.percentEncoded } ?? ""),
            body: .json(body.value),
            filtersByTenant: self.filtersByTenant,
            subject: self.subject
        )
    }
}

/// One page of a search's response.
package struct SearchPage: Equatable, Sendable {
    package var items: [JSONValue]
    /// How many items match in all, as far as the server counted.
    package let totalItems: Int
    /// True when the server stopped counting.
    let hasMoreTotalItems: Bool
    /// The cursor after the last item; nil when there is none.
    package let endCursor: String?

    /// Reads a response; throws when it has no list of items.
    package init(_ answer: JSONValue) throws(ClientFailure) {
        guard let items = answer.member("items")?.arrayValue else {
            throw ClientFailure.refused(
                "the response has no list of items; check that --url points to a Thalweg server"
            )
        }
        self.items = items
        let page = answer.member("page")
        self.totalItems = page?.member("totalItems")?.integerValue ?? items.count
        self.hasMoreTotalItems = page?.member("hasMoreTotalItems")?.boolValue ?? false
        self.endCursor = page?.member("endCursor")?.stringValue
    }

    /// The cursor to continue with after this page of at most `limit` items, or nil when it was the last one.
    func cursor(afterPageOf limit: Int) -> String? {
        self.items.count < limit ? nil : self.endCursor
    }
}

extension ServerConnection {
    /// The first items of a search, or all of them if there is no limit.
    package func items(of search: SearchRequest, limit: Int?) async throws -> SearchPage {
        if let limit { return try SearchPage(try await self.send(search.page(limit: limit))) }
        let size = min(search.itemsAtOnce, 1_000)
        var all = try SearchPage(try await self.send(search.page(limit: size)))
        var cursor = all.cursor(afterPageOf: size)
        while let after = cursor {
            let page = try SearchPage(try await self.send(search.page(limit: size, after: after)))
            all.items += page.items
            cursor = page.endCursor == after ? nil : page.cursor(afterPageOf: size)
        }
        return all
    }
}

/// The searches the client offers.
extension SearchRequest {
    package static func processInstances(processID: String?, state: String?, hasIncident: Bool? = nil) -> SearchRequest
    {
        var search = SearchRequest(collection: "/process-instances", subject: "process instances")
        search.filter["processDefinitionId"] = processID.map { .string($0) }
        search.filter["state"] = state.map { .string($0.uppercased()) }
        search.filter["hasIncident"] = hasIncident.map { .bool($0) }
        search.sortField = "startDate"
        search.isDescending = true
        return search
    }

    package static func incidents(processID: String?, processInstanceKey: String? = nil, state: String?)
        -> SearchRequest
    {
        var search = SearchRequest(collection: "/incidents", subject: "incidents")
        search.filter["processDefinitionId"] = processID.map { .string($0) }
        search.filter["processInstanceKey"] = processInstanceKey.map { .string($0) }
        search.filter["state"] = state.map { .string($0.uppercased()) }
        search.sortField = "creationTime"
        search.isDescending = true
        return search
    }

    package static func jobs(type: String?, state: String?, processInstanceKey: String? = nil) -> SearchRequest {
        var search = SearchRequest(collection: "/jobs", subject: "jobs")
        search.filter["type"] = type.map { .string($0) }
        search.filter["state"] = state.map { .string($0.uppercased()) }
        search.filter["processInstanceKey"] = processInstanceKey.map { .string($0) }
        search.sortField = "jobKey"
        search.isDescending = true
        return search
    }

    package static func userTasks(assignee: String?, state: String?, processInstanceKey: String? = nil) -> SearchRequest
    {
        var search = SearchRequest(collection: "/user-tasks", subject: "user tasks")
        search.filter["assignee"] = assignee.map { .string($0) }
        search.filter["state"] = state.map { .string($0.uppercased()) }
        search.filter["processInstanceKey"] = processInstanceKey.map { .string($0) }
        search.sortField = "creationDate"
        search.isDescending = true
        return search
    }

    package static func variables(processInstanceKey: String) -> SearchRequest {
        var search = SearchRequest(collection: "/variables", subject: "variables")
        search.filter["processInstanceKey"] = .string(processInstanceKey)
        search.sortField = "name"
        return search
    }

    /// The element instances of one process instance, or only those directly inside `scopeKey`.
    package static func elementInstances(processInstanceKey: String, scopeKey: String? = nil) -> SearchRequest {
        var search = SearchRequest(collection: "/element-instances", subject: "element instances")
        search.filter["processInstanceKey"] = .string(processInstanceKey)
        search.filter["elementInstanceScopeKey"] = scopeKey.map { .string($0) }
        search.sortField = "elementInstanceKey"
        return search
    }
}
