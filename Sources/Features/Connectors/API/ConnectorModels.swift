import BPMNModel
import BPMNParsing
import ConnectorKit
import Gateway
import HTTPAPI
import Identifiers
package import Logging
package import OutboundHTTP
import ProcessEngine
import ProcessesFeature
import Synchronization

/// What a node has read about connectors in deployed models. Definitions never change, so nothing here goes stale.
package final class ConnectorModels: Sendable {
    /// A task that may be a connector.
    struct Task: Sendable {
        let mappings: InputMappings
        let secretNames: [String]
        /// The variables that decide where its secrets go.
        let reads: [String]
    }

    /// A webhook in the latest version of a process.
    struct Endpoint: Sendable {
        let webhook: InboundWebhook
        let processID: String
        let definitionKey: Key
        let refusal: String?
    }

    private struct TaskID: Hashable {
        let definitionKey: Key
        let elementID: String
    }

    private struct Index {
        /// The number of definitions and the newest one: any deployment or deletion changes one of them.
        var stamp: [Int64] = []
        var byDefinition: [Key: [Endpoint]] = [:]
        var byContext: [String: [Endpoint]] = [:]
    }

    private static let taskLimit = 1_024
    private static let processLimit = 10_000

    let servesWebhooks: Bool
    let keySets: KeySets
    private let tasks = Mutex<[TaskID: Task]>([:])
    /// By tenant.
    private let indexes = Mutex<[String: Index]>([:])

    package init(servesWebhooks: Bool, rules: AddressRules, logger: Logger) {
        (self.servesWebhooks, keySets) = (servesWebhooks, KeySets(rules: rules, logger: logger))
    }

    /// The model, and the properties of its elements. Nil once the definition is gone.
    private static func read(_ key: Key, processID: String, _ call: Call) async throws
        -> (model: ProcessModel, properties: [String: [TaskHeader]])?
    {
        let xml = try await call.seeingAll.queries { queries, _ in
            try await queries.definitionXML(key, consistency: .linearizable)
        }
        guard let xml, let file = try? BPMNParser.parse(xml, resourceName: processID, isDeployed: true) else {
            return nil
        }
        return file.processes.first { $0.id == processID }.map { ($0, BPMNParser.properties(in: xml)) }
    }

    func task(_ elementID: String, definitionKey: Key, processID: String, _ call: Call) async throws -> Task {
        let id = TaskID(definitionKey: definitionKey, elementID: elementID)
        if let known = tasks.withLock({ $0[id] }) { return known }
        guard let model = try await Self.read(definitionKey, processID: processID, call)?.model,
            let place = model.index(of: elementID)
        else { throw Problem.notFound("The model of this job is no longer deployed") }
        let mappings = InputMappings(model.elements[place].inputMappings)
        let task = Task(mappings: mappings, secretNames: mappings.secretNames, reads: mappings.aroundSecrets.reads)
        tasks.withLock { tasks in
            if tasks.count >= Self.taskLimit { tasks.removeAll() }
            tasks[id] = task
        }
        return task
    }

    /// The webhooks with this path, in the order of their models.
    func endpoints(_ context: String, tenantID: String, _ call: Call) async throws -> [Endpoint] {
        let view = View.processDefinition
        func search(_ field: String, is value: ViewValue, limit: Int) async throws -> SearchPage {
            let filters = [("tenantId", ViewValue.text(tenantID)), (field, value)].map {
                SearchFilter.compare(field: view.position($0.0), .equal, values: [$0.1])
            }
            let newestFirst = SearchSort(field: view.position("processDefinitionKey"), isDescending: true)
            let request = SearchRequest(view: view, filter: .all(filters), sort: [newestFirst], limit: limit)
            return try await call.seeingAll.queries { queries, _ in
                try await queries.search(request, consistency: .linearizable)
            }
        }
        let all = try await search("state", is: .text("ACTIVE"), limit: 1)
        guard let newest = all.rows.first?.integer("processDefinitionKey", of: view) else { return [] }
        var index = Index(stamp: [Int64(all.totalItems), newest])
        let known = indexes.withLock { $0[tenantID] }
        if let known, known.stamp == index.stamp, !all.hasMoreTotalItems { return known.byContext[context] ?? [] }
        for row in try await search("isLatestVersion", is: .integer(1), limit: Self.processLimit).rows {
            let key = Key(row.integer("processDefinitionKey", of: view) ?? 0)
            var found = indexes.withLock { $0[tenantID]?.byDefinition[key] }
            if found == nil {
                found = try await Self.endpoints(of: key, processID: row.text("processDefinitionId", of: view), call)
                // At once, so that requests which arrive meanwhile share the work.
                indexes.withLock { $0[tenantID, default: Index()].byDefinition[key] = found }
            }
            index.byDefinition[key] = found
            for endpoint in found ?? [] { index.byContext[endpoint.webhook.context, default: []].append(endpoint) }
        }
        indexes.withLock { $0[tenantID] = index }
        return index.byContext[context] ?? []
    }

    private static func endpoints(of key: Key, processID: String, _ call: Call) async throws -> [Endpoint] {
        guard let (model, properties) = try await read(key, processID: processID, call) else { return [] }
        return model.elements.compactMap { InboundWebhook($0, properties: properties[$0.id] ?? []) }.map {
            Endpoint(webhook: $0, processID: processID, definitionKey: key, refusal: $0.refusal)
        }
    }
}
