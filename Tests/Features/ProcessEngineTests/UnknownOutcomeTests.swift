import Basics
import ProcessEngine
import StateStore
import Testing

/// What the engine makes of attempts that may have had their effect.
@Suite struct UnknownOutcomeTests {
    private static let handled = "steps: [{id: pay, shell: pay, onError: [{job: handle}]}, {job: next}]"

    /// Takes the job as a runner does, and reports the beginning that the engine asks for.
    private func begin(_ engine: EngineHarness) throws -> Answer.ActivatedJob {
        let job = try #require(engine.activate("thalweg:shell", fetch: ["thalweg:terms"], withLease: true).first)
        let isOnce = String(decoding: job.customHeaders, as: UTF8.self).contains(#""thalweg:beginning":"ONCE""#)
        try engine.send(
            Command(NoteJobBeginning(job.key, lease: job.lease ?? "", beginning: isOnce ? .once : .repeatable))
        )
        return job
    }

    @Test(arguments: [
        ("1", false), ("2", true), ("{retryOn: [HTTP_429]}", false), ("{retryOn: [OUTCOME_UNKNOWN]}", true),
    ])
    func `a lost attempt is repeated only if its step allows that`(retry: String, isRepeated: Bool) throws {
        try scenario { engine in
            let run = try engine.run(bundle: "steps: [{shell: pay, retry: \(retry)}]")
            _ = try begin(engine)
            try engine.pass(minutes: 2)
            #expect(try engine.offered() == (isRepeated ? ["thalweg:shell"] : []))
            #expect(try engine.incidents(run).count == (isRepeated ? 0 : 1))
        }
    }

    @Test func `no handler takes an unknown outcome, but one takes the failure that a runner returns with`() throws {
        try scenario { engine in
            let run = try engine.run(bundle: Self.handled)
            let job = try begin(engine)
            try engine.pass(minutes: 2)
            #expect(try engine.incident(run).message.hasPrefix("OUTCOME_UNKNOWN: ") && engine.offered().isEmpty)
            #expect(try engine.refusal(of: .completeJob(job.key, variables: .init(), lease: nil)).code == .invalidState)

            try engine.send(.failJob(job.key, .init(retries: 0, errorMessage: "EXIT_1: no"), lease: job.lease))
            #expect(try engine.incidents(run).isEmpty && engine.offered() == ["handle"])
        }
    }

    @Test func `a runner that returns without having begun gives the job back`() throws {
        try scenario { engine in
            let run = try engine.run(bundle: Self.handled)
            let job = try begin(engine)
            try engine.pass(minutes: 2)
            try engine.send(Command(NoteJobBeginning(job.key, lease: job.lease ?? "", beginning: nil)))
            try engine.pass(minutes: 2)
            #expect(try engine.incidents(run).isEmpty && engine.job("thalweg:shell").retries == 1)
        }
    }

    @Test func `after the operator's decision, the old lease settles nothing`() throws {
        try scenario { engine in
            let run = try engine.run(bundle: Self.handled)
            let old = try begin(engine)
            try engine.pass(minutes: 2)
            try engine.send(Command(DecideOutcome(incident: try engine.incident(run).key, repeats: true)))
            _ = try begin(engine)
            try engine.pass(minutes: 2)
            let late = Command.completeJob(old.key, variables: .init(), lease: old.lease)
            #expect(try engine.refusal(of: late).code == .invalidState)

            let nothing = engine.document(["result": "null"])
            try engine.send(
                Command(DecideOutcome(incident: try engine.incident(run).key, repeats: false, variables: nothing))
            )
            #expect(try engine.offered() == ["next"])
        }
    }

    @Test(arguments: [true, false], [true, false])
    func `a report during a suspension takes effect at its end`(fails: Bool, isCanceled: Bool) throws {
        try scenario { engine in
            let run = try engine.run(bundle: Self.handled)
            let job = try begin(engine)
            try engine.send(.suspendInstance(run))
            try engine.send(.updateJob(job.key, .init(timeoutMilliseconds: 60_000), lease: job.lease))
            let failure = Command.failJob(job.key, .init(retries: 0, errorMessage: "EXIT_1: no"), lease: job.lease)
            let completion = Command.completeJob(job.key, variables: engine.document(["result": "1"]), lease: job.lease)
            try engine.send(fails ? failure : completion)
            try engine.pass(minutes: 10)
            #expect(try engine.incidents(run).isEmpty && engine.states(of: "pay", in: run) == [.activated])

            try engine.send(isCanceled ? .cancelInstance(run) : .resumeInstance(run))
            #expect(try engine.offered() == (isCanceled ? [] : [fails ? "handle" : "next"]))
            #expect(try StateDump.count("held_report", engine.state) == 0)
        }
    }
}
