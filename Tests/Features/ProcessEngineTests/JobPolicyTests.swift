import Basics
import ProcessEngine
import StateStore
import Testing

/// What the engine makes of the failures of jobs with a policy. The workers here know nothing of it.
@Suite struct JobPolicyTests {
    /// Fails the job until it is an incident.
    ///
    /// - Returns: the waits in between, in seconds.
    private func waits(_ retry: String, failing message: String = "HTTP_503: later", backOff: Int64 = 0) throws
        -> [Int64]
    {
        var waits: [Int64] = []
        try scenario { engine in
            let run = try engine.run(bundle: "steps: [{job: a, retry: {jitter: 0, \(retry)}}]")
            try engine.spoil("a", message, backOff: backOff)
            while try engine.incidents(run).isEmpty, waits.count < 20 {
                #expect(try engine.offered().isEmpty)
                waits.append(try engine.awaitNext() / 1_000)
                try engine.spoil("a", message, backOff: backOff)
            }
        }
        return waits
    }

    @Test func `waits grow by the factor up to the cap`() throws {
        #expect(try waits("attempts: 6, delay: 2s, factor: 3, maxDelay: 1m") == [2, 6, 18, 54, 60])
    }

    @Test func `no attempt is offered after the longest duration`() throws {
        #expect(try waits("maxDuration: 40s") == [1, 2, 4, 8, 16])
    }

    @Test func `a longer wait that the worker asks for counts`() throws {
        #expect(try waits("attempts: 5", backOff: 3_000) == [3, 3, 4, 8])
    }

    @Test(arguments: [("HTTP_503: later", 2), ("HTTP_501: never", 0), ("HTTP_404: gone", 0), ("who knows", 2)])
    func `the code says whether a job is tried again`(message: String, count: Int) throws {
        #expect(try waits("retryOn: [HTTP_5*, FAILED], neverOn: [HTTP_501]", failing: message).count == count)
    }

    @Test func `jobs that fail together come back apart`() throws {
        try scenario { engine in
            _ = try engine.run(
                bundle: "steps: [{each: for i in 1..40 return i, concurrency: 40, steps: "
                    + "[{job: a, retry: {delay: 100s, jitter: 0.5}}]}]"
            )

            for job in try engine.activate("a") { try engine.spoil(job) }

            let waits = try StateDump.jobs(engine.state).compactMap { $0.deadline?.rawValue }
                .map { ($0 - engine.now.rawValue) / 1_000 }
            #expect(waits.count == 40 && waits.allSatisfy { (50...100).contains($0) })
            #expect(Set(waits.map { $0 / 10 }).count >= 5)
        }
    }

    @Test func `a worker can give up early or hand a job back, but cannot add attempts`() throws {
        try scenario { engine in
            let run = try engine.run(bundle: "steps: [{job: a, retry: {attempts: 5, jitter: 0}}]")

            try engine.fail(try engine.job("a").key, retries: 5, backOff: 300)
            #expect(try engine.awaitNext() == 300)
            try engine.fail(try engine.job("a").key, retries: 99)
            #expect(try engine.awaitNext() == 1_000)
            let job = try engine.job("a")
            try engine.fail(job.key, retries: 0)

            #expect(job.retries == 4)
            #expect(try engine.incident(run).type == .jobNoRetries)
        }
    }

    @Test func `an attempt that takes too long has failed, however long its worker wanted to have it`() throws {
        try scenario { engine in
            let run = try engine.run(bundle: "steps: [{job: a, timeout: 10s, retry: {attempts: 2, jitter: 0}}]")

            _ = try engine.job("a")
            #expect(try [engine.awaitNext(), engine.awaitNext()] == [10_000, 1_000])
            _ = try engine.job("a")
            try engine.pass(minutes: 1)

            #expect(try engine.incident(run).message == "TIMEOUT: worker 'worker' did not answer in time")
        }
    }

    @Test func `the time of an attempt may run out while its run is suspended`() throws {
        try scenario { engine in
            let run = try engine.run(bundle: "steps: [{job: a, timeout: 10s}]")
            _ = try engine.job("a")

            try engine.send(.suspendInstance(run))
            try engine.pass(minutes: 1)
            try engine.send(.resumeInstance(run))

            #expect(try engine.job("a").retries == 1)
        }
    }
}
