import BPMNModel
import ProcessEngine
import Testing

/// Tasks beside the processes, which call activities call.
@Suite struct GlobalTaskTests {
    @Test func `a called global task is done in the place of the call, which may say otherwise`() throws {
        try scenario("global-tasks") { engine in
            let instance = try engine.start("caller", ["a": "1", "b": "2"])
            #expect(try engine.variables(of: instance)["total"] == "3")
            let task = try engine.userTask(instance)
            #expect(task.assignee == "eve")
            #expect(task.priority == 70)
            #expect(task.name == "Approve the order")
            #expect(try engine.element("approve", in: instance).kind == .userTask)

            try engine.send(.completeUserTask(task.key, variables: engine.document([:]), action: nil))
            try engine.work("rules")

            #expect(try engine.instanceState(instance) == .completed)
        }
    }
}
