import Gateway
import JSON
import ProcessEngine
import StateMachine
import Testing

@testable import HTTPAPI

/// Operations on many instances.
@Suite struct BatchTests {
    private static let noRows = SearchPage(rows: [], totalItems: 0, hasMoreTotalItems: false)

    private static func gateway(
        _ view: View,
        _ rows: [(key: Int64, instance: Int64)],
        hasMore: Bool = false,
        next: Result<SearchPage, QueryError> = .success(Self.noRows)
    ) -> ScriptedGateway {
        let found = rows.map { row in
            var values: [String: ViewValue] = [
                "processInstanceKey": .integer(row.instance), "rootProcessInstanceKey": .integer(1),
            ]
            values[view.fields[0].name] = .integer(row.key)
            return makeRow(view, values)
        }
        return ScriptedGateway(
            .init(
                outcome: .answered(.made(key: Key(99), tenantID: "t")),
                page: SearchPage(rows: found, totalItems: rows.count, hasMoreTotalItems: hasMore),
                nextPage: next
            )
        )
    }

    private static func item(_ key: Int64, instance: Int64) -> BatchItem {
        BatchItem(Key(key), processInstanceKey: Key(instance), rootInstanceKey: Key(1))
    }

    @Test func `instances are looked for first, and the operation begins with the last of them`() async throws {
        let gateway = Self.gateway(.processInstance, [(5, 5), (6, 6)])
        try await withAPI(gateway) { client async throws in
            let body = #"{"filter":{"processDefinitionId":"p"},"operationReference":3}"#
            let reply = try await client.send("POST", "/v2/process-instances/cancellation", body)

            let expected = #"{"batchOperationKey":"99","batchOperationType":"CANCEL_PROCESS_INSTANCE"}"#
            #expect(reply.status == 200)
            #expect(try reply.json() == JSONParser.parse(expected))
            let items = [Self.item(5, instance: 5), Self.item(6, instance: 6)]
            #expect(
                gateway.submissions.map(\.command) == [
                    .createBatchOperation(.init(.cancel)),
                    .addBatchItems(.init(to: Key(99), items, isLast: false)),
                    .addBatchItems(.init(to: Key(99), position: 2, [], isLast: true)),
                ]
            )
            let view = View.processInstance
            let filter = try #require(gateway.searches.first?.filter)
            let expectedFilter = SearchFilter.all([
                .all([
                    .compare(field: view.position("state"), .in, values: [.text("ACTIVE"), .text("SUSPENDED")]),
                    .compare(field: view.position("parentProcessInstanceKey"), .exists, values: [.integer(0)]),
                ]), .compare(field: view.position("processDefinitionId"), .equal, values: [.text("p")]),
            ])
            #expect(filter == expectedFilter)
        }
    }

    @Test func `pages are asked for until one is empty, and what is younger than the operation is left out`()
        async throws
    {
        let gateway = Self.gateway(.processInstance, [(5, 5), (100, 100)])
        try await withAPI(gateway) { client async throws in
            _ = try await client.send("POST", "/v2/process-instances/cancellation", #"{"filter":{}}"#)

            #expect(gateway.searches.map(\.position) == [.offset(0)])
            let items = [Self.item(5, instance: 5)]
            #expect(gateway.submissions[1].command == .addBatchItems(.init(to: Key(99), items, isLast: false)))
        }
        let short = Self.gateway(.processInstance, [(5, 5)])
        try await withAPI(short) { client async throws in
            _ = try await client.send("POST", "/v2/process-instances/cancellation", #"{"filter":{}}"#)

            #expect(short.searches.map(\.position) == [.offset(0), .after([.integer(5)])])
        }
    }

    @Test func `too many instances are refused before anything is made`() async throws {
        let gateway = Self.gateway(.processInstance, [(5, 5)], hasMore: true)
        try await withAPI(gateway) { client async throws in
            let reply = try await client.send("POST", "/v2/process-instances/cancellation", #"{"filter":{}}"#)

            #expect(reply.status == 400)
            #expect(reply.text.contains("at most 100000 items"))
            #expect(gateway.searches.last?.position == .offset(100_000))
            #expect(gateway.submissions.isEmpty)
        }
    }

    @Test func `an operation that cannot get all its items is cancelled`() async throws {
        let gateway = Self.gateway(.processInstance, [(5, 5)], next: .failure(QueryError(.timeLimit, "slow")))
        try await withAPI(gateway) { client async throws in
            let reply = try await client.send("POST", "/v2/process-instances/cancellation", #"{"filter":{}}"#)

            #expect(reply.status == 504)
            #expect(gateway.submissions.last?.command == .controlBatchOperation(Key(99), .cancel))
        }
    }

    @Test func `each open incident is an item`() async throws {
        let gateway = Self.gateway(.incident, [(8, 5)])
        try await withAPI(gateway) { client async throws in
            let path = "/v2/process-instances/incident-resolution"
            let reply = try await client.send("POST", path, #"{"filter":{}}"#)

            #expect(reply.status == 200)
            #expect(gateway.searches.first?.view == .incident)
            // Nothing can be resolved in suspended instances.
            #expect(gateway.searches.allSatisfy { !String(describing: $0.filter).contains("SUSPENDED") })
            let items = [Self.item(8, instance: 5)]
            #expect(gateway.submissions[1].command == .addBatchItems(.init(to: Key(99), items, isLast: false)))
        }
    }

    @Test func `plans and moves are part of the operation`() async throws {
        let gateway = Self.gateway(.processInstance, [])
        try await withAPI(gateway) { client async throws in
            let instructions = #"[{"sourceElementId":"a","targetElementId":"b"}]"#
            let plan = #"{"targetProcessDefinitionKey":"7","mappingInstructions":\#(instructions)}"#
            _ = try await client.send(
                "POST",
                "/v2/process-instances/migration",
                #"{"filter":{},"migrationPlan":\#(plan)}"#
            )
            _ = try await client.send(
                "POST",
                "/v2/process-instances/modification",
                #"{"filter":{},"moveInstructions":\#(instructions)}"#
            )

            let commands = gateway.submissions.map(\.command)
            let mappings = [MappingInstruction("a", to: "b")]
            #expect(commands.count == 4)
            #expect(commands[0] == .createBatchOperation(.init(.migrate, definitionKey: Key(7), mappings: mappings)))
            #expect(commands[2] == .createBatchOperation(.init(.modify, mappings: mappings)))
        }
    }

    @Test(arguments: [
        ("suspension", BatchAction.suspend), ("resumption", .resume), ("cancellation", .cancel),
    ])
    func `a batch operation is controlled`(_ name: String, _ action: BatchAction) async throws {
        let gateway = ScriptedGateway(.done)
        try await withAPI(gateway) { client async throws in
            #expect(try await client.send("POST", "/v2/batch-operations/7/\(name)").status == 204)
            #expect(gateway.submissions.map(\.command) == [.controlBatchOperation(Key(7), action)])
        }
    }

    @Test(arguments: [
        ("cancellation", "{}", "'filter'"), ("cancellation", #"{"filter":[]}"#, "'filter'"),
        ("cancellation", #"{"filter":{"x":1}}"#, "'filter.x'"), ("migration", #"{"filter":{}}"#, "'migrationPlan'"),
        ("modification", #"{"filter":{}}"#, "'moveInstructions'"),
    ])
    func `nothing is made for a request that is wrong`(_ name: String, _ body: String, _ reason: String) async throws {
        let gateway = Self.gateway(.processInstance, [])
        try await withAPI(gateway) { client async throws in
            let reply = try await client.send("POST", "/v2/process-instances/\(name)", body)

            #expect(reply.status == 400)
            #expect(reply.text.contains(reason))
            #expect(gateway.submissions.isEmpty)
        }
    }
}
