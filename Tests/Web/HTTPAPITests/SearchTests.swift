import Gateway
import JSON
import ProcessEngine
import Testing

@testable import HTTPAPI

/// One search body and the filter it means.
struct FilterCase: Sendable, CustomTestStringConvertible {
    var view: View
    var path: String
    var filter: String
    var expected: [SearchFilter]

    init(_ view: View, _ path: String, _ filter: String, _ expected: [SearchFilter]) {
        self.view = view
        self.path = path
        self.filter = filter
        self.expected = expected
    }

    var testDescription: String { "\(self.path) \(self.filter)" }
}

private func field(
    _ view: View,
    _ name: String,
    _ comparison: ComparisonOperator,
    _ values: ViewValue...
) -> SearchFilter {
    .compare(field: view.position(name), comparison, values: values)
}

private let instances = "/v2/process-instances/search"
private let nothing = SearchFilter.compare(field: 0, .exists, values: [.integer(0)])
private let notOfDryRun = SearchFilter.any([
    field(.processDefinition, "version", .greater, .integer(0)),
    field(.processDefinition, "versionTag", .notEqual, .text("dry-run")),
])

private let filters: [FilterCase] = [
    FilterCase(.processInstance, instances, "{}", []),
    FilterCase(
        .processInstance,
        instances,
        #"{"state":"ACTIVE","processInstanceKey":"7","hasIncident":false,"processDefinitionVersion":2}"#,
        [
            field(.processInstance, "state", .equal, .text("ACTIVE")),
            field(.processInstance, "processInstanceKey", .equal, .integer(7)),
            field(.processInstance, "hasIncident", .equal, .integer(0)),
            field(.processInstance, "processDefinitionVersion", .equal, .integer(2)),
        ]
    ),
    FilterCase(
        .processInstance,
        instances,
        #"{"processDefinitionId":{"$like":"or*","$neq":"ord","$in":["a","b"],"$notIn":["c"],"$exists":true}}"#,
        [
            field(.processInstance, "processDefinitionId", .like, .text("or*")),
            field(.processInstance, "processDefinitionId", .notEqual, .text("ord")),
            field(.processInstance, "processDefinitionId", .in, .text("a"), .text("b")),
            field(.processInstance, "processDefinitionId", .notIn, .text("c")),
            field(.processInstance, "processDefinitionId", .exists, .integer(1)),
        ]
    ),
    FilterCase(
        .processInstance,
        instances,
        #"{"startDate":{"$gte":"1970-01-01T00:00:01Z","$lt":"1970-01-02T01:00:00.5+01:00"},"endDate":null}"#,
        [
            field(.processInstance, "startDate", .greaterOrEqual, .integer(1000)),
            field(.processInstance, "startDate", .less, .integer(86_400_500)),
            field(.processInstance, "endDate", .exists, .integer(0)),
        ]
    ),
    FilterCase(
        .processInstance,
        instances,
        #"{"variables":[{"name":"a","value":"1"},{"name":"b","value":{"$like":"\"x*"}}],"tags":["t","u"]}"#,
        [
            .related(
                .variable,
                .all([field(.variable, "name", .equal, .text("a")), field(.variable, "value", .equal, .text("1"))])
            ),
            .related(
                .variable,
                .all([field(.variable, "name", .equal, .text("b")), field(.variable, "value", .like, .text("\"x*"))])
            ),
            .tag("t"), .tag("u"),
        ]
    ),
    FilterCase(
        .processInstance,
        instances,
        #"{"elementId":"task","errorMessage":{"$like":"*x*"},"elementInstanceState":"ACTIVE","hasElementInstanceIncident":true,"hasRetriesLeft":true}"#,
        [
            .related(
                .elementInstance,
                .all([
                    field(.elementInstance, "elementId", .equal, .text("task")),
                    field(.elementInstance, "state", .equal, .text("ACTIVE")),
                    field(.elementInstance, "hasIncident", .equal, .integer(1)),
                ])
            ),
            .related(.incident, .all([field(.incident, "errorMessage", .like, .text("*x*"))])),
            .related(.job, .all([field(.job, "hasFailedWithRetriesLeft", .equal, .integer(1))])),
        ]
    ),
    FilterCase(
        .processInstance,
        instances,
        #"{"tenantId":"t","$or":[{"state":"SUSPENDED"},{"hasIncident":true,"businessId":"b"}]}"#,
        [
            field(.processInstance, "tenantId", .equal, .text("t")),
            .any([
                .all([field(.processInstance, "state", .equal, .text("SUSPENDED"))]),
                .all([
                    field(.processInstance, "hasIncident", .equal, .integer(1)),
                    field(.processInstance, "businessId", .equal, .text("b")),
                ]),
            ]),
        ]
    ),
    FilterCase(
        .processInstance,
        instances,
        #"{"suspendedDate":{"$exists":false},"batchOperationKey":"1"}"#,
        [
            field(.processInstance, "suspendedDate", .exists, .integer(0)),
            .related(.batchItem, .all([field(.batchItem, "batchOperationKey", .equal, .integer(1))])),
        ]
    ),
    FilterCase(
        .batchOperation,
        "/v2/batch-operations/search",
        #"{"actorType":"USER"}"#,
        [nothing]
    ),
    FilterCase(
        .processDefinition,
        "/v2/process-definitions/search",
        #"{"isLatestVersion":true,"state":"ACTIVE"}"#,
        [
            notOfDryRun,
            field(.processDefinition, "isLatestVersion", .equal, .integer(1)),
            field(.processDefinition, "state", .equal, .text("ACTIVE")),
        ]
    ),
    FilterCase(
        .processDefinition,
        "/v2/process-definitions/search",
        #"{"state":{"$in":["DRAINING","DELETED"]}}"#,
        [
            notOfDryRun,
            .compare(
                field: View.processDefinition.position("state"),
                .in,
                values: [.text("DRAINING"), .text("DELETED")]
            ),
        ]
    ),
    FilterCase(
        .elementInstance,
        "/v2/element-instances/search",
        #"{"type":"SERVICE_TASK","elementInstanceScopeKey":"7"}"#,
        [
            field(.elementInstance, "type", .equal, .text("SERVICE_TASK")),
            field(.elementInstance, "elementInstanceScopeKey", .equal, .integer(7)),
        ]
    ),
    FilterCase(
        .job,
        "/v2/jobs/search",
        #"{"kind":{"$neq":"TASK_LISTENER"},"listenerEventType":"UNSPECIFIED","retries":{"$gt":0},"isDenied":null}"#,
        [
            field(.job, "kind", .notEqual, .text("TASK_LISTENER")),
            field(.job, "listenerEventType", .equal, .text("UNSPECIFIED")),
            field(.job, "retries", .greater, .integer(0)), field(.job, "isDenied", .exists, .integer(0)),
        ]
    ),
    FilterCase(
        .incident,
        "/v2/incidents/search",
        #"{"errorType":"JOB_NO_RETRIES","jobKey":{"$in":["1","2"]}}"#,
        [
            field(.incident, "errorType", .equal, .text("JOB_NO_RETRIES")),
            field(.incident, "jobKey", .in, .integer(1), .integer(2)),
        ]
    ),
    FilterCase(
        .variable,
        "/v2/variables/search",
        #"{"name":"a","value":{"$exists":true}}"#,
        [field(.variable, "name", .equal, .text("a")), field(.variable, "value", .exists, .integer(1))]
    ),
    FilterCase(
        .userTask,
        "/v2/user-tasks/search",
        #"{"candidateUser":"a*\"b","candidateGroup":{"$in":["g","h"]},"priority":{"$lte":50}}"#,
        [
            .element(field: View.userTask.position("candidateUsers"), values: [.text(#"a*"b"#)]),
            .element(field: View.userTask.position("candidateGroups"), values: [.text("g"), .text("h")]),
            field(.userTask, "priority", .lessOrEqual, .integer(50)),
        ]
    ),
    FilterCase(
        .processInstance,
        instances,
        #"{"processInstanceKey":{"$in":[]},"processDefinitionId":{"$notIn":[]},"state":{},"$or":[]}"#,
        [.compare(field: 0, .in, values: [])]
    ),
    // Camunda's Java client sends the lists that are not set as empty ones.
    FilterCase(
        .processInstance,
        instances,
        #"{"processInstanceKey":{"$eq":"7","$in":[],"$notIn":[]},"variables":[],"tags":[],"$or":[]}"#,
        [field(.processInstance, "processInstanceKey", .equal, .integer(7))]
    ),
    FilterCase(
        .processInstance,
        instances,
        #"{"processInstanceKey":{"$in":[],"$notIn":[]},"businessId":{"$in":[],"$notIn":["a"]}}"#,
        [field(.processInstance, "processInstanceKey", .in), field(.processInstance, "businessId", .notIn, .text("a"))]
    ),
    FilterCase(
        .userTask,
        "/v2/user-tasks/search",
        #"{"candidateUser":{"$eq":"a","$in":[],"$notIn":[]},"localVariables":[],"processInstanceVariables":[]}"#,
        [.element(field: View.userTask.position("candidateUsers"), values: [.text("a")])]
    ),
    FilterCase(
        .processInstance,
        instances,
        #"{"$or":[{},{"state":{}}],"elementId":{},"batchOperationKey":{},"suspendedDate":{}}"#,
        [.any([.all([]), .all([])])]
    ),
    FilterCase(
        .processDefinition,
        "/v2/process-definitions/search",
        #"{"state":{"$in":[]}}"#,
        [notOfDryRun, .compare(field: View.processDefinition.position("state"), .in, values: [])]
    ),
    FilterCase(
        .userTask,
        "/v2/user-tasks/search",
        #"{"candidateUser":{"$in":[]},"candidateGroup":{}}"#,
        [.element(field: View.userTask.position("candidateUsers"), values: [])]
    ),
    FilterCase(
        .processInstance,
        instances,
        #"{"variables":[{"name":"a","value":"\"K\\u00f6ln\""},{"name":"b","value":{"$in":["{ \"x\": 1.0 }","no JSON"]}}]}"#,
        [
            .related(
                .variable,
                .all([
                    field(.variable, "name", .equal, .text("a")), field(.variable, "value", .equal, .text(#""Köln""#)),
                ])
            ),
            .related(
                .variable,
                .all([
                    field(.variable, "name", .equal, .text("b")),
                    field(.variable, "value", .in, .text(#"{"x":1}"#), .text("no JSON")),
                ])
            ),
        ]
    ),
]

@Suite struct SearchTests {
    @Test(arguments: filters)
    func `a filter means its conditions`(_ example: FilterCase) async throws {
        let gateway = ScriptedGateway()

        try await withAPI(gateway) { client async throws in
            let reply = try await client.send("POST", example.path, #"{"filter":\#(example.filter)}"#)

            #expect(reply.status == 200, "\(reply.text)")
            #expect(gateway.searches == [SearchRequest(view: example.view, filter: .all(example.expected))])
        }
    }

    @Test(
        arguments: [
            (nil, SearchPosition.offset(0), 100), ("{}", .offset(0), 100),
            (#"{"filter":null,"sort":null,"page":null}"#, .offset(0), 100),
            (#"{"page":{"limit":10000}}"#, .offset(0), 10_000),
            (#"{"page":{"from":5,"limit":1}}"#, .offset(5), 1),
            (#"{"page":{"after":""}}"#, .offset(0), 100),
        ] as [(String?, SearchPosition, Int)]
    )
    func `a page has its standard values`(_ body: String?, _ position: SearchPosition, _ limit: Int) async throws {
        let gateway = ScriptedGateway()

        try await withAPI(gateway) { client async throws in
            _ = try await client.send("POST", "/v2/jobs/search", body)

            #expect(gateway.searches == [SearchRequest(view: .job, position: position, limit: limit)])
        }
    }

    @Test func `cursors lead to the pages before and after`() async throws {
        let rows = [3, 4, 5].map { number in
            makeRow(
                .processInstance,
                [
                    "processInstanceKey": .integer(number), "processDefinitionId": .text("ä\(number)"),
                    "startDate": .integer(-number),
                ]
            )
        }
        let page = SearchPage(rows: rows, totalItems: 17, hasMoreTotalItems: true)
        let gateway = ScriptedGateway(.init(page: page))
        let sort = #""sort":[{"field":"processDefinitionId","order":"DESC"},{"field":"endDate"},{"field":"startDate"}]"#

        try await withAPI(gateway) { client async throws in
            let first = try await client.send("POST", instances, "{\(sort)}")
            let answer = try #require(try first.json().objectValue?["page"]?.objectValue)
            let start = try #require(answer["startCursor"]?.stringValue)
            let end = try #require(answer["endCursor"]?.stringValue)
            _ = try await client.send("POST", instances, #"{\#(sort),"page":{"after":"\#(end)","limit":3}}"#)
            _ = try await client.send("POST", instances, #"{\#(sort),"page":{"before":"\#(start)"}}"#)
            let otherOrder = try await client.send("POST", instances, #"{"page":{"after":"\#(end)"}}"#)
            let otherView = try await client.send("POST", "/v2/jobs/search", #"{"page":{"after":"\#(end)"}}"#)

            #expect(answer["totalItems"] == .int(17))
            #expect(answer["hasMoreTotalItems"] == .bool(true))
            #expect(gateway.searches.count == 3)
            #expect(gateway.searches[1].position == .after([.text("ä5"), .null, .integer(-5), .integer(5)]))
            #expect(gateway.searches[1].limit == 3)
            #expect(gateway.searches[2].position == .before([.text("ä3"), .null, .integer(-3), .integer(3)]))
            #expect(otherOrder.status == 400)
            #expect(otherView.status == 400)
        }
    }

    @Test func `an empty page has no cursors`() async throws {
        try await withAPI(ScriptedGateway()) { client async throws in
            let reply = try await client.send("POST", instances)

            let expected = """
                {"items":[],"page":{"totalItems":0,"hasMoreTotalItems":false,"startCursor":null,"endCursor":null}}
                """
            #expect(reply.text == expected)
        }
    }

    @Test(arguments: [
        (#"{"fliter":{}}"#, "field 'fliter'. Use one of 'filter', 'sort', 'page'"),
        (#"{"filter":[]}"#, "An object is required for 'filter', not an array"),
        (#"{"filter":{"stat":"ACTIVE"}}"#, "Unknown field 'filter.stat'"),
        (#"{"filter":{"state":"RUNNING"}}"#, "not 'RUNNING'"),
        (#"{"filter":{"state":{"$in":"ACTIVE"}}}"#, "'filter.state.$in' must be an array, not a string"),
        (#"{"filter":{"state":{"$gt":"ACTIVE"}}}"#, "the operator '$gt'"),
        (#"{"filter":{"state":{"$exists":"yes"}}}"#, "'filter.state.$exists' must be a boolean"),
        (#"{"filter":{"processInstanceKey":7}}"#, "'filter.processInstanceKey' must be a key"),
        (#"{"filter":{"processInstanceKey":"seven"}}"#, "not 'seven'"),
        (#"{"filter":{"processInstanceKey":{"$like":"7"}}}"#, "the operator '$like'"),
        (#"{"filter":{"processDefinitionVersion":"1"}}"#, "'filter.processDefinitionVersion' must be an integer"),
        (
            #"{"filter":{"processDefinitionVersion":1.5}}"#,
            "'filter.processDefinitionVersion' must be an integer from -2147483648 to 2147483647"
        ),
        (#"{"filter":{"hasIncident":"true"}}"#, "'filter.hasIncident' must be a boolean, not a string"),
        (#"{"filter":{"startDate":"2026-02-29T00:00:00Z"}}"#, "not '2026-02-29T00:00:00Z'"),
        (#"{"filter":{"startDate":1}}"#, "'filter.startDate' must be an ISO-8601 date-time, not a number"),
        (#"{"filter":{"tenantId":null}}"#, "'filter.tenantId' must be a string, not null"),
        (#"{"filter":{"variables":{"name":"a"}}}"#, "'filter.variables' must be an array of objects"),
        (#"{"filter":{"variables":[{"value":"1"}]}}"#, "'filter.variables[0].name' must be a string, not nothing"),
        (#"{"filter":{"variables":[{"name":"a","value":1}]}}"#, "'filter.variables[0].value' must be a string"),
        (#"{"filter":{"tags":["ä"]}}"#, "is not a tag"),
        (#"{"filter":{"incidentErrorHashCode":1}}"#, "is not supported"),
        (#"{"filter":{"$or":{}}}"#, "'filter.$or' must be an array of filters, not an object"),
        (
            #"{"filter":{"processDefinitionVersion":2147483648}}"#,
            "must be an integer from -2147483648 to 2147483647, not '2147483648'"
        ),
        (#"{"filter":{"processDefinitionVersion":{"$gt":-2147483649}}}"#, "not '-2147483649'"),
        (#"{"filter":{"processDefinitionVersion":{"$in":[1,3000000000]}}}"#, "not '3000000000'"),
        (#"{"page":{"from":2147483648}}"#, "'page.from' must be an integer from 0 to 2147483647, not '2147483648'"),
        (#"{"filter":{"$or":[{"$or":[{}]}]}}"#, "Unknown field 'filter.$or[0].$or'"),
        (#"{"filter":{"$or":[7]}}"#, "An object is required for 'filter.$or[0]'"),
        (#"{"sort":{}}"#, "'sort' must be an array of objects, not an object"),
        (#"{"sort":[{"field":"tags"}]}"#, "not 'tags'"),
        (#"{"sort":[{"order":"ASC"}]}"#, "'sort[0].field' must be one of"),
        (#"{"sort":[{"field":"state","order":"UP"}]}"#, "'sort[0].order' must be 'ASC' or 'DESC', not 'UP'"),
        (#"{"page":{"limit":0}}"#, "'page.limit' must be an integer from 1 to 10000, not '0'"),
        (#"{"page":{"limit":10001}}"#, "not '10001'"),
        (#"{"page":{"limit":"5"}}"#, "not a string"),
        (#"{"page":{"from":-1}}"#, "'page.from'"),
        (#"{"page":{"from":0,"after":"x"}}"#, "at most one of"),
        (#"{"page":{"after":"???"}}"#, "must be a cursor"),
        (#"{"page":{"after":"AAAA"}}"#, "must be a cursor"),
        (#"{"page":{"size":5}}"#, "Unknown field 'page.size'"),
    ])
    func `a bad search names what is wrong`(_ body: String, _ detail: String) async throws {
        let gateway = ScriptedGateway()

        try await withAPI(gateway) { client async throws in
            let reply = try await client.send("POST", instances, body)

            #expect(reply.status == 400)
            let found = try reply.detail()
            #expect(found.contains(detail), "\(found)")
            #expect(gateway.searches.isEmpty)
        }
    }

    @Test func `the number of conditions is bounded`() async throws {
        let one = #"{"state":"ACTIVE"}"#
        let many = Array(repeating: one, count: 251).joined(separator: ",")

        try await withAPI(ScriptedGateway()) { client async throws in
            let reply = try await client.send("POST", instances, #"{"filter":{"$or":[\#(many)]}}"#)

            #expect(try reply.detail() == "'filter' must have at most 500 conditions")
        }
    }

    @Test func `a list may be as long as programs make it`() async throws {
        let keys = (1...20_000).map { "\"\($0)\"" }.joined(separator: ",")
        let gateway = ScriptedGateway()

        try await withAPI(gateway) { client async throws in
            let body = #"{"filter":{"processInstanceKey":{"$in":[\#(keys)]}}}"#
            let reply = try await client.send("POST", instances, body)
            let tooMany = Array(repeating: "\"a\"", count: 100_001).joined(separator: ",")
            let refused = try await client.send("POST", instances, #"{"filter":{"tenantId":{"$in":[\#(tooMany)]}}}"#)

            #expect(reply.status == 200)
            #expect(gateway.searches.count == 1)
            #expect(
                try refused.detail().contains("'filter.tenantId.$in' must have at most 100000 elements, not 100001")
            )
        }
    }

    @Test func `a sort may name any number of fields, each counts once`() async throws {
        let fields = ["state", "startDate", "endDate", "hasIncident", "tenantId", "businessId", "processInstanceKey"]
        let sort = (0..<30).map { #"{"field":"\#(fields[$0 % fields.count])"}"# }.joined(separator: ",")
        let gateway = ScriptedGateway()

        try await withAPI(gateway) { client async throws in
            let reply = try await client.send("POST", instances, #"{"sort":[\#(sort)]}"#)

            #expect(reply.status == 200)
            #expect(gateway.searches.first?.sort.map(\.field) == fields.map { View.processInstance.position($0) })
        }
    }

    @Test(arguments: [
        ("POST", "/v2/process-instances/search?foo=1", "Unknown query parameter 'foo'"),
        ("POST", "/v2/process-instances/search?truncateValues=true", "Unknown query parameter 'truncateValues'"),
        ("GET", "/v2/process-instances/1?consistency=stale&verbose", "Unknown query parameter 'verbose'"),
        ("POST", "/v2/jobs/activation?consistency=stale", "'consistency'. This operation takes no query parameters"),
        ("GET", "/v2/topology?x=y", "'x'. This operation takes only 'consistency'"),
    ])
    func `a query parameter that an operation does not have is refused`(
        method: String,
        path: String,
        detail: String
    ) async throws {
        try await withAPI(ScriptedGateway()) { client async throws in
            let reply = try await client.send(method, path, method == "GET" ? nil : "{}")

            #expect(reply.status == 400)
            let found = try reply.detail()
            #expect(found.contains(detail), "\(found)")
        }
    }

    @Test(arguments: [
        ("POST", "/v2/variables/search?truncateValues=false&consistency=stale"), ("GET", "/metrics?name=x"),
        ("POST", "/v2/jobs/search?"), ("GET", "/thalweg/v1/live?probe=1"), ("GET", "/v2/topology?&consistency=stale"),
    ])
    func `query parameters that an operation has are taken`(method: String, path: String) async throws {
        try await withAPI(ScriptedGateway()) { client async throws in
            let reply = try await client.send(method, path, method == "GET" ? nil : "{}")

            #expect(reply.status == 200, "\(reply.text)")
        }
    }

    @Test(arguments: [
        (QueryError(.timeLimit, "slow"), 504, "DEADLINE_EXCEEDED"),
        (QueryError(.invalid, "too much"), 400, "INVALID_ARGUMENT"),
        (QueryError(.unavailable, "no leader"), 503, "RESOURCE_EXHAUSTED"),
        (QueryError(.failed, "bug"), 500, "INTERNAL_SERVER_ERROR"),
    ])
    func `a query that fails says how`(_ error: QueryError, _ status: Int, _ title: String) async throws {
        try await withAPI(ScriptedGateway(.init(queryError: error))) { client async throws in
            for (method, path) in [("POST", instances), ("GET", "/v2/process-instances/1")] {
                let reply = try await client.send(method, path)

                #expect(reply.status == status)
                #expect(try reply.title() == title)
            }
        }
    }
}
