import ProcessEngine
import StateStore
import Testing

/// Gateways that take every flow whose condition holds, and join the tokens that can still arrive.
@Suite struct InclusiveGatewayTests {
    @Test func `all flows whose condition holds are taken, and joined once`() throws {
        try scenario("inclusive") { engine in
            let instance = try engine.start("lunch", ["a": "true", "b": "true"])
            #expect(try engine.active(instance) == ["a", "b"])

            try engine.work("b")
            #expect(try engine.active(instance) == ["a"])
            try engine.work("a")

            #expect(try engine.active(instance) == ["after"])
            #expect(try engine.states(of: "join", in: instance) == [.completed])
            try engine.work("after")
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `the default flow is taken when no condition holds, and nothing else is waited for`() throws {
        try scenario("inclusive") { engine in
            let instance = try engine.start("lunch", ["a": "false", "b": "false"])
            #expect(try engine.active(instance) == ["c"])

            try engine.work("c")

            #expect(try engine.active(instance) == ["after"])
        }
    }

    @Test func `a gateway goes on when what it waited for takes another way`() throws {
        try scenario("inclusive") { engine in
            let instance = try engine.start("lunch", ["a": "true", "b": "true"])
            try engine.work("a")
            #expect(try engine.active(instance) == ["b"])

            try engine.throwError(engine.job("b").key, "burnt")

            #expect(try engine.active(instance) == ["after"])
        }
    }

    @Test func `a flow that was taken twice goes on twice`() throws {
        try scenario("inclusive") { engine in
            let instance = try engine.start("twice")
            try engine.work("one")
            try engine.work("two")
            #expect(try engine.active(instance) == ["three"])

            try engine.work("three")

            #expect(try engine.active(instance) == ["then", "then"])
            for job in try engine.activate("then") { try engine.complete(job.key) }
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `a gateway in a loop does not wait for itself`() throws {
        try scenario("inclusive") { engine in
            let instance = try engine.start("loop", ["more": "true"])
            for _ in 0..<3 { try engine.work("work") }
            #expect(try engine.active(instance) == ["work"])

            try engine.work("work", ["more": "false"])

            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test(arguments: [false, true]) func `of two gateways that wait for each other one begins`(cross: Bool) throws {
        try scenario("inclusive") { engine in
            let instance = try engine.start("circle", ["cross": "\(cross)"])
            #expect(try engine.active(instance) == ["l"])

            try engine.work("l")

            #expect(try engine.active(instance) == ["r"])
            try engine.work("r", ["cross": "false"])
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `a gateway waits for what waits at the one before it`() throws {
        try scenario("inclusive") { engine in
            let instance = try engine.start("behind")
            try engine.work("z")
            try engine.work("x")
            #expect(try engine.active(instance) == ["y"])

            try engine.work("y")

            #expect(try engine.active(instance) == ["last"])
            #expect(try engine.states(of: "far", in: instance) == [.completed])
        }
    }

    @Test func `in a loop, the join of an inner block comes before that of the block around it`() throws {
        try scenario("inclusive") { engine in
            let instance = try engine.start("nested")

            try engine.work("beside")

            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.states(of: "inner-join", in: instance) == [.completed])
            #expect(try engine.states(of: "outer-join", in: instance) == [.completed])
        }
    }

    @Test func `a gateway without a condition that holds has an incident and tries again`() throws {
        try scenario("inclusive") { engine in
            let instance = try engine.start("strict", ["a": "false", "b": "false"])
            let incident = try engine.incident(instance)
            #expect(incident.type == .condition)

            let variables = engine.document(["b": "true"])
            try engine.send(.setVariables(scope: instance, variables: variables, isLocal: false))
            try engine.resolve(incident.key)

            #expect(try engine.active(instance) == ["q"])
        }
    }

    /// Chains that are cut anywhere must not hide what is on its way.
    @Test(arguments: 1...4) func `flows in many turns are joined once`(steps: Int) throws {
        var limits = EngineLimits()
        limits.stepsPerCommand = steps
        try scenario("inclusive", limits: limits) { engine in
            let instance = try engine.start("lunch", ["a": "true", "b": "true"])
            let jobs = [try engine.job("a"), try engine.job("b")]
            engine.continuesChains = false

            for job in jobs { try engine.complete(job.key) }
            try engine.continueChains()

            #expect(try engine.active(instance) == ["after"])
            #expect(try engine.states(of: "join", in: instance) == [.completed])
        }
    }
}
