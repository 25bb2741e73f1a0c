import ProcessEngine
import StateStore
import Testing

/// Changes of running instances in which something is done more than once, chosen or can be undone.
@Suite struct RepeatedChangeTests {
    @Test func `what is inside of a loop is moved there, not activated`() throws {
        try scenario("repeated-scope") { engine in
            let instance = try engine.start("repeated-scope", ["items": "[1,2]"])
            let first = try #require(try engine.activate("a").first)
            let command = Command.modifyInstance(instance, .init(activate: [.init("b")]))
            let refusal = try engine.refusal(of: command)
            #expect(refusal.code == .invalidArgument && refusal.reason.contains("'each'"))

            let move = MoveInstruction(.instance(first.elementInstanceKey), to: "b", ancestor: .sourceParent)
            try engine.modify(instance, move: [move])
            let job = try engine.job("b")
            #expect(job.variables.entries.first { $0.name == "item" }?.value == [0x31])
            try engine.modify(instance, move: [.init(.element("a"), to: "b", ancestor: .inferred)])
            try engine.complete(job.key)
            #expect(try engine.active(instance).filter { $0 == "b" }.count == 1)
            try engine.work("b")

            #expect(try engine.active(instance) == ["after"])
        }
    }

    @Test func `an activity that is done more than once is moved as a whole`() throws {
        try scenario("multi-instance") { engine in
            let instance = try engine.start("each", ["items": "[1,2,3]", "key": "1"])

            try engine.modify(instance, move: [.init(.element("task"), to: "after")])

            #expect(try engine.active(instance) == ["after"])
            #expect(try engine.activate("work").isEmpty)
            #expect(try StateDump.count("loop", engine.state) == 0)
        }
    }

    @Test func `a loop goes on in the target, of the same kind`() throws {
        try scenario("multi-instance") { engine in
            let instance = try engine.start("each", ["items": "[1,2]", "key": "1"])
            let jobs = try engine.activate("work")
            let other = try engine.version(
                of: "multi-instance",
                [
                    (
                        "<bpmn:multiInstanceLoopCharacteristics>",
                        "<bpmn:multiInstanceLoopCharacteristics isSequential=\"true\">"
                    )
                ]
            )
            let refusal = try engine.refusalToMigrate(instance, to: other, ["task": "task"])
            #expect(refusal.reason.contains("in a sequential loop, not in a parallel loop"))
            let target = try engine.version(of: "multi-instance", [("\"task\"", "\"job\"")])

            try engine.migrate(instance, to: target, ["task": "job", "stopped": "stopped"])
            #expect(try StateDump.subscriptions(engine.state).count == 1)
            for (number, job) in jobs.enumerated() { try engine.complete(job.key, ["result": "\(number + 5)"]) }

            #expect(try engine.active(instance) == ["after"])
            #expect(try engine.variables(of: instance)["results"] == "[5,6]")
        }
    }

    @Test func `a loop whose instance is suspended goes round when it is resumed`() throws {
        var limits = EngineLimits()
        limits.stepsPerCommand = 2
        try scenario("multi-instance", limits: limits) { engine in
            engine.continuesChains = false
            let instance = try engine.start("each", ["items": "[1,2,3,4,5]", "key": "1"])
            try engine.continueChains(limit: 2)
            let created = try engine.activate("work").count
            try engine.send(.suspendInstance(instance))
            try engine.continueChains()
            #expect(try engine.activate("work").isEmpty)

            try engine.send(.resumeInstance(instance))
            try engine.continueChains()

            #expect(created < 5)
            #expect(try engine.activate("work").count == 5 - created)
        }
    }

    @Test(arguments: [true, false]) func `what has completed can be undone if it was mapped`(isMapped: Bool) throws {
        try scenario("compensation") { engine in
            let instance = try engine.start("trip", ["guests": "[]"])
            try engine.work("book")
            let target = try engine.version(of: "compensation", [("\"flight\"", "\"plane\"")])
            var mappings = ["stay": "stay", "hotel": "hotel"]
            if isMapped { mappings["flight"] = "plane" }

            try engine.migrate(instance, to: target, mappings)
            try engine.work("book")

            let undone = Set(try engine.activate("undo").map(\.elementID))
            #expect(undone.contains("undo-flight") == isMapped)
            #expect(undone.contains("undo-hotel"))
        }
    }

    @Test func `an ad-hoc sub-process takes no elements from a modification`() throws {
        try scenario("ad-hoc") { engine in
            let instance = try engine.start("help", ["wanted": "[\"search\"]"])

            let refusal = try engine.refusal(of: .modifyInstance(instance, .init(activate: [.init("ask")])))
            #expect(refusal.reason.contains("'tools'"))
            try engine.modify(instance, move: [.init(.element("search"), to: "ask", ancestor: .sourceParent)])

            #expect(try engine.activate("ask").count == 1)
            #expect(try engine.activate("search").isEmpty)
        }
    }
}
