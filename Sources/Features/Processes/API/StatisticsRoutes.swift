import Basics
import HTTPAPI
import JSON
import ProcessEngine

/// Summaries for dashboards. They are computed on request, from the rows that the caller may see.
enum StatisticsRoutes {
    /// Items of one summary, which is in memory as a whole.
    private static let itemLimit = 20_000
    private static let messageBytes = 2_000

    private static let instanceCounts = [
        ViewField("activeInstancesWithIncidentCount", .integer, in: [.item, .sort]),
        ViewField("activeInstancesWithoutIncidentCount", .integer, in: [.item, .sort]),
    ]
    private static let errorCount = ViewField("activeInstancesWithErrorCount", .integer, in: [.item, .sort])
    private static let definitionFields = [
        ViewField("processDefinitionKey", .key), ViewField("processDefinitionId", .string),
        ViewField("processDefinitionName", .string, isNullable: true), ViewField("processDefinitionVersion", .integer),
        ViewField("tenantId", .string),
    ]

    private static let byProcess = summary(
        "processCount",
        "process count",
        [
            ViewField("processDefinitionId", .string), ViewField("tenantId", .string),
            ViewField("latestProcessDefinitionName", .string, isNullable: true, in: .item),
            ViewField("hasMultipleVersions", .boolean, in: .item),
        ] + instanceCounts
    )
    private static let byVersion = summary("versionCount", "version count", definitionFields + instanceCounts)
    private static let byError = summary(
        "errorCount",
        "error count",
        [ViewField("errorHashCode", .integer), ViewField("errorMessage", .string), errorCount]
    )
    private static let errorsByVersion = summary(
        "versionErrorCount",
        "version error count",
        definitionFields + [ViewField("errorHashCode", .integer), errorCount]
    )
    private static let variableNames = summary("variableName", "variable name", [ViewField("name", .string)])

    private static let bySubscriber = summary(
        "subscriptionCount",
        "subscription count",
        [
            ViewField("processDefinitionKey", .key, in: .item), ViewField("processDefinitionId", .string, in: .item),
            ViewField("tenantId", .string, in: .item),
            ViewField("processInstancesWithActiveSubscriptions", .integer, in: .item),
            ViewField("activeSubscriptions", .integer, in: .item),
        ]
    )

    static let routes: [Route] = [
        Route(
            .POST,
            "/v2/process-definitions/statistics/message-subscriptions",
            "Count the message subscriptions of each process definition",
            needs: .login,
            audit: RouteAudit.resource.action("UNKNOWN").readOnly,
            takes: .search(.of(.messageSubscription)),
            gives: .page(bySubscriber),
            handler: subscriptions
        ),
        route(
            "/v2/process-definitions/statistics/process-instances",
            "Count the active instances of each process",
            byProcess,
            rows: processes
        ),
        route(
            "/v2/process-definitions/statistics/process-instances-by-version",
            "Count the active instances of each version of a process",
            byVersion
        ) { call in try await versions(call).map { $0.definition + $0.counts.map { .integer($0) } } },
        route(
            "/v2/incidents/statistics/process-instances-by-error",
            "Count the instances that have an incident, by its message",
            byError,
            audit: .incident,
            rows: errors
        ),
        route(
            "/v2/incidents/statistics/process-instances-by-definition",
            "Count the instances that have an incident, by its message and their definition",
            errorsByVersion,
            audit: .incident,
            rows: errorsOfVersions
        ),
        route(
            "/v2/process-definitions/{processDefinitionKey}/variable-names/search",
            "Search the names of the variables in a definition's instances",
            variableNames,
            rows: names
        ),
    ]

    /// A view that is not stored. Its key is the row's position.
    private static func summary(_ name: String, _ noun: String, _ fields: [ViewField]) -> View {
        View(name, noun, of: View.processInstance.table, [ViewField("position", .integer, in: [])] + fields)
    }

    private static func route(
        _ pattern: String,
        _ summary: String,
        _ view: View,
        audit: RouteAudit = .resource,
        rows: @escaping @Sendable (Call) async throws -> [[ViewValue]]
    ) -> Route {
        Route(
            .POST,
            pattern,
            summary,
            needs: .login,
            audit: audit.action("UNKNOWN").readOnly,
            takes: .search(.of(view)),
            gives: .page(view)
        ) { call in
            let request = try SearchTranslator.request(call.jsonBody(), schema: .of(view))
            guard request.filter.isCheap else { throw Problem.invalid("The filter is too long. Use fewer conditions") }
            let all = try await rows(call).enumerated().map { ViewRow(values: [.integer(Int64($0))] + $1) }
            return try call.response(request.page(of: all), to: request, .of(view))
        }
    }

    /// Values by key, in insertion order.
    private struct Tally<Group: Hashable, Value> {
        private(set) var entries: [(group: Group, value: Value)] = []
        private var places: [Group: Int] = [:]

        mutating func update(_ group: Group, from first: @autoclosure () -> Value, _ change: (inout Value) -> Void)
            throws
        {
            let place = self.places[group] ?? self.entries.count
            if place == self.entries.count {
                guard place < itemLimit else {
                    throw Problem.invalid("This summary would have more than \(itemLimit) items. Use a search instead")
                }
                self.places[group] = place
                self.entries.append((group, first()))
            }
            change(&self.entries[place].value)
        }
    }

    // MARK: Instances

    /// - Returns: the values of `definitionFields` and of `instanceCounts`.
    private static func versions(_ call: Call, onlyWithIncident: Bool = false) async throws
        -> [(definition: [ViewValue], counts: [Int64])]
    {
        let view = View.processInstance
        let (fields, incident) = (definitionFields.map { view.position($0.name) }, view.position("hasIncident"))
        let filter: SearchFilter =
            onlyWithIncident ? view.equals("hasIncident", .integer(1)) : view.equals("state", .text("ACTIVE"))
        var tally = Tally<[ViewValue], [Int64]>()
        try await call.forEachRow(of: view, filter) { row in
            try tally.update(fields.map { row.values[$0] }, from: [0, 0]) {
                $0[row.values[incident] == .integer(1) ? 0 : 1] += 1
            }
        }
        return tally.entries.map { ($0.group, $0.value) }
    }

    @Sendable
    private static func processes(_ call: Call) async throws -> [[ViewValue]] {
        var tally = Tally<[ViewValue], (name: ViewValue, version: Int64, versions: Int, counts: [Int64])>()
        for (definition, counts) in try await versions(call) {
            guard case .integer(let version) = definition[3] else { continue }
            try tally.update([definition[1], definition[4]], from: (.null, 0, 0, [0, 0])) { process in
                if version > process.version { (process.name, process.version) = (definition[2], version) }
                process.versions += 1
                process.counts = zip(process.counts, counts).map { $0 + $1 }
            }
        }
        return tally.entries.map { names, process in
            let more: [ViewValue] = [process.name, .integer(process.versions > 1 ? 1 : 0)]
            return names + more + process.counts.map { ViewValue.integer($0) }
        }
    }

    // MARK: Incidents

    /// The instances with an active incident, by the hash of its message and, if asked for, by their definition's key.
    private static func incidents(_ call: Call, byDefinition: Bool) async throws
        -> [(group: [ViewValue], value: (message: String, instances: Set<ViewValue>))]
    {
        let view = View.incident
        let fields = ["errorMessage", "processDefinitionKey", "processInstanceKey"].map { view.position($0) }
        var tally = Tally<[ViewValue], (message: String, instances: Set<ViewValue>)>()
        try await call.forEachRow(of: view, view.equals("state", .text("ACTIVE"))) { row in
            guard case .text(let message) = row.values[fields[0]] else { return }
            // Clients keep it in 32 bits.
            let hash = message.utf8.reduce(Int32(0)) { $0 &* 31 &+ Int32($1) }
            let group = [.integer(Int64(hash)), byDefinition ? row.values[fields[1]] : .null]
            try tally.update(group, from: (Problem.shortened(message, to: messageBytes), [])) {
                $0.instances.insert(row.values[fields[2]])
            }
        }
        return tally.entries
    }

    @Sendable
    private static func errors(_ call: Call) async throws -> [[ViewValue]] {
        try await incidents(call, byDefinition: false).map { group, error in
            [group[0], .text(error.message), .integer(Int64(error.instances.count))]
        }
    }

    @Sendable
    private static func errorsOfVersions(_ call: Call) async throws -> [[ViewValue]] {
        let found = try await incidents(call, byDefinition: true)
        var definitions: [ViewValue: [ViewValue]] = [:]
        for (definition, _) in try await versions(call, onlyWithIncident: true) {
            // This item always has a name.
            definitions[definition[0]] = definition.map { $0 == .null ? definition[1] : $0 }
        }
        return found.compactMap { group, error in
            definitions[group[1]].map { $0 + [group[0], .integer(Int64(error.instances.count))] }
        }
    }

    // MARK: Subscriptions

    /// Its filter selects subscriptions, and its page selects definitions.
    @Sendable
    private static func subscriptions(_ call: Call) async throws -> Response {
        let (view, bytes) = (View.messageSubscription, try call.jsonBody())
        var body = JSONObject()
        // The translator reports a body that is no object.
        if let object = (try? JSONParser.parse(bytes))?.objectValue { body = object }
        let filters = body["filter"].map { JSONValue(members: ["filter": $0]).serialized() } ?? []
        let filter = try SearchTranslator.request(filters, schema: .of(view)).filter
        body.remove("filter")
        let paging = filters.isEmpty ? bytes : JSONValue.object(body).serialized()
        let request = try SearchTranslator.request(paging, schema: .of(bySubscriber))
        let fields = ["processDefinitionKey", "processDefinitionId", "tenantId"].map { view.position($0) }
        let instance = view.position("processInstanceKey")
        var tally = Tally<[ViewValue], (instances: Set<ViewValue>, count: Int64)>()
        try await call.forEachRow(of: view, filter) { row in
            try tally.update(fields.map { row.values[$0] }, from: ([], 0)) {
                $0.count += 1
                if row.values[instance] != .null { $0.instances.insert(row.values[instance]) }
            }
        }
        // The definition's key is the row's position, so that a cursor stays valid while subscriptions come and go.
        let all = tally.entries.map { names, found -> ViewRow in
            let counts: [ViewValue] = [.integer(Int64(found.instances.count)), .integer(found.count)]
            return ViewRow(values: [names[0]] + names + counts)
        }
        return try call.response(request.page(of: all), to: request, .of(bySubscriber))
    }

    // MARK: Variables

    @Sendable
    private static func names(_ call: Call) async throws -> [[ViewValue]] {
        let key = try call.key("processDefinitionKey")
        _ = try await call.existingRow(.processDefinition, key)
        let instances = View.processInstance.equals("processDefinitionKey", .key(key))
        var tally = Tally<ViewValue, Void>()
        for row in try await call.tally(.variable, .related(.processInstance, instances), by: ["name"]).rows {
            try tally.update(row.values[2], from: ()) { _ in }
        }
        return tally.entries.map { [$0.group] }
    }
}
