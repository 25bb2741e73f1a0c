import Basics
import ProcessEngine
import StateStore
import Testing

/// Transactions and their cancellation (BPMN 2.0.2, clause 10.3.5).
@Suite struct TransactionTests {
    private static func limits(steps: Int) -> EngineLimits {
        var limits = EngineLimits()
        limits.stepsPerCommand = steps
        return limits
    }

    @Test(arguments: [1, 2, 5, 500])
    func `a cancel end event ends what is active, undoes what completed, then leaves by the cancel event`(
        steps: Int
    ) throws {
        try scenario("transaction", limits: Self.limits(steps: steps)) { engine in
            let instance = try engine.start("payment")
            try engine.work("reserve")
            try engine.work("charge", ["refused": "true"])

            // What had completed in the sub-process that was interrupted is undone, too.
            #expect(try engine.states(of: "pay", in: instance) == [.terminated])
            #expect(try engine.states(of: "sign", in: instance) == [.terminated])
            let jobs = try engine.activate("undo")
            #expect(Set(jobs.map(\.elementID)) == ["release", "strike"])
            #expect(try engine.activate("tell").isEmpty)
            for job in jobs { try engine.complete(job.key) }

            #expect(try engine.active(instance) == ["tell"])
            try engine.work("tell")
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `a transaction that succeeds undoes nothing`() throws {
        try scenario("transaction") { engine in
            let instance = try engine.start("payment")
            try engine.work("reserve")
            try engine.work("charge")
            try engine.send(.completeUserTask(engine.userTask(instance).key, variables: .init(), action: nil))

            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.activate("undo").isEmpty)
        }
    }

    @Test func `an error leaves a transaction without undoing anything`() throws {
        try scenario("transaction") { engine in
            let instance = try engine.start("payment")
            try engine.work("reserve")
            try engine.throwError(try engine.job("charge").key, "E")

            #expect(try engine.active(instance) == ["alarm"])
            #expect(try engine.activate("undo").isEmpty)
        }
    }

    @Test func `a canceled transaction takes all of its loop back`() throws {
        try scenario("transaction") { engine in
            let instance = try engine.start("payments", ["items": "[1,2,3]"])
            let job = try #require(try engine.activate("wait").first)
            try engine.complete(job.key)

            let jobs = try engine.activate("undo")
            #expect(jobs.map(\.elementID) == ["unbook", "unbook", "unbook"])
            for job in jobs { try engine.complete(job.key) }
            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.states(of: "all-undone", in: instance) == [.completed])
        }
    }

    @Test func `who interrupts a cancellation ends its handlers`() throws {
        try scenario("transaction") { engine in
            let instance = try engine.start("payment")
            try engine.work("reserve")
            try engine.work("charge", ["refused": "true"])
            try engine.send(.cancelInstance(instance))

            #expect(try engine.instanceState(instance) == .terminated)
            #expect(try engine.states(of: "release", in: instance) == [.terminated])
        }
    }
}
