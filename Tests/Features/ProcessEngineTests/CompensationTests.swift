import Basics
import ProcessEngine
import StateStore
import Testing

/// Undoing what has completed.
@Suite struct CompensationTests {
    private static func limits(steps: Int) -> EngineLimits {
        var limits = EngineLimits()
        limits.stepsPerCommand = steps
        return limits
    }

    /// Books a trip for two guests, which is then undone.
    private static func trip(_ engine: EngineHarness, _ variables: [String: String] = [:]) throws -> Key {
        let instance = try engine.start("trip", ["guests": "[1,2]", "why": "\"rain\""].merging(variables) { $1 })
        try engine.work("book")
        try engine.work("book")
        return instance
    }

    @Test(arguments: [1, 2, 3, 500], [false, true])
    func `all handlers of the scope and of completed sub-processes begin at once, and the event waits for them`(
        steps: Int,
        hasOldRules: Bool
    ) throws {
        try scenario("compensation", limits: Self.limits(steps: steps), hasOldRules: hasOldRules) { engine in
            let instance = try Self.trip(engine)

            let jobs = try engine.activate("undo")
            #expect(jobs.map(\.elementID) == ["undo-flight", "undo-hotel", "undo-car", "undo-car"])
            #expect(jobs[0].variables.entries.first { $0.name == "reason" }?.value == Array("\"rain\"".utf8))
            #expect(try engine.states(of: "flight-undone", in: instance) == [.completed])
            for job in jobs {
                #expect(try engine.states(of: "undo-all", in: instance) == [.activated])
                try engine.complete(job.key, ["fee": "3"])
            }

            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.variables(of: instance)["total"] == "3")
        }
    }

    @Test(arguments: [1, 500]) func `who listens to a compensation event is asked before the handler`(steps: Int) throws
    {
        try scenario("compensation-listeners", limits: Self.limits(steps: steps)) { engine in
            let instance = try engine.start("flight")
            #expect(try engine.active(instance) == ["stay", "regret"])
            #expect(try engine.activate("undo").isEmpty)

            try engine.work("why", ["reason": "\"rain\""])

            #expect(try engine.active(instance) == ["stay", "cancel"])
            try engine.work("undo")
            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.variables(of: instance)["reason"] == "\"rain\"")
        }
    }

    @Test func `one activity can be undone alone, as often as it completed, and nothing is undone twice`() throws {
        try scenario("compensation") { engine in
            let instance = try engine.start("trip", ["guests": "[]", "one": "true", "again": "true"])
            try engine.work("book")
            try engine.work("book", ["again": "false"])
            try engine.work("book")

            let jobs = try engine.activate("undo")
            #expect(jobs.map(\.elementID) == ["undo-flight", "undo-flight"])
            for job in jobs { try engine.complete(job.key) }
            #expect(try engine.active(instance) == ["after"])

            try engine.work("after")
            #expect(try engine.job("undo").elementID == "undo-hotel")
        }
    }

    @Test func `a sub-process undoes its own, and nothing that is active`() throws {
        try scenario("compensation") { engine in
            let instance = try engine.start("own")
            #expect(try engine.active(instance) == ["inner", "active"])
            #expect(try engine.states(of: "undo-inner", in: instance) == [.completed])

            try engine.work("book")
            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.states(of: "undo-active", in: instance).isEmpty)
        }
    }

    @Test func `who ends the event that undoes ends the handlers`() throws {
        try scenario("compensation") { engine in
            let instance = try Self.trip(engine)
            try engine.complete(try #require(try engine.activate("undo").first).key)
            try engine.send(.cancelInstance(instance))

            #expect(try engine.instanceState(instance) == .terminated)
            #expect(try engine.states(of: "undo-hotel", in: instance) == [.terminated])
            #expect(try engine.activate("undo").isEmpty)
        }
    }

    @Test func `a handler's incident keeps the event waiting until it is resolved`() throws {
        try scenario("compensation") { engine in
            let instance = try Self.trip(engine)
            let jobs = try engine.activate("undo")
            try engine.fail(jobs[0].key, retries: 0)
            for job in jobs.dropFirst() { try engine.complete(job.key) }
            #expect(try engine.active(instance) == ["undo-all", "undo-flight"])

            try engine.send(.updateJob(jobs[0].key, .init(retries: 1), lease: nil))
            try engine.resolve(try engine.incident(instance).key)
            try engine.work("undo")

            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test(arguments: [true, false])
    func `an event sub-process undoes the sub-process around it, and what completed inside only if it says so`(
        whole: Bool
    ) throws {
        try scenario("compensation-inside") { engine in
            let instance = try engine.start("journey", ["guest": "\"Eve\"", "whole": "\(whole)"])
            try engine.work("book")

            #expect(try engine.active(instance) == ["back", "undo", "call"])
            let job = try engine.job("call")
            // It sees what the sub-process ended with.
            #expect(job.variables.entries.first { $0.name == "name" }?.value == Array("\"Eve\"".utf8))
            try engine.complete(job.key)
            if whole { try engine.work("unbook") }

            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.states(of: "unbook", in: instance).count == (whole ? 1 : 0))
        }
    }

    @Test func `a sub-process that has not completed does not undo itself`() throws {
        try scenario("compensation-inside") { engine in
            let instance = try engine.start("journey")
            try engine.send(.cancelInstance(instance))

            #expect(try engine.states(of: "undo", in: instance).isEmpty)
        }
    }
}
