import Basics
import Gateway
import HTTPAPI
import JSON
import ProcessEngine

/// Counts element instances by element, in one process instance or in all instances of a definition.
enum ElementStatisticsRoutes {
    private static let countsShape: Shape = [
        "items": [["elementId": .text, "active canceled incidents completed": .integer]]
    ]

    static let routes: [Route] = [
        Route(
            .GET,
            "/v2/process-instances/{processInstanceKey}/statistics/element-instances",
            "Count how often each element was reached in an instance",
            needs: .login,
            audit: .processInstance,
            gives: countsShape,
            handler: ofInstance
        ),
        Route(
            .POST,
            "/v2/process-definitions/{processDefinitionKey}/statistics/element-instances",
            "Count how often each element was reached in the instances that a filter names",
            needs: .login,
            audit: .resource.action("UNKNOWN").readOnly,
            takes: .search(.of(.processInstance)),
            gives: countsShape,
            handler: ofDefinition
        ),
    ]

    private struct Count {
        var elementID: String
        var active: Int64 = 0
        var completed: Int64 = 0
        var canceled: Int64 = 0
        var incidents: Int64 = 0
    }

    @Sendable
    private static func ofInstance(_ call: Call) async throws -> Response {
        let key = try call.key("processInstanceKey")
        _ = try await call.existingRow(.processInstance, key)
        let field = View.elementInstance.position("processInstanceKey")
        return try await Self.answer(.compare(field: field, .equal, values: [.key(key)]), call)
    }

    /// The body may filter the instances.
    @Sendable
    private static func ofDefinition(_ call: Call) async throws -> Response {
        let key = try call.key("processDefinitionKey")
        _ = try await call.existingRow(.processDefinition, key)
        let wanted = try SearchTranslator.request(call.jsonBody(), schema: .of(.processInstance)).filter
        let field = View.elementInstance.position("processDefinitionKey")
        var filter = SearchFilter.compare(field: field, .equal, values: [.key(key)])
        if wanted != .all([]) { filter = .all([filter, .related(.processInstance, wanted)]) }
        return try await Self.answer(filter, call)
    }

    private static func answer(_ filter: SearchFilter, _ call: Call) async throws -> Response {
        let tally = try await call.tally(.elementInstance, filter, by: ["elementId", "state", "hasIncident"])
        var counts: [Count] = []
        var places: [String: Int] = [:]
        for row in tally.rows {
            guard case .integer(let rows) = row.values[1], case .text(let element) = row.values[2],
                case .text(let state) = row.values[3]
            else { continue }
            let place = places[element] ?? counts.count
            if place == counts.count {
                places[element] = place
                counts.append(Count(elementID: element))
            }
            switch state {
            case "ACTIVE": counts[place].active += rows
            case "COMPLETED": counts[place].completed += rows
            default: counts[place].canceled += rows
            }
            if row.values[4] == .integer(1) { counts[place].incidents += rows }
        }
        var writer = JSONWriter()
        writer.beginObject()
        writer.objects("items", counts) { writer, count in
            writer.member("elementId", count.elementID)
            writer.member("active", count.active)
            writer.member("canceled", count.canceled)
            writer.member("incidents", count.incidents)
            writer.member("completed", count.completed)
        }
        writer.endObject()
        return try .json(writer).answering(call, with: tally)
    }
}
