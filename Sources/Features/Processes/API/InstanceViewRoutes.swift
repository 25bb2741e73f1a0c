import Basics
import Gateway
import HTTPAPI
import JSON
import ProcessEngine

/// Data for diagrams of a process instance: the flows that it took, and its callers.
enum InstanceViewRoutes {
    /// The maximum call depth, which is the engine's limit.
    private static let callLimit = 1_001

    static let routes: [Route] = [
        Route(
            .GET,
            "/v2/process-instances/{processInstanceKey}/sequence-flows",
            "List the flows that an instance has taken",
            needs: .login,
            audit: .processInstance,
            gives: [
                "items": [
                    [
                        "sequenceFlowId elementId processDefinitionId tenantId": .text,
                        "processInstanceKey rootProcessInstanceKey processDefinitionKey": .key,
                    ]
                ]
            ],
            handler: sequenceFlows
        ),
        Route(
            .GET,
            "/v2/process-instances/{processInstanceKey}/call-hierarchy",
            "List the callers of an instance, the root first and itself last",
            needs: .login,
            audit: .processInstance,
            gives: [["processInstanceKey processDefinitionKey": .key, "processDefinitionName": .text]],
            handler: callHierarchy
        ),
        // Camunda 8's wait states do not include times.
        Route.search("/thalweg/v1/timers/search", .timer, needs: .login),
        Route.search("/thalweg/v1/condition-subscriptions/search", .conditionSubscription, needs: .login),
    ]

    /// Each flow once, in the order in which they were first taken. Flows from before a migration are omitted, because
    /// they belong to another definition.
    @Sendable
    private static func sequenceFlows(_ call: Call) async throws -> Response {
        let key = try call.key("processInstanceKey")
        let instance = try await call.existingRow(.processInstance, key)
        func value(_ name: String) -> ViewValue { instance.values[View.processInstance.position(name)] }
        var ids: [String] = []
        // Whoever may read an instance may read the ids of its model's flows.
        if case .integer(let definition) = value("processDefinitionKey"),
            let layout = try await call.seeingAll.queries({
                try await $0.row(.processLayout, key: Key(rawValue: definition), beside: key, consistency: $1)
            }),
            case .text(let text) = layout.values[View.processLayout.position("flowIds")]
        {
            ids = (try JSONParser.parse(Array(text.utf8)).arrayValue ?? []).compactMap(\.stringValue)
        }
        let flowField = View.elementInstance.position("takenFlows")
        let endField = View.elementInstance.position("endDate")
        var taken: [Int] = []
        var seen: Set<Int> = []
        try await Self.forEachElement(of: key, call) { row in
            guard case .text(let places) = row.values[flowField], !places.isEmpty else { return }
            if case .integer(let migrated) = value("migratedDate"), case .integer(let end) = row.values[endField],
                end <= migrated
            {
                return
            }
            for place in places.split(separator: ",").compactMap({ Int($0) })
            where ids.indices.contains(place) && seen.insert(place).inserted {
                // A link is a flow that is not drawn.
                if ids[place].hasPrefix("link:") { continue }
                taken.append(place)
            }
        }
        var writer = JSONWriter()
        writer.beginObject()
        writer.objects("items", taken) { writer, place in
            writer.member("sequenceFlowId", ids[place])
            writer.member("elementId", ids[place])
            writer.keyMember("processInstanceKey", key)
            for name in ["rootProcessInstanceKey", "processDefinitionKey"] {
                if case .integer(let number) = value(name) { writer.keyMember(name, Key(rawValue: number)) }
            }
            for name in ["processDefinitionId", "tenantId"] {
                if case .text(let text) = value(name) { writer.member(name, text) }
            }
        }
        writer.endObject()
        return try .json(writer).answering(call)
    }

    private static func forEachElement(of key: Key, _ call: Call, _ body: (ViewRow) throws -> Void) async throws {
        let field = View.elementInstance.position("processInstanceKey")
        try await call.forEachRow(of: .elementInstance, .compare(field: field, .equal, values: [.key(key)]), body)
    }

    /// The instances that called this one, directly or through others, the root first; the instance itself is the last.
    @Sendable
    private static func callHierarchy(_ call: Call) async throws -> Response {
        func reference(_ name: String, of row: ViewRow) -> Key? {
            guard case .integer(let number) = row.values[View.processInstance.position(name)] else { return nil }
            return Key(rawValue: number)
        }
        var instances = [try await call.existingRow(.processInstance, try call.key("processInstanceKey"))]
        while instances.count < Self.callLimit, let caller = reference("parentProcessInstanceKey", of: instances[0]),
            let row = try await call.queries({ try await $0.row(.processInstance, key: caller, consistency: $1) })
        {
            instances.insert(row, at: 0)
        }
        var writer = JSONWriter()
        writer.beginArray()
        for instance in instances {
            writer.beginObject()
            for name in ["processInstanceKey", "processDefinitionKey"] {
                if let key = reference(name, of: instance) { writer.keyMember(name, key) }
            }
            // Clients require a name; a process without one uses its id.
            let names = ["processDefinitionName", "processDefinitionId"].compactMap { name -> String? in
                guard case .text(let text) = instance.values[View.processInstance.position(name)] else { return nil }
                return text
            }
            writer.member("processDefinitionName", names.first ?? "")
            writer.endObject()
        }
        writer.endArray()
        return try .json(writer).answering(call)
    }
}
