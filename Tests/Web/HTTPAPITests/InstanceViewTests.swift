import Gateway
import JSON
import ProcessEngine
import Testing

@testable import HTTPAPI

/// What pictures of a process instance show.
@Suite struct InstanceViewTests {
    private static func element(_ key: Int64, _ id: String, _ state: String, flows: String, end: Int64?) -> ViewRow {
        makeRow(
            .elementInstance,
            [
                "elementInstanceKey": .integer(key), "elementId": .text(id), "state": .text(state),
                "hasIncident": .integer(state == "ACTIVE" ? 1 : 0), "takenFlows": .text(flows),
                "endDate": end.map { .integer($0) } ?? .null,
            ]
        )
    }

    private static func gateway(migrated: ViewValue = .null) -> ScriptedGateway {
        let rows = [
            element(1, "a", "COMPLETED", flows: "1", end: 5), element(2, "b", "TERMINATED", flows: "", end: 6),
            element(3, "a", "COMPLETED", flows: "1,0", end: 7), element(4, "a", "ACTIVE", flows: "", end: nil),
        ]
        let instance = makeRow(
            .processInstance,
            [
                "processInstanceKey": .integer(7), "processDefinitionKey": .integer(5),
                "rootProcessInstanceKey": .integer(7), "processDefinitionId": .text("p"), "tenantId": .text("t"),
                "migratedDate": migrated,
            ]
        )
        let layout = makeRow(.processLayout, ["flowIds": .text(#"["f0","f1"]"#)])
        return ScriptedGateway(
            .init(
                page: SearchPage(rows: rows, totalItems: 4, hasMoreTotalItems: false),
                rows: [.processInstance: [7: instance], .processLayout: [5: layout]]
            )
        )
    }

    @Test func `elements are counted by id`() async throws {
        try await withAPI(Self.gateway()) { client async throws in
            let reply = try await client.send("GET", "/v2/process-instances/7/statistics/element-instances")

            let expected = """
                {"items":[{"elementId":"a","active":1,"canceled":0,"incidents":1,"completed":2},
                 {"elementId":"b","active":0,"canceled":1,"incidents":0,"completed":0}]}
                """
            #expect(try reply.json() == JSONParser.parse(expected))
            #expect(try await client.send("GET", "/v2/process-instances/8/sequence-flows").status == 404)
        }
    }

    @Test func `each taken flow is listed once, those of before a migration are not`() async throws {
        try await withAPI(Self.gateway()) { client async throws in
            let reply = try await client.send("GET", "/v2/process-instances/7/sequence-flows")

            let first = """
                {"sequenceFlowId":"f1","elementId":"f1","processInstanceKey":"7","rootProcessInstanceKey":"7",
                 "processDefinitionKey":"5","processDefinitionId":"p","tenantId":"t"}
                """
            let items = try #require(try reply.json().objectValue?["items"]?.arrayValue)
            #expect(try items.first == JSONParser.parse(first))
            #expect(items.compactMap { $0.objectValue?["sequenceFlowId"] } == [.string("f1"), .string("f0")])
        }
        try await withAPI(Self.gateway(migrated: .integer(7))) { client async throws in
            let reply = try await client.send("GET", "/v2/process-instances/7/sequence-flows")
            #expect(try reply.json() == JSONParser.parse(#"{"items":[]}"#))
        }
    }

    @Test func `elements of a definition are counted in the instances that are asked for`() async throws {
        let gateway = ScriptedGateway(
            .init(
                pages: [.elementInstance: [Self.element(1, "a", "COMPLETED", flows: "", end: 5)]],
                rows: [.processDefinition: [5: makeRow(.processDefinition, [:])]]
            )
        )
        try await withAPI(gateway) { client async throws in
            let path = "/v2/process-definitions/5/statistics/element-instances"
            let reply = try await client.send("POST", path, #"{"filter":{"hasIncident":true}}"#)

            let expected = #"{"items":[{"elementId":"a","active":0,"canceled":0,"incidents":0,"completed":1}]}"#
            #expect(try reply.json() == JSONParser.parse(expected))
            guard case .all(let conditions)? = gateway.searches.first?.filter else {
                Issue.record("Expected two conditions")
                return
            }
            let field = View.elementInstance.position("processDefinitionKey")
            #expect(conditions.first == .compare(field: field, .equal, values: [.integer(5)]))
            guard case .related(.processInstance, _)? = conditions.last else {
                Issue.record("Expected a condition on instances")
                return
            }
        }
    }

    @Test func `the callers of an instance stand before it`() async throws {
        func instance(_ key: Int64, _ name: ViewValue, caller: ViewValue) -> ViewRow {
            makeRow(
                .processInstance,
                [
                    "processInstanceKey": .integer(key), "processDefinitionKey": .integer(5),
                    "processDefinitionName": name, "processDefinitionId": .text("p"),
                    "parentProcessInstanceKey": caller,
                ]
            )
        }
        let rows: [Int64: ViewRow] = [
            7: instance(7, .null, caller: .integer(6)), 6: instance(6, .text("Order"), caller: .null),
        ]
        try await withAPI(ScriptedGateway(.init(rows: [.processInstance: rows]))) { client async throws in
            let reply = try await client.send("GET", "/v2/process-instances/7/call-hierarchy")

            let expected = """
                [{"processInstanceKey":"6","processDefinitionKey":"5","processDefinitionName":"Order"},
                 {"processInstanceKey":"7","processDefinitionKey":"5","processDefinitionName":"p"}]
                """
            #expect(try reply.json() == JSONParser.parse(expected))
        }
    }

    @Test func `a wait state says what an element instance waits for`() async throws {
        let element = makeRow(
            .elementInstance,
            [
                "elementInstanceKey": .integer(3), "processInstanceKey": .integer(7), "elementId": .text("pay"),
                "rootProcessInstanceKey": .integer(7), "type": .text("SERVICE_TASK"), "processDefinitionId": .text("p"),
                "tenantId": .text("t"),
            ]
        )
        let timer = makeRow(
            .timer,
            ["elementInstanceKey": .integer(3), "dueAt": .integer(1_700_000_000_000), "repetitions": .integer(0)]
        )
        let pages: [View: [ViewRow]] = [
            .elementInstance: [element], .timer: [timer], .job: [], .userTask: [], .messageSubscription: [],
            .signalSubscription: [], .conditionSubscription: [],
        ]
        let instance = makeRow(.processInstance, [:])
        let gateway = ScriptedGateway(.init(pages: pages, rows: [.processInstance: [7: instance]]))
        try await withAPI(gateway) { client async throws in
            let reply = try await client.send("POST", "/v2/element-instances/wait-states/search")
            let expected = """
                {"rootProcessInstanceKey":"7","processInstanceKey":"7","elementInstanceKey":"3","elementId":"pay",
                 "elementType":"SERVICE_TASK","bpmnProcessId":"p","tenantId":"t",
                 "details":{"waitStateType":"TIMER","dueDate":1700000000000,"repetitions":0}}
                """
            #expect(try reply.json().objectValue?["items"] == .array([JSONParser.parse(expected)]))

            let counts = try await client.send("GET", "/v2/process-instances/7/statistics/wait-states")
            #expect(try counts.json() == JSONParser.parse(#"{"items":[{"elementId":"pay","waitingCount":1}]}"#))
        }
    }

    @Test func `a task sees the inner one of two variables with one name`() async throws {
        let task = makeRow(.userTask, ["elementInstanceKey": .integer(3), "processInstanceKey": .integer(7)])
        let gateway = ScriptedGateway(
            .init(
                pages: [.variable: [makeRow(.variable, ["name": .text("a"), "scopeKey": .integer(3)])]],
                rows: [.userTask: [9: task]]
            )
        )
        try await withAPI(gateway) { client async throws in
            let reply = try await client.send("POST", "/v2/user-tasks/9/effective-variables/search")

            #expect(reply.status == 200)
            let (scope, name) = (View.variable.position("scopeKey"), View.variable.position("name"))
            let expected = SearchFilter.any([
                .compare(field: scope, .equal, values: [.integer(3)]),
                .all([
                    .compare(field: scope, .equal, values: [.integer(7)]),
                    .compare(field: name, .notIn, values: [.text("a")]),
                ]),
            ])
            #expect(gateway.searches.last?.filter == .all([expected]))
        }
    }
}
