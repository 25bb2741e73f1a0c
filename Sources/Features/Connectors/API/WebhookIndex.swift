import BPMNModel
import ConnectorKit
import Gateway
import HTTPAPI
import Identifiers
import ProcessEngine
import ProcessesFeature
import Synchronization

/// Finds the webhooks of deployed models by their path.
final class WebhookIndex: Sendable {
    /// A webhook in one version of a process.
    struct Endpoint: Sendable {
        let webhook: InboundWebhook
        let processID: String
        let definitionKey: Key
        let refusal: String?
    }

    /// The webhooks of one version that share a path, in the order of its model.
    struct Version: Sendable {
        let endpoints: [Endpoint]
        /// False for a retired process too, whose path is free for another.
        let isLatest: Bool
        /// The messages that it may publish. A newer version decides about those that it has, too.
        var messageNames: Set<String>

        var definitionKey: Key { endpoints[0].definitionKey }
    }

    private struct Index {
        /// The numbers of definitions and of retired ones, and the newest: any deployment or deletion changes one.
        var stamp: [Int64] = []
        var byDefinition: [Key: [Endpoint]] = [:]
        /// The latest versions, then the older ones from the newest on.
        var byContext: [String: [Version]] = [:]
    }

    /// For the latest versions, and again for the older ones.
    private static let definitionLimit = 10_000

    /// By tenant.
    private let indexes = Mutex<[String: Index]>([:])

    /// The latest versions that have this path, followed by the older ones whose running instances may wait for it.
    func versions(_ context: String, tenantID: String, _ call: Call) async throws -> [Version] {
        let all = try await index(of: tenantID, call).byContext[context] ?? []
        var served = all.filter(\.isLatest)
        var taken = Set(served.flatMap(\.messageNames))
        let older = all.filter { !$0.isLatest && !$0.messageNames.isSubset(of: taken) }
        let running = try await Self.running(among: older.map(\.definitionKey), call)
        for var version in older where running.contains(version.definitionKey) {
            version.messageNames.subtract(taken)
            taken.formUnion(version.messageNames)
            if !version.messageNames.isEmpty { served.append(version) }
        }
        return served
    }

    /// Takes one search for each definition that has an instance, however many have none.
    private static func running(among keys: [Key], _ call: Call) async throws -> Set<Key> {
        let view = View.processInstance
        let states: [ViewValue] = [.text("ACTIVE"), .text("SUSPENDED")]
        var (rest, found) = (keys, Set<Key>())
        while !rest.isEmpty {
            let filters: [SearchFilter] = [
                .compare(field: view.position("processDefinitionKey"), .in, values: rest.map { .key($0) }),
                .compare(field: view.position("state"), .in, values: states),
            ]
            let page = try await call.currentPage(SearchRequest(view: view, filter: .all(filters), limit: 1))
            guard let number = page.rows.first?.integer("processDefinitionKey", of: view),
                let place = rest.firstIndex(of: Key(number))
            else { break }
            found.insert(rest.remove(at: place))
        }
        return found
    }

    private func index(of tenantID: String, _ call: Call) async throws -> Index {
        let view = View.processDefinition
        func search(_ filters: [SearchFilter], limit: Int) async throws -> SearchPage {
            let own = [view.equals("tenantId", .text(tenantID)), view.equals("state", .text("ACTIVE"))]
            let newestFirst = SearchSort(field: view.position("processDefinitionKey"), isDescending: true)
            return try await call.currentPage(
                SearchRequest(view: view, filter: .all(own + filters), sort: [newestFirst], limit: limit)
            )
        }
        let all = try await search([], limit: 1)
        guard let newest = all.rows.first?.integer("processDefinitionKey", of: view) else { return Index() }
        let retired = try await Self.retired(in: tenantID, limit: 1, call)
        var index = Index(stamp: [Int64(all.totalItems), Int64(retired.totalItems), newest])
        if let known = indexes.withLock({ $0[tenantID] }), known.stamp == index.stamp, !all.hasMoreTotalItems,
            !retired.hasMoreTotalItems
        {
            return known
        }
        let retiredKeys = Set(
            try await Self.retired(in: tenantID, limit: Self.definitionLimit, call).rows
                .map { Key($0.integer("processDefinitionKey", of: .retiredDefinition) ?? 0) }
        )
        for isNewest in [true, false] {
            let filter = view.equals("isLatestVersion", .integer(isNewest ? 1 : 0))
            for row in try await search([filter], limit: Self.definitionLimit).rows {
                let key = Key(row.integer("processDefinitionKey", of: view) ?? 0)
                let isLatest = isNewest && !retiredKeys.contains(key)
                var found = indexes.withLock { $0[tenantID]?.byDefinition[key] }
                if found == nil {
                    found = try await Self.endpoints(of: row, call)
                    // At once, so that requests which arrive meanwhile share the work.
                    indexes.withLock { $0[tenantID, default: Index()].byDefinition[key] = found }
                }
                index.byDefinition[key] = found
                for (context, endpoints) in Dictionary(grouping: found ?? [], by: \.webhook.context) {
                    let names = endpoints.map(\.webhook).filter { isLatest || !$0.isProcessStart }.map(\.messageName)
                    index.byContext[context, default: []].append(
                        Version(endpoints: endpoints, isLatest: isLatest, messageNames: Set(names.compactMap { $0 }))
                    )
                }
            }
        }
        indexes.withLock { $0[tenantID] = index }
        return index
    }

    /// The newest first.
    private static func retired(in tenantID: String, limit: Int, _ call: Call) async throws -> SearchPage {
        let view = View.retiredDefinition
        let order = SearchSort(field: view.position("processDefinitionKey"), isDescending: true)
        return try await call.currentPage(
            SearchRequest(view: view, filter: view.equals("tenantId", .text(tenantID)), sort: [order], limit: limit)
        )
    }

    private static func endpoints(of row: ViewRow, _ call: Call) async throws -> [Endpoint] {
        guard let deployed = try await DeployedConnectors(row, call) else { return [] }
        return deployed.webhooks.map {
            let refusal = $0.findings.first(where: \.isUnsupported)?.text
            return Endpoint(webhook: $0, processID: deployed.model.id, definitionKey: deployed.key, refusal: refusal)
        }
    }
}

extension Call {
    /// A search that sees everything, including the effect of all requests before this one.
    func currentPage(_ request: SearchRequest) async throws -> SearchPage {
        try await seeingAll.queries { queries, _ in try await queries.search(request, consistency: .linearizable) }
    }
}
