import Basics
import ProcessEngine
import Records
import StateStore
import Testing

/// Files that are deployed beside models, and `zeebe:linkedResources`.
@Suite struct LinkedResourceTests {
    private func script(_ tag: String) -> DeploymentResource {
        DeploymentResource(name: "a.rpa", content: Array(#"{"id":"robot","versionTag":"\#(tag)"}"#.utf8))
    }

    /// Expects that the job of a new instance links this file.
    private func expectLink(_ process: String, to file: FileVersionRecord, _ engine: EngineHarness) throws {
        _ = try engine.start(process)
        let headers = String(decoding: try engine.job("run").customHeaders, as: UTF8.self)
        let link = #"{\"resourceKey\":\"\#(file.key.rawValue)\",\"resourceType\":\"RPA\",\"linkName\":\"script\"}"#
        #expect(headers == #"{"linkedResources":"[\#(link)]"}"#, "\(process)")
    }

    @Test func `a job names the latest version of a resource, or the one with its tag`() throws {
        try scenario("linked-resources") { engine in
            let files = try ["one", "two", "two"].flatMap { try engine.deploy([script($0)]).files }

            try #require(files.map(\.version) == [1, 2, 2])
            try expectLink("latest", to: files[1], engine)
            try expectLink("tagged", to: files[0], engine)
        }
    }

    @Test func `a missing resource is an incident until it is deployed`() throws {
        try scenario("linked-resources") { engine in
            let incident = try engine.incident(try engine.start("latest"))
            #expect(incident.type == .resourceNotFound)

            try engine.deploy([script("one")])
            try engine.resolve(incident.key)

            #expect(try engine.activate("run").count == 1)
        }
    }

    @Test func `a process is bound to the resource that was deployed with it`() throws {
        try scenario { engine in
            let model = try EngineHarness.resource("linked-deployment")
            let refusal = try engine.refusal(of: .deploy(resources: [model], tenantID: defaultTenantID))
            #expect(refusal.reason.contains("'robot' is not in the same deployment"))
            let first = try #require(try engine.deploy([model, script("one")]).files.first)
            let second = try #require(try engine.deploy([script("two")]).files.first)
            try expectLink("bound", to: first, engine)

            for _ in 1...2 { #expect(try engine.deploy([script("two"), model]).processes.map(\.version) == [2]) }

            try expectLink("bound", to: second, engine)
        }
    }

    @Test func `deleting a resource brings back the version before, and its number is not used again`() throws {
        try scenario("linked-resources") { engine in
            let files = try ["one", "two"].flatMap { try engine.deploy([script($0)]).files }

            try engine.send(.deleteResource(files[1].key))

            try expectLink("latest", to: files[0], engine)
            #expect(try engine.state.resource(files[1].key) == nil)
            #expect(try engine.refusal(of: .deleteResource(files[1].key)).code == .notFound)
            #expect(try engine.deploy([script("two")]).files.map(\.version) == [3])
        }
    }

    @Test func `a repeated deployment is answered with the same files`() throws {
        try scenario { engine in
            let resources = [script("one"), try EngineHarness.resource("linked-deployment")]
            let command = Command.deploy(resources: resources, tenantID: defaultTenantID)
            let first = try engine.send(command, idempotencyKey: "a")
            try engine.deploy([script("two")])

            #expect(try engine.send(command, idempotencyKey: "a") == first)
        }
    }

    @Test(arguments: [["a.rpa"], ["a.dmn"], ["a.form"], ["a.txt", "a.txt"]])
    func `scripts, decisions and forms without an id, and two files with one id, are refused`(names: [String]) throws {
        try scenario { engine in
            let resources = names.map { DeploymentResource(name: $0, content: Array("{}".utf8)) }

            let refusal = try engine.refusal(of: .deploy(resources: resources, tenantID: defaultTenantID))

            #expect(refusal.code == .invalidArgument && refusal.reason.contains(names[0]))
        }
    }
}
