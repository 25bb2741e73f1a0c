import BPMNModel
import Basics
import ConnectorKit
import Gateway
import HTTPAPI
import ProcessEngine
import ProcessesFeature
import Synchronization

/// Finds the webhooks of deployed models and private versions by their path.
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
        /// Whether its start events are open: it is the latest version of the process that owns the path.
        let isLatest: Bool
        /// The messages that it may publish. A newer version decides about those that it has, too.
        var messageNames: Set<String>
        /// All messages of its model.
        let modelNames: Set<String>

        var definitionKey: Key { endpoints[0].definitionKey }
    }

    /// What is behind one path.
    struct Path: Sendable {
        /// The latest version, followed by the others whose running instances may wait for it.
        var served: [Version] = []
        /// Also those that a newer version stands in for.
        var endpoints: [Endpoint] = []
        /// The messages of all versions that its processes have had. A migration by a map keeps a subscription's name.
        var knownNames: Set<String> = []
    }

    private struct Model {
        var processID = ""
        var endpoints: [Endpoint] = []
        var names: Set<String> = []

        func version(_ context: String, isLatest: Bool) -> Version? {
            let own = endpoints.filter { $0.webhook.context == context }
            let published = own.map(\.webhook).filter { isLatest || !$0.isProcessStart }.compactMap(\.messageName)
            return own.isEmpty
                ? nil : Version(endpoints: own, isLatest: isLatest, messageNames: Set(published), modelNames: names)
        }

        var contexts: Set<String> { Set(endpoints.map(\.webhook.context)) }
    }

    private struct Index {
        /// The numbers of definitions and of retired ones, and the newest: any deployment or deletion changes one.
        var stamp: [Int64] = []
        var byDefinition: [Key: Model] = [:]
        /// The latest version, then the others from the newest on.
        var byContext: [String: [Version]] = [:]
        var knownNames: [String: Set<String>] = [:]
        /// The processes whose latest versions have a path, first the one that has had it for longest.
        var claimants: [String: [String]] = [:]
        /// Also those that are deleted, or have no connector: a private version may have one.
        var processIDs: Set<String> = []
    }

    /// For the latest versions, and again for the older ones.
    private static let definitionLimit = 10_000

    /// Both by tenant.
    private let indexes = Mutex<[String: Index]>([:])
    private let privateModels = Mutex<[String: [Key: Model]]>([:])

    func path(_ context: String, tenantID: String, _ call: Call) async throws -> Path {
        let index = try await index(of: tenantID, call)
        var all = index.byContext[context] ?? []
        var path = Path(served: all.filter(\.isLatest), knownNames: index.knownNames[context] ?? [])
        var taken = Set(path.served.flatMap(\.messageNames))
        let older = all.filter { !$0.isLatest && !$0.messageNames.isSubset(of: taken) }.map(\.definitionKey)
        var running = try await Self.running(among: older, call)
        // A path that has only ever started instances is spared the search.
        if all.isEmpty || all.contains(where: { !$0.endpoints.allSatisfy(\.webhook.isProcessStart) }) {
            var models = privateModels.withLock { $0[tenantID] ?? [:] }
            do {
                models = try await privateVersions(of: index.processIDs, in: tenantID, known: models, call)
            } catch {
                // A group that is down must not stop the messages for all others.
                if all.isEmpty { throw error }
            }
            for (key, model) in models.sorted(by: { $0.key > $1.key }) {
                guard let version = model.version(context, isLatest: false) else { continue }
                all.append(version)
                running.insert(key)
            }
        }
        for var version in all where running.contains(version.definitionKey) {
            version.messageNames.subtract(taken)
            taken.formUnion(version.messageNames)
            if !version.messageNames.isEmpty { path.served.append(version) }
        }
        path.endpoints = all.flatMap(\.endpoints)
        return path
    }

    /// By path, the processes whose latest versions have it. The first one owns it.
    func claimants(in tenantID: String, _ call: Call) async throws -> [String: [String]] {
        try await index(of: tenantID, call).claimants
    }

    /// Takes one search for each definition that has an instance, however many have none.
    private static func running(among keys: [Key], _ call: Call) async throws -> Set<Key> {
        let view = View.processInstance
        var (rest, found) = (keys, Set<Key>())
        while !rest.isEmpty {
            let filters: [SearchFilter] = [
                .compare(field: view.position("processDefinitionKey"), .in, values: rest.map { .key($0) }),
                Call.isRunningInstance,
            ]
            let page = try await call.currentPage(SearchRequest(view: view, filter: .all(filters), limit: 1))
            guard let number = page.rows.first?.integer("processDefinitionKey", of: view),
                let place = rest.firstIndex(of: Key(number))
            else { break }
            found.insert(rest.remove(at: place))
        }
        return found
    }

    /// Those with running instances. Only the group of its instance has one, so they are found by their instances.
    private func privateVersions(of processIDs: Set<String>, in tenantID: String, known: [Key: Model], _ call: Call)
        async throws -> [Key: Model]
    {
        guard !processIDs.isEmpty else { return [:] }
        let view = View.processInstance
        // With the ids the search begins at the definitions. Otherwise it would read every running instance.
        let filters: [SearchFilter] = [
            .compare(field: view.position("processDefinitionId"), .in, values: processIDs.map { .text($0) }),
            .compare(field: view.position("processDefinitionVersion"), .less, values: [.integer(0)]),
        ]
        var models: [Key: Model] = [:]
        for running in try await call.runningVersions(tenantID: tenantID, where: filters) {
            models[running.key] = known[running.key]
            guard models[running.key] == nil else { continue }
            let row = try await call.seeingAll.queries { queries, _ in
                try await queries.row(.processDefinition, key: running.key, consistency: .linearizable)
            }
            if let row { models[running.key] = try await Self.model(of: row, call) }
        }
        privateModels.withLock { $0[tenantID] = models.isEmpty ? nil : models }
        return models
    }

    private func index(of tenantID: String, _ call: Call) async throws -> Index {
        let view = View.processDefinition
        func search(_ filters: [SearchFilter], limit: Int) async throws -> SearchPage {
            let own: [SearchFilter] = [
                view.equals("tenantId", .text(tenantID)),
                .compare(field: view.position("version"), .greater, values: [.integer(0)]),
            ]
            let newestFirst = SearchSort(field: view.position("processDefinitionKey"), isDescending: true)
            return try await call.currentPage(
                SearchRequest(view: view, filter: .all(own + filters), sort: [newestFirst], limit: limit)
            )
        }
        let all = try await search([view.equals("state", .text("ACTIVE"))], limit: 1)
        // A private version may outlast all deployed ones.
        let some = all.rows.isEmpty ? try await search([], limit: 1) : all
        guard let newest = some.rows.first?.integer("processDefinitionKey", of: view) else { return Index() }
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
        var (kept, open) = ([Key](), Set<Key>())
        for isNewest in [true, false] {
            let filter = view.equals("isLatestVersion", .integer(isNewest ? 1 : 0))
            for row in try await search([filter], limit: Self.definitionLimit).rows {
                let key = Key(row.integer("processDefinitionKey", of: view) ?? 0)
                var found = indexes.withLock { $0[tenantID]?.byDefinition[key] }
                if found == nil {
                    found = try await Self.model(of: row, call)
                    // At once, so that requests which arrive meanwhile share the work.
                    indexes.withLock { $0[tenantID, default: Index()].byDefinition[key] = found }
                }
                index.byDefinition[key] = found
                index.processIDs.insert(row.text("processDefinitionId", of: view))
                if row.text("state", of: view) == "ACTIVE" { kept.append(key) }
                if isNewest, !retiredKeys.contains(key) { open.insert(key) }
            }
        }
        Self.arrange(&index, kept: kept, open: open)
        indexes.withLock { $0[tenantID] = index }
        return index
    }

    /// - Parameters:
    ///   - kept: the versions that are not deleted, the latest ones first, and then from the newest on.
    ///   - open: the latest versions that are not retired.
    private static func arrange(_ index: inout Index, kept: [Key], open: Set<Key>) {
        let models = index.byDefinition
        let histories = Dictionary(grouping: kept) { models[$0]?.processID ?? "" }
        var claims: [String: [(since: Key, processID: String)]] = [:]
        for key in open {
            guard let model = models[key] else { continue }
            for context in model.contexts {
                let run = histories[model.processID]?.prefix { models[$0]?.contexts.contains(context) == true }
                claims[context, default: []].append((run?.last ?? key, model.processID))
            }
        }
        index.claimants = claims.mapValues { $0.sorted { $0.since < $1.since }.map(\.processID) }
        for key in kept {
            guard let model = models[key] else { continue }
            for context in model.contexts {
                let isLatest = open.contains(key) && index.claimants[context]?.first == model.processID
                if let version = model.version(context, isLatest: isLatest) {
                    index.byContext[context, default: []].append(version)
                }
            }
        }
        for versions in Dictionary(grouping: models.values, by: \.processID).values {
            let names = Set(versions.flatMap(\.names))
            for context in Set(versions.flatMap(\.contexts)) { index.knownNames[context, default: []].formUnion(names) }
        }
    }

    /// The newest first.
    private static func retired(in tenantID: String, limit: Int, _ call: Call) async throws -> SearchPage {
        let view = View.retiredDefinition
        let order = SearchSort(field: view.position("processDefinitionKey"), isDescending: true)
        return try await call.currentPage(
            SearchRequest(view: view, filter: view.equals("tenantId", .text(tenantID)), sort: [order], limit: limit)
        )
    }

    private static func model(of row: ViewRow, _ call: Call) async throws -> Model {
        guard let deployed = try await DeployedConnectors(row, call) else { return Model() }
        let endpoints = deployed.webhooks.map {
            let refusal = $0.findings.first(where: \.isUnsupported)?.text
            return Endpoint(webhook: $0, processID: deployed.model.id, definitionKey: deployed.key, refusal: refusal)
        }
        let names = deployed.model.elements.flatMap(InboundWebhook.messageNames)
        return Model(processID: deployed.model.id, endpoints: endpoints, names: Set(names))
    }
}

extension Call {
    /// A search that sees everything, including the effect of all requests before this one.
    func currentPage(_ request: SearchRequest) async throws -> SearchPage {
        try await seeingAll.queries { queries, _ in try await queries.search(request, consistency: .linearizable) }
    }
}
