import Foundation
import ProcessEngine
import StateStore
import Testing

/// A call with the binding `deployment` goes to what was sent together with it, changed or not.
@Suite struct DeploymentBindingTests {
    private static func file(_ name: String, _ text: String = "first") throws -> DeploymentResource {
        var resource = try EngineHarness.resource(name)
        let content = String(decoding: resource.content, as: UTF8.self)
        resource.content = Array(content.replacingOccurrences(of: ">first<", with: ">\(text)<").utf8)
        return resource
    }

    private static func versions(_ deployment: Answer.Deployment) -> [Int32] { deployment.processes.map(\.version) }

    private static func calledVersion(_ engine: EngineHarness, _ parent: String) throws -> Int32? {
        let known = try engine.instances(of: "bound-child").count
        _ = try engine.start(parent, ["name": "\"bound-child\""])
        let called = try engine.instances(of: "bound-child")
        #expect(called.count == known + 1)
        return try called.last.flatMap { try engine.state.definition($0.definitionKey)?.version }
    }

    @Test func `an unchanged file gets a new version with a changed one that it is bound to`() throws {
        try scenario { (engine: EngineHarness) throws in
            let first = try engine.deploy([Self.file("bound-parent"), Self.file("bound-child")])
            let same = try engine.deploy([Self.file("bound-parent"), Self.file("bound-child")])
            #expect(Self.versions(first) == [1, 1])
            #expect(same.processes == first.processes)
            #expect(try Self.calledVersion(engine, "bound-parent") == 1)

            let newParent = try engine.deploy([Self.file("bound-parent", "second"), Self.file("bound-child")])
            #expect(Self.versions(newParent) == [2, 2])
            #expect(try Self.calledVersion(engine, "bound-parent") == 2)

            let newChild = try engine.deploy([Self.file("bound-child", "second"), Self.file("bound-parent", "second")])
            #expect(Self.versions(newChild) == [3, 3])
            #expect(try Self.calledVersion(engine, "bound-parent") == 3)

            try engine.deploy([Self.file("bound-child", "third")])
            #expect(try Self.calledVersion(engine, "bound-parent") == 3, "what came alone is in no call's deployment")
        }
    }

    @Test func `a file that is bound to nothing new keeps its version`() throws {
        try scenario { (engine: EngineHarness) throws in
            try engine.deploy([Self.file("bound-other"), Self.file("bound-child")])

            let changed = try engine.deploy([Self.file("bound-other", "second"), Self.file("bound-child")])

            #expect(Self.versions(changed) == [2, 1])
            #expect(try Self.calledVersion(engine, "bound-other") == 1)
        }
    }

    @Test func `an expression may call any of them, so it is bound to all`() throws {
        try scenario { (engine: EngineHarness) throws in
            let files = try [Self.file("bound-by-expression"), Self.file("bound-child"), Self.file("service-task")]
            try engine.deploy(files)

            let changed = try engine.deploy([files[0], files[1], Self.file("bound-other")])

            #expect(Self.versions(changed) == [2, 2, 1])
            #expect(try Self.calledVersion(engine, "bound-by-expression") == 2)
        }
    }

    @Test func `a new version of an unchanged file needs no second copy of it`() throws {
        try scenario { (engine: EngineHarness) throws in
            try engine.deploy([Self.file("bound-parent"), Self.file("bound-child")])
            try engine.deploy([Self.file("bound-parent", "second"), Self.file("bound-child")])

            for state in [engine.cluster.state, engine.instances.state] {
                #expect(try StateDump.count("resource", state) == 3)
                #expect(try StateDump.count("process_definition", state) == 4)
            }
        }
    }

    @Test func `a bound process that is not in the deployment is refused by name`() throws {
        try scenario { (engine: EngineHarness) throws in
            try engine.deploy([Self.file("bound-child")])

            let rejection = #expect(throws: Rejection.self) { try engine.deploy([Self.file("bound-parent")]) }

            #expect(rejection?.code == .invalidArgument)
            #expect(rejection?.reason.contains("'bound-child'") == true)
            #expect(rejection?.reason.contains("'call'") == true)
            #expect(try engine.state.latestDefinition(processID: "bound-parent", tenantID: defaultTenantID) == nil)
        }
    }
}
