import Basics
import CommandLineClient
import EventStream
import EventsFeature
import Gateway
import HTTPAPI
import JSON
import ProcessEngine
import ProcessesFeature
import StateMachine

/// Reads histories on a node, with the caller's permissions.
struct NodeHistory: HistorySource {
    private static let byteLimit = 256 << 20
    /// Of each kind that is held in memory.
    static let rowLimit = 200_000
    /// The events between two instances are skipped if that saves this many milliseconds of them.
    private static let gap: Int64 = 60_000
    private static let keysAtOnce = 1_000

    let call: Call
    let reader: EventReader
    /// No events are read after this.
    let deadline: ContinuousClock.Instant

    func items(_ rows: HistoryRows, where field: String?, in values: [String]) async throws -> [JSONValue] {
        let view: View =
            switch rows {
            case .instances: .processInstance
            case .jobs: .job
            case .variables: .variable
            case .messages: .correlatedSubscription
            case .bindings: .serviceBinding
            case .processes: .processDefinition
            case .resources: .resourceVersion
            case .clusterVariables: .clusterVariable
            }
        var filters = field == nil ? [SearchFilter.all([])] : []
        for first in stride(from: 0, to: values.count, by: Self.keysAtOnce) {
            guard let field else { break }
            let some: [ViewValue] = values[first...].prefix(Self.keysAtOnce).map {
                field.hasSuffix("Key") ? .integer(Int64($0) ?? 0) : .text($0)
            }
            filters.append(.compare(field: view.position(field), .in, values: some))
        }
        var items: [JSONValue] = []
        let schema = SearchSchema.of(view)
        for filter in filters {
            try await call.forEachRow(of: view, filter) { row in
                guard items.count < Self.rowLimit else {
                    throw Problem.invalid(
                        "The rehearsal would read more than \(Self.rowLimit) \(rows.rawValue). Use fewer --instances"
                    )
                }
                items.append(try Self.item(row, schema))
            }
        }
        return items
    }

    /// The newest first. Dry runs of bundles have no events.
    func finishedInstances(of processID: String, in tenantID: String, limit: Int) async throws -> [JSONValue] {
        let view = View.processInstance
        let filter = SearchFilter.all([
            view.equals("processDefinitionId", .text(processID)), view.equals("tenantId", .text(tenantID)),
            .compare(field: view.position("state"), .in, values: [.text("COMPLETED"), .text("TERMINATED")]),
        ])
        let newestFirst = SearchSort(field: view.position("startDate"), isDescending: true)
        let page = try await call.page(SearchRequest(view: view, filter: filter, sort: [newestFirst], limit: limit))
        let schema = SearchSchema.of(view)
        return try page.rows.filter {
            $0.integer("processDefinitionVersion", of: view) ?? 0 > 0
                || $0.text("processDefinitionVersionTag", of: view) != DefinitionRecord.dryRunTag
        }
        .map { try Self.item($0, schema) }
    }

    func content(ofProcess key: String) async throws -> [UInt8] {
        let definition = try Call.key(key, name: "processDefinitionKey")
        let xml = try await call.read(ifVisible: .processDefinition, definition) {
            try await $0.definitionXML(definition, consistency: $1)
        }
        return xml ?? []
    }

    func content(ofResource key: String) async throws -> [UInt8] {
        try await call.resource(try Call.key(key, name: "resourceKey")).file.content
    }

    func events(of instances: [JSONValue], keys: [String]) async throws -> (events: [KeptEvent], isCutShort: Bool) {
        let wanted = Set(keys.map { Key(Int64($0) ?? 0) })
        var (events, bytes) = ([KeptEvent](), 0)
        for period in Self.periods(of: instances).reversed() {
            var (cursor, isAtEnd) = (try await reader.cursor(at: period.lowerBound), false)
            while !isAtEnd {
                try Task.checkCancellation()
                guard bytes < Self.byteLimit, ContinuousClock.now < deadline else { return (events, true) }
                let page = try await reader.read(of: wanted, after: cursor, until: period.upperBound, as: call.access)
                for event in page.events where period.contains(event.time) && KeptEvent.isWanted(event.type) {
                    let json = event.json
                    bytes += json.count
                    events.append(
                        KeptEvent(instanceKey: event.instanceKey?.description ?? "", type: event.type, json: json)
                    )
                }
                (cursor, isAtEnd) = (page.cursor, page.isAtEnd)
            }
        }
        return (events, false)
    }

    /// The times in which one of the instances was running.
    private static func periods(of instances: [JSONValue]) -> [ClosedRange<GroupTime>] {
        let lives = instances.map { row in
            let times = ["startDate", "endDate"].map { GroupTime(DateTime.milliseconds(row.text($0)) ?? 0) }
            return times[0]...max(times[0], times[1])
        }
        return lives.sorted { $0.lowerBound < $1.lowerBound }.reduce(into: []) { periods, life in
            guard let last = periods.last, life.lowerBound - last.upperBound < gap else { return periods.append(life) }
            periods[periods.count - 1] = last.lowerBound...max(last.upperBound, life.upperBound)
        }
    }

    private static func item(_ row: ViewRow, _ schema: SearchSchema) throws -> JSONValue {
        var writer = JSONWriter()
        RowWriter.write(row, schema, .other, to: &writer)
        return try JSONParser.parse(writer.bytes)
    }
}
