import Basics
import ProcessEngine
import Records
import StateMachine
import StateStore
import Testing

@testable import Runners

/// What runners keep in the cluster, beside the engine whose jobs it reads.
@Suite struct RunnerModuleTests {
    private static func lease(_ job: Key, _ attempt: Int) -> JobLeaseReference {
        JobLeaseReference(job, token: "\(job)-\(attempt)")
    }

    private static func append(_ lease: JobLeaseReference, _ sequences: Int64..., room: Int64 = .max) -> Command {
        let pieces = sequences.map { AppendJobLog.Piece(sequence: $0, stream: .output, text: "line \($0)\n") }
        return Command(AppendJobLog(lease, pieces, retention: 60_000, room: room))
    }

    private static func log(_ engine: EngineHarness) throws -> [String] {
        try engine.state.rows(JobLogRecord.self).scan(limit: .max).map { "\($0.attempt).\($0.sequence)" }
    }

    private static func runUpkeep(_ engine: EngineHarness) throws {
        for command in try RunnerUpkeep().due(engine.state, now: engine.now, limit: 1, endsLeases: true) {
            try engine.schedule(command)
        }
    }

    @Test func `only the present lease shows a claim, but an earlier one may still write to its log`() throws {
        try scenario("service-task") { engine in
            _ = try engine.start("service-task")
            let job = try engine.job("work").key
            let (first, second) = (Self.lease(job, 1), Self.lease(job, 2))
            #expect(try engine.send(Command(ShowClaim(first)))?.as(JobClaim.self)?.processID == "service-task")
            #expect(try engine.refusal(of: Self.append(second, 1)).code == .invalidState)

            try engine.pass(minutes: 2)
            #expect(try engine.refusal(of: Command(ShowClaim(first))).code == .invalidState)
            _ = try engine.job("work")
            try engine.send(Self.append(second, 1))
            try engine.send(Self.append(first, 1))

            #expect(try engine.refusal(of: Command(ShowClaim(first))).code == .invalidState)
            #expect(try Self.log(engine) == ["2.1", "1.1"])
        }
    }

    @Test func `a forwarded job waits for its runner, and uses neither a retry nor an attempt`() throws {
        try scenario { engine in
            let run = try engine.run(bundle: "steps: [{shell: work, retry: {attempts: 1}}]")
            func activate(at address: String) throws -> [Answer.ActivatedJob] {
                var poll = Command.ActivateJobs(
                    type: "thalweg:shell",
                    worker: "w",
                    timeoutMilliseconds: 60_000,
                    limit: 1,
                    withLease: true
                )
                poll.runner = address
                return try engine.send(Command(poll))?.activatedJobs ?? []
            }
            for round in 1...6 {
                let job = try #require(activate(at: "here").first)
                let forward = Command(ForwardJob(job.key, lease: job.lease ?? "", to: "there", notes: nil))
                try engine.send(forward)
                #expect(try engine.refusal(of: forward).code == .invalidState)
                #expect(try activate(at: "here").isEmpty)
                if round < 6 { try engine.pass(minutes: 16) }
            }

            try engine.send(.suspendInstance(run))
            #expect(try activate(at: "there").isEmpty)
            try engine.send(.resumeInstance(run))

            let job = try #require(activate(at: "there").first)
            let claim = try engine.send(Command(ShowClaim(JobLeaseReference(job.key, token: job.lease ?? ""))))
            #expect(job.retries == 1 && claim?.as(JobClaim.self)?.attempt == 1)
        }
    }

    @Test func `pieces are kept once, and go when their room is needed or their time is over`() throws {
        try scenario("service-task") { engine in
            _ = try engine.start("service-task")
            let lease = Self.lease(try engine.job("work").key, 1)

            try engine.send(Self.append(lease, 1, 2))
            try engine.send(Self.append(lease, 1, 2, 3))
            #expect(try Self.log(engine) == ["1.1", "1.2", "1.3"])
            engine.skip(milliseconds: 59_999)
            try Self.runUpkeep(engine)
            try engine.send(Self.append(lease, 4, room: 600))
            #expect(try Self.log(engine) == ["1.2", "1.3", "1.4"])
            engine.skip(milliseconds: 10_000)
            try Self.runUpkeep(engine)

            #expect(try Self.log(engine) == ["1.4"])
        }
    }

    @Test func `a built-in job that ends its runners loses a retry from its fifth attempt on`() throws {
        try scenario { engine in
            let run = try engine.run(bundle: "steps: [{shell: crash, retry: {attempts: 2, delay: 1s}}]")
            var retries: [Int32] = []

            while try engine.incidents(run).isEmpty, retries.count < 20 {
                retries.append(try engine.job("thalweg:shell").retries)
                for _ in 0..<2 { try engine.pass(minutes: 2) }
            }

            #expect(retries == [2, 2, 2, 2, 2, 1])
            #expect("\(try engine.incidents(run))".contains("fell silent in attempt 6"))
        }
    }

    @Test func `old logs are not due while dropping them is quarantined`() throws {
        try scenario("service-task") { engine in
            _ = try engine.start("service-task")
            try engine.send(Self.append(Self.lease(try engine.job("work").key, 1), 1))
            #expect(try RunnerUpkeep().nextDueTime(engine.state) != nil)

            let put = try engine.instances.machine.quarantine(
                DropExpired.blank.mark,
                reason: "It crashed.",
                in: engine.state
            )
            try engine.schedule(try #require(put))

            #expect(try RunnerUpkeep().nextDueTime(engine.state) == nil)
        }
    }

    @Test func `a semaphore has as many holders as permits, each for its time`() throws {
        try scenario { engine in
            func holder(_ instance: Int64) -> LockRecord { LockRecord(name: "a", instanceKey: Key(instance)) }
            func acquire(_ instance: Int64) -> Command {
                Command(AcquireLock(holder(instance), permits: 2, timeToLive: 1_000))
            }

            let first = try engine.send(acquire(1))
            try engine.send(acquire(2))
            #expect(try engine.refusal(of: acquire(3)).code == .invalidState)
            try engine.send(Command(ReleaseLocks([holder(2), holder(9)])))
            try engine.send(acquire(3))
            engine.skip(milliseconds: 999)
            #expect(try engine.send(acquire(1)) == first)
            engine.skip(milliseconds: 1)
            try Self.runUpkeep(engine)

            #expect(try engine.state.rows(LockRecord.self).scan(limit: .max).map(\.instanceKey) == [Key(1)])
        }
    }
}

extension CodingSamples {
    static let runnerEvents: [(name: String, event: any EventKind)] = [
        ("jobLogAdded", JobLogAdded(JobLogRecord(key: key, attempt: 2, stream: .errors, text: "é\n", expiresAt: 9))),
        ("jobLogDropped", JobLogDropped(key)),
        ("connectionSaved", ConnectionSaved(ConnectionRecord(key: key, name: "a", usedBy: ["p/e"], lastUsedAt: 3))),
        ("connectionRemoved", ConnectionRemoved(key)),
        ("lockTaken", LockTaken(LockRecord(key: key, name: "a", holder: "h", expiresAt: 9))),
        ("lockFreed", LockFreed(key)),
        ("runnerSaved", RunnerSaved(RunnerRecord(key: key, token: "t", name: "a", isPaused: true, seenAt: 9))),
        ("runnerRemoved", RunnerRemoved(key)),
        ("profileSaved", ProfileSaved(ProfileRecord(id: key, address: "a"))),
        ("profileRemoved", ProfileRemoved(key)),
        ("folderBound", FolderBound(FolderBinding(id: key, folder: "/jobs", isDefault: true))),
        ("folderUnbound", FolderUnbound(key)),
    ]
}
