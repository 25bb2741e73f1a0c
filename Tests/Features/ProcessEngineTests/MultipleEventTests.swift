import ProcessEngine
import Records
import StateStore
import Testing

@Suite struct MultipleEventTests {
    @Test(arguments: 0..<4) func `the first of several events is enough, and closes the others`(choice: Int) throws {
        try scenario("multiple-events") { engine in
            let instance = try engine.start("first", ["key": "\"k\""])

            try Self.happen(choice, to: instance, engine)

            #expect(try engine.active(instance) == ["next"])
            #expect(try StateDump.subscriptions(engine.state).isEmpty)
            #expect(try StateDump.timers(engine.state).isEmpty)
        }
    }

    private static func happen(_ choice: Int, to instance: Key, _ engine: EngineHarness) throws {
        switch choice {
        case 0: try engine.publish("go", key: "k", ["told": "1"])
        case 1: try engine.broadcast("alarm", ["heard": "2"])
        case 2: try engine.pass(minutes: 60)
        default:
            let variables = engine.document(["ready": "true"])
            try engine.send(.setVariables(scope: instance, variables: variables, isLocal: false))
        }
    }

    @Test(arguments: [[0, 1, 2, 3], [3, 2, 1, 0], [1, 3, 0, 2]])
    func `of parallel events all have to happen, and what they bring arrives together`(order: [Int]) throws {
        try scenario("multiple-events") { engine in
            let instance = try engine.start("all", ["key": "\"k\""])

            for choice in order {
                #expect(try engine.active(instance) == ["both"])
                try Self.happen(choice, to: instance, engine)
            }

            #expect(try engine.active(instance) == ["then"])
            let variables = try engine.variables(of: instance)
            #expect(variables == ["key": "\"k\"", "told": "1", "heard": "2", "ready": "true"])
        }
    }

    @Test func `any of several events starts a process`() throws {
        try scenario("multiple-events") { engine in
            try engine.publish("begin")
            try engine.broadcast("alarm")

            #expect(try engine.instances(of: "begun").count == 2)
        }
    }

    @Test func `a boundary event with several events is triggered by each of them`() throws {
        try scenario("multiple-events") { engine in
            let instance = try engine.start("guarded", ["key": "\"k\""])

            try engine.publish("go", key: "k")
            try engine.broadcast("alarm")

            #expect(try engine.active(instance) == ["work", "noted", "noted"])
            try engine.work("work")
            #expect(try StateDump.subscriptions(engine.state).isEmpty)
        }
    }

    @Test func `an event throws signals besides a message, or besides ending all around`() throws {
        try scenario("multiple-events") { engine in
            let listener = try engine.start("first", ["key": "\"k\""])
            let instance = try engine.start("told")
            #expect(try engine.active(listener) == ["next"])
            #expect(try engine.instances(of: "begun").count == 1)
            #expect(try engine.active(instance) == ["tell", "beside"])

            try engine.work("send")

            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.states(of: "beside", in: instance) == [.terminated])
            #expect(try engine.instances(of: "begun").count == 3)
        }
    }

    @Test(arguments: ["A", "B", "C"])
    func `one event catches several errors beside its timer`(code: String) throws {
        try scenario("parallel-events") { engine in
            let instance = try engine.start("either")

            try engine.throwError(try engine.job("risky").key, code)

            #expect(try engine.active(instance) == [code == "C" ? "risky" : "rescue"])
        }
    }
}
