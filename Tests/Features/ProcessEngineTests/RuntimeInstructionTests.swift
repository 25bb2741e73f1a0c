import Basics
import ProcessEngine
import Records
import StateStore
import Testing

/// Instances that are terminated after a chosen element.
@Suite struct RuntimeInstructionTests {
    private func creation(endingAfter id: String) -> Command.CreateInstance {
        var command = Command.CreateInstance(definition: .processID("nested", version: nil))
        command.lastElementIDs = [id]
        return command
    }

    @Test func `an instance is terminated when the whole element has completed, also after a restart`() throws {
        try scenario("rules") { engine in
            let instance = try engine.create(creation(endingAfter: "first"))
            let other = try engine.start("nested")
            try engine.instances.restart(EngineEnvironment(modelReader: TestModelReader()))

            for job in try engine.activate("first") { try engine.complete(job.key) }

            #expect(try engine.instanceState(instance) == .terminated)
            #expect(try engine.states(of: "second", in: instance).isEmpty)
            #expect(try engine.active(other) == ["scope", "second"])
        }
    }

    @Test(arguments: ["first", "scope", "late"])
    func `an element that is interrupted counts too`(id: String) throws {
        try scenario("rules") { engine in
            let instance = try engine.create(creation(endingAfter: id))

            try engine.pass(minutes: 60)

            #expect(try engine.instanceState(instance) == .terminated)
            #expect(try engine.states(of: "rescue", in: instance).isEmpty)
        }
    }

    @Test func `an instruction follows a migration, and goes with its instance`() throws {
        try scenario("rules") { engine in
            let instances = try ["first", "rescue"].map { try engine.create(creation(endingAfter: $0)) }
            try engine.deploy("rules", replacing: "first", by: "renamed")
            let target = try #require(try engine.state.latestDefinition(processID: "nested", tenantID: defaultTenantID))
            try engine.migrate(instances[0], to: target.key, ["scope": "scope", "first": "renamed"])

            for job in try engine.activate("first") { try engine.complete(job.key) }
            try engine.work("second")

            #expect(try instances.map { try engine.instanceState($0) } == [.terminated, .completed])
            #expect(try StateDump.count("runtime_instruction", engine.state) == 0)
        }
    }

    @Test func `an unknown element is refused`() throws {
        try scenario("rules") { engine in
            let refusal = try engine.refusal(of: .createInstance(creation(endingAfter: "nowhere")))

            #expect(refusal.code == .invalidArgument && refusal.reason.contains("'nowhere'"))
        }
    }
}
