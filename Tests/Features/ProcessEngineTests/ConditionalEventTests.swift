import ProcessEngine
import Records
import StateStore
import Testing

/// Events that wait until a condition holds.
@Suite struct ConditionalEventTests {
    @Test func `a catch event waits until its condition holds, and for what is missing without an incident`() throws {
        try scenario("conditions") { engine in
            let instance = try engine.start("waiting")
            #expect(try engine.active(instance) == ["wait"])
            try engine.set(["amount": "10"], in: instance)
            #expect(try engine.active(instance) == ["wait"])

            try engine.set(["amount": "11"], in: instance)

            #expect(try engine.active(instance) == ["next"])
            #expect(try engine.active(engine.start("waiting", ["amount": "12"])) == ["next"])
            #expect(try StateDump.count("condition_subscription WHERE elementInstanceKey > 0", engine.state) == 0)
        }
    }

    @Test func `a condition that holds when its activity begins ends it at once, also by an input mapping`() throws {
        try scenario("conditions") { engine in
            for variables in [["x": "11"], ["given": "11"]] {
                let instance = try engine.start("guarded", variables)
                #expect(try engine.active(instance) == ["stopped"])
                #expect(try engine.states(of: "work", in: instance) == [.terminated])
            }
            #expect(try engine.activate("work").isEmpty)
        }
    }

    @Test func `a condition is met once by one change of several variables, and again by the next`() throws {
        try scenario("conditions") { engine in
            let instance = try engine.start("guarded")

            try engine.set(["y": "6", "z": "6"], in: instance)
            #expect(try engine.active(instance) == ["work", "noted"])
            try engine.set(["y": "7"], in: instance)
            #expect(try engine.active(instance) == ["work", "noted", "noted"])

            try engine.set(["y": "7", "other": "1"], in: instance)
            #expect(try engine.active(instance) == ["work", "noted", "noted"])
        }
    }

    @Test func `conditions are asked from the outermost scope inwards`() throws {
        try scenario("conditions") { engine in
            let first = try engine.start("nested")
            try engine.set(["x": "11"], in: first)
            #expect(try engine.active(first) == ["outer", "from-inside"])

            let second = try engine.start("nested")
            try engine.set(["x": "21"], in: second)
            #expect(try engine.active(second) == ["from-outside"])
            #expect(try engine.states(of: "inside", in: second).isEmpty)
        }
    }

    @Test func `a change that a variable further inside hides is not seen, nor one in another scope`() throws {
        try scenario("conditions") { engine in
            let instance = try engine.start("guarded")
            let task = try engine.element("work", in: instance).key
            try engine.set(["y": "6"], in: task, isLocal: true)
            #expect(try engine.active(instance) == ["work", "noted"])

            try engine.set(["y": "8"], in: instance, isLocal: true)

            #expect(try engine.active(instance) == ["work", "noted"])
            let noted = try engine.element("noted", in: instance).key
            try engine.set(["x": "11"], in: noted, isLocal: true)
            #expect(try engine.active(instance) == ["work", "noted"])
        }
    }

    @Test func `what an activity leaves behind meets no condition of its own, but those around it`() throws {
        try scenario("conditions") { engine in
            let instance = try engine.start("guarded")
            try engine.work("work", ["x": "11"])
            #expect(try engine.states(of: "stop", in: instance).isEmpty)
            #expect(try engine.instanceState(instance) == .completed)

            let other = try engine.start("guarded")
            try engine.work("work", ["alarm": "true"])
            #expect(try engine.active(other) == ["alarm", "alarmed"])
        }
    }

    @Test(arguments: [(1, ["next"]), (5, ["next", "note"]), (11, ["stop"])])
    func `an output mapping triggers the boundary events of its own activity`(score: Int, active: [String]) throws {
        try scenario("mapped-conditions") { engine in
            let (task, scope) = (try engine.start("own-task"), try engine.start("own-scope"))

            for type in ["rate", "inspect"] { try engine.work(type, ["score": "\(score)"]) }

            #expect(try engine.active(task).sorted() == active)
            #expect(try engine.variable("risk", in: task) == "\(score)")
            #expect(try engine.active(scope) == [score > 10 ? "fail" : "pass"])
        }
    }

    @Test func `an output mapping triggers catch events and event sub-processes`() throws {
        try scenario("mapped-conditions") { engine in
            let instance = try engine.start("others")

            try engine.work("measure", ["score": "1"])

            #expect(try engine.active(instance).sorted() == ["caught", "report", "watch"])
        }
    }

    @Test func `a filter says which changes count`() throws {
        try scenario("conditions") { engine in
            let instance = try engine.start("filtered")
            try engine.set(["x": "1"], in: instance)
            #expect(try engine.states(of: "made", in: instance).count == 1)
            #expect(try engine.states(of: "changed", in: instance).isEmpty)

            try engine.set(["x": "2"], in: instance)
            try engine.set(["y": "2"], in: instance)

            #expect(try engine.states(of: "made", in: instance).count == 1)
            #expect(try engine.states(of: "changed", in: instance).count == 1)
        }
    }

    @Test func `a condition may win behind an event-based gateway`() throws {
        try scenario("conditions") { engine in
            let instance = try engine.start("first-of")

            try engine.set(["done": "true"], in: instance)

            #expect(try engine.states(of: "good", in: instance) == [.completed])
            #expect(try StateDump.timers(engine.state).isEmpty)
        }
    }

    @Test func `a change in one instance of a loop is looked for in there alone`() throws {
        try scenario("conditions") { engine in
            let instance = try engine.start("wide", ["items": "[1,2,3,4]", "total": "0"])
            let parts = try engine.elements(instance).filter { $0.elementID == "part" }
            let second = try #require(parts[1].scopeKey)
            func seeing(_ scope: Key) throws -> Int {
                try engine.state.conditionSubscriptions(
                    of: "enough",
                    seeing: scope,
                    processInstance: instance,
                    after: Key(0),
                    limit: 10
                ).count
            }
            #expect(try [second, parts[1].key, instance].map(seeing) == [1, 1, 4])

            try engine.set(["item": "11"], in: second, isLocal: true)

            #expect(try engine.states(of: "part", in: instance) == [.activated, .terminated, .activated, .activated])
            #expect(try StateDump.count("condition_scope", engine.state) == 2 * 3)
            try engine.send(.cancelInstance(instance))
            #expect(try StateDump.count("condition_scope", engine.state) == 0)
        }
    }

    @Test(arguments: [1, 3, 100]) func `conditions that are too many for one step are asked in several`(
        steps: Int
    ) throws {
        var limits = EngineLimits()
        limits.conditionsPerStep = 3
        limits.stepsPerCommand = steps
        try scenario("conditions", limits: limits) { engine in
            let instance = try engine.start("wide", ["items": "[1,2,3,4,5,6,7,8]", "total": "0"])

            try engine.set(["total": "5"], in: instance)
            #expect(try engine.active(instance).filter { $0 == "part" }.count == 5)
            try engine.set(["total": "9"], in: instance)
            #expect(try engine.active(instance).filter { $0 == "part" }.count == 1)
            try engine.set(["total": "10"], in: instance)

            #expect(try engine.instanceState(instance) == .completed)
            #expect(try StateDump.count("variable_changes", engine.state) == 0)
        }
    }

    @Test func `what an evaluation takes counts, and what all of it takes has a limit`() throws {
        try scenario { engine in
            let condition = "=count(for i in 1..order return i) &gt; 10"
            try engine.deploy("conditions", replacing: "=order &gt; 10", by: condition)

            #expect(try engine.evaluate(["order": "20000"]).count == 2)
            #expect(engine.lastWork > 50)
            let tooMuch = Command.evaluateConditions(engine.document(["order": "2000000"]))
            #expect(try engine.refusal(of: tooMuch).code == .invalidArgument)
        }
    }

    @Test func `conditions of start events are met by an evaluation, each of them`() throws {
        try scenario("conditions") { engine in
            #expect(try engine.evaluate(["order": "5"]).isEmpty)
            #expect(try engine.evaluate(["order": "11"]).count == 1)

            let both = try engine.evaluate(["order": "21"])

            #expect(both.count == 2)
            for created in both {
                #expect(try engine.active(created.instanceKey) == ["serve"])
                #expect(try engine.variables(of: created.instanceKey) == ["order": "21"])
            }
        }
    }

    @Test func `a new version takes the conditions over, and an old one is asked by its key`() throws {
        try scenario("conditions") { engine in
            let old = try #require(try engine.evaluate(["order": "11"]).first?.definitionKey)
            try engine.deploy("conditions", replacing: "=order &gt; 10", by: "=order &gt; 15")

            #expect(try engine.evaluate(["order": "11"]).isEmpty)
            #expect(try engine.evaluate(["order": "11"], definition: old).map(\.definitionKey) == [old])
            let unknown = Command.evaluateConditions(.init(), definitionKey: Key(999))
            #expect(try engine.refusal(of: unknown).code == .notFound)
        }
    }
}

extension EngineHarness {
    fileprivate func set(_ variables: [String: String], in scope: Key, isLocal: Bool = false) throws {
        try send(.setVariables(scope: scope, variables: document(variables), isLocal: isLocal))
    }

    fileprivate func evaluate(
        _ variables: [String: String],
        definition: Key? = nil
    ) throws -> [Answer.ConditionsEvaluated.Instance] {
        let answer = try send(.evaluateConditions(document(variables), definitionKey: definition))
        return try #require(answer?.evaluation).instances
    }
}
