import Foundation
import JSON
import ProcessKit
import Testing

/// Parts of the API that only a real server can show together: routes, engine and the SQL of searches.
@Suite struct DialectTests {
    static let models = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent().appending(path: "Features/ProcessEngineTests/Models").path

    @Test(arguments: ["1", "2"]) func `a worker fetches the resource that its job links`(groups: String) async throws {
        try await TestServer.with { server in
            try await server.start(["--groups", groups])
            let (script, bytes) = (Array(#"{"id":"robot"}"#.utf8), Array(UInt8.min...UInt8.max))
            let answer = try await server.call(.deployment([("a.rpa", script), ("logo.png", bytes)]))
            try await server.deploy("\(Self.models)/linked-resources.bpmn")

            for _ in 1...2 {
                _ = try await server.create("latest")
                let job = try #require(try await server.activate("run").first)
                let links = try JSONParser.parse(job["customHeaders"].text("linkedResources"))
                let key = try #require(links.arrayValue?.first).text("resourceKey")
                #expect(try await server.send(.get("/v2/resources/\(key)/content")).body == script)
            }

            let logo = try #require(answer["deployments"].arrayValue?.last)["resource"].text("resourceKey")
            #expect(try await server.send(.get("/v2/resources/\(logo)/content/binary")).body == bytes)
            #expect(try await server.send(.get("/v2/resources/\(logo)/content")).status == 406)
            #expect(try await server.search("resources", "{}").map { $0.text("resourceId") } == ["robot", "logo.png"])
        }
    }

    @Test func `unique business ids are switched on, and wrong settings are refused`() async throws {
        try await TestServer.with { server in
            try await server.start()
            try await server.deploy("\(Self.models)/service-task.bpmn")
            let options = "/thalweg/v1/engine-options"
            let creation = HTTPRequest.post(
                "/v2/process-instances",
                #"{"processDefinitionId":"service-task","businessId":"7"}"#
            )
            #expect(try await server.call(.get(options))["uniqueBusinessIds"].boolValue == false)

            _ = try await server.send(.put(options, JSONValue(members: ["uniqueBusinessIds": .bool(true)])))

            #expect(try await server.call(.get(options))["uniqueBusinessIds"].boolValue == true)
            #expect([try await server.send(creation).status, try await server.send(creation).status] == [200, 409])
            for (path, body) in [
                ("cluster-variables/global", #"{"name":"a b","value":1}"#),
                ("cluster-variables/global", #"{"name":"a"}"#),
                ("cluster-variables/global", #"{"name":"a","value":1,"metadata":{"b":[]}}"#),
                ("cluster-variables/global", #"{"name":"a","value":1,"kind":"SECRET_REFERENCE"}"#),
                ("cluster-variables/tenants/%zz", #"{"name":"a","value":1}"#),
                ("global-task-listeners", #"{"id":"a","type":"a","eventTypes":["start"]}"#),
                ("global-task-listeners", #"{"id":"a","type":"a","eventTypes":["all"],"priority":101}"#),
            ] {
                #expect(try await server.send(.post("/v2/\(path)", body)).status == 400, "\(body)")
            }
            #expect(try await server.send(.get("/v2/cluster-variables/global/a")).status == 404)
        }
    }

    @Test func `subscriptions include start events, and wait states are found by their type`() async throws {
        try await TestServer.with { server in
            try await server.start()
            try await server.deploy("\(Self.models)/rules.bpmn")
            _ = try await server.create("nested")
            _ = try await server.create("arrivals", variables: #"{"key":"k"}"#)

            let all = try await server.search("message-subscriptions", #"{"processDefinitionVersion":1}"#)
            let starts = try await server.search("message-subscriptions", #"{"messageSubscriptionType":"START_EVENT"}"#)

            #expect(all.map { $0.text("messageName") } == ["a", "b", "go"])
            #expect(all.allSatisfy { !$0.text("lastUpdatedDate").isEmpty && !$0.text("processDefinitionKey").isEmpty })
            #expect(starts.map { $0.text("elementId") } == ["by-a", "by-b"])
            for (filter, limit, expected) in [
                (#""MESSAGE""#, 1, ["gateway"]), (#""TIMER""#, 2, ["scope", "gateway"]), (#""USER_TASK""#, 9, []),
                (#"{"$in":["JOB","SIGNAL"]}"#, 9, ["first", "first", "gateway"]),
            ] {
                let filter = #"{"waitStateType":\#(filter)}"#
                let found = try await server.search("element-instances/wait-states", filter, limit: limit)
                #expect(found.map { $0.text("elementId") } == expected, "\(filter)")
            }
        }
    }

    @Test func `an instance gets a business id, and is suspended with what it called`() async throws {
        try await TestServer.with { server in
            try await server.start()
            try await server.deploy("\(Self.models)/call.bpmn")
            let key = try await server.create("call")

            try await server.call(.post("/v2/process-instances/\(key)/business-id-assignment", #"{"businessId":"b"}"#))
            _ = try await server.client(["suspend", key, "--include-called"])

            #expect(try await server.search("process-instances", #"{"businessId":"b"}"#).count == 1)
            #expect(try await server.search("process-instances", #"{"state":"SUSPENDED"}"#).count == 2)
        }
    }

    @Test func `a batch operation suspends instances with what they called`() async throws {
        try await TestServer.with { server in
            try await server.start()
            try await server.deploy("\(Self.models)/call.bpmn")
            _ = try await server.create("call")

            let filter = #"{"filter":{"processDefinitionId":"call"}}"#
            try await server.call(.post("/v2/process-instances/suspension?includeCalled=true", filter))

            _ = try await eventually("two suspended instances") {
                try await server.search("process-instances", #"{"state":"SUSPENDED"}"#).count == 2 ? true : nil
            }
        }
    }

    @Test func `an operator finds, reads, moves and migrates an instance, and deletes its old version`() async throws {
        try await TestServer.with { server in
            try await server.start()
            func run(_ arguments: String...) async throws -> String {
                let result = try await server.client(arguments)
                #expect(result.isSuccess, "\(arguments): \(result)")
                return result.output
            }
            func deploy(_ path: String) async throws -> String {
                let deployed = try #require(try await server.deploy(path)["deployments"].arrayValue?.first)
                return deployed["processDefinition"].text("processDefinitionKey")
            }
            let (model, copy) = ("\(Self.models)/two-tasks.bpmn", "\(server.folder)/two-tasks.bpmn")
            try (String(contentsOfFile: model, encoding: .utf8) + " ").write(
                toFile: copy,
                atomically: false,
                encoding: .utf8
            )
            let old = try await deploy(model)
            let key = try await server.create("two-tasks", variables: #"{"order":31}"#)
            let new = try await deploy(copy)

            #expect(try await run("instances", "--variable", "order=31").contains(key))
            #expect(try await !run("instances", "--variable", "order=32").contains(key))
            // The oldest job stays open while a younger one comes and goes.
            _ = try await run("modify", key, "--activate", "second")
            _ = try await server.complete(try await server.activateOne("two"))
            let shown = try await run("instance", key, "--limit", "1")
            #expect(shown.contains("job one, no worker has it") && shown.contains("→ end"))

            _ = try await run("migrate", key, "--to", new, "--map", "first")
            #expect(try await run("processes", "show", "two-tasks").contains(old))
            _ = try await run("processes", "delete", old)
            #expect(try await run("processes").contains("two-tasks"))
            _ = try await run("cancel", key)
            #expect(try await run("instance", key, "--watch").contains("TERMINATED"))
        }
    }

    @Test func `a refused deployment shows every fault on a line of its own`() async throws {
        try await TestServer.with { server in
            try await server.start()
            let tasks = (1...40).map { "<serviceTask id='t\($0)'/>" }.joined()
            let model = """
                <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL">
                <process id="p" isExecutable="true"><startEvent id="s"/>\(tasks)</process></definitions>
                """
            let path = "\(server.folder)/faulty.bpmn"
            try model.write(toFile: path, atomically: false, encoding: .utf8)

            let result = try await server.client(["deploy", path])

            #expect(result.errors.split(separator: "\n").count { $0.contains("faulty.bpmn:2:") } == 40)
        }
    }

    @Test func `a trial run stops after its element, and is deleted with its definition`() async throws {
        try await TestServer.with { server in
            try await server.start()
            try await server.deploy("\(Self.models)/rules.bpmn")
            let other = try await server.create("deep")
            try await server.call(.post("/v2/process-instances/\(other)/cancellation"))
            let body = #"{"processDefinitionId":"nested","runtimeInstructions":[{"afterElementId":"s3"}]}"#
            let created = try await server.call(.post("/v2/process-instances", body))
            let key = created.text("processInstanceKey")
            #expect(try await server.instanceState(key) == "TERMINATED")

            let path = "/v2/resources/\(created.text("processDefinitionKey"))/deletion"
            try await server.call(.post(path, #"{"deleteHistory":true}"#))

            _ = try await eventually("a deleted instance") {
                try await server.send(.get("/v2/process-instances/\(key)")).status == 404 ? true : nil
            }
            #expect(try await server.instanceState(other) == "TERMINATED")
        }
    }
}
