import Basics
import ProcessEngine
import Records
import StateStore
import Testing

@Suite struct RememberedAnswerTests {
    @Test func `a repeated request gets the first answer and happens once`() throws {
        try scenario("service-task") { engine in
            let command = Command.createInstance(.init(definition: .processID("service-task", version: nil)))

            let first = try engine.send(command, idempotencyKey: "k")
            let second = try engine.send(command, idempotencyKey: "k")
            let other = try engine.send(command, idempotencyKey: "l")

            #expect(first == second)
            #expect(first != other)
            #expect(try engine.instances(of: "service-task").count == 2)
        }
    }

    @Test func `the same key with another request is refused`() throws {
        try scenario("service-task") { engine in
            try engine.send(engine.publication("a"), idempotencyKey: "k")
            let rejection = #expect(throws: Rejection.self) {
                try engine.send(engine.publication("b"), idempotencyKey: "k")
            }
            #expect(rejection?.code == .alreadyExists)
        }
    }

    @Test func `a request that was refused is not remembered`() throws {
        try scenario { (engine: EngineHarness) throws in
            let command = Command.createInstance(.init(definition: .processID("service-task", version: nil)))
            #expect(throws: Rejection.self) { try engine.send(command, idempotencyKey: "k") }
            try engine.deploy(["service-task"])
            #expect(try engine.send(command, idempotencyKey: "k") != nil)
        }
    }

    private static let awaited = Command.createInstance(
        .init(
            definition: .processID("service-task", version: nil),
            tags: ["t"],
            businessID: "b",
            awaitedResult: AwaitedResult(fetchVariables: ["x"])
        )
    )

    @Test func `repeating an awaited creation waits again, and gets the result`() throws {
        try scenario("service-task") { engine in
            #expect(try engine.send(Self.awaited, idempotencyKey: "k") == nil)
            #expect(try engine.send(Self.awaited, idempotencyKey: "k") == nil, "the instance is still running")
            let instance = try #require(try engine.instances(of: "service-task").first)
            #expect(try engine.repetition(of: Self.awaited, key: "k") == .pending(awaitedInstance: instance.key))

            let job = try engine.job("work")
            try engine.complete(job.key, ["x": "1", "y": "2"])
            let later = try #require(engine.laterAnswers.last)

            #expect(later.request == .client("k"))
            #expect(try engine.repetition(of: Self.awaited, key: "k") == .answered(later.answer))
            guard let created = later.answer.createdInstance else {
                Issue.record("Expected a result, but got \(later.answer)")
                return
            }
            #expect(created.variables?.entries.map(\.name) == ["x"])
            #expect(try engine.instances(of: "service-task").count == 1)
        }
    }

    @Test func `the result of an instance that was terminated is a refusal, also the second time`() throws {
        try scenario("service-task") { engine in
            try engine.send(Self.awaited, idempotencyKey: "k")
            let instance = try #require(try engine.instances(of: "service-task").first)

            try engine.send(.cancelInstance(instance.key))

            let rejection = #expect(throws: Rejection.self) { try engine.repetition(of: Self.awaited, key: "k") }
            #expect(engine.laterAnswers.last.map(\.answer) == rejection.map { .rejected($0) })
        }
    }

    @Test func `a result that has gone to the history is said to be lost, and nothing is started again`() throws {
        let engine = try EngineHarness(limits: EngineLimits())
        try engine.deploy(["service-task"])
        try engine.send(Self.awaited, idempotencyKey: "k")
        let instance = try #require(try engine.instances(of: "service-task").first)
        try engine.complete(try engine.job("work").key)

        try engine.state.removeArchived(instances: [instance.key])
        try engine.state.commit(engine.state.position)

        #expect(try engine.repetition(of: Self.awaited, key: "k") == .answered(.resultLost(instance.key)))
    }

    @Test func `a deployment repeated under its key is the first, whatever was deployed since`() throws {
        try scenario { (engine: EngineHarness) throws in
            let (a, b) = (try Self.version("a"), try Self.version("b"))

            let first = try engine.send(a, idempotencyKey: "k")
            let second = try engine.send(b, idempotencyKey: "l")
            let again = try engine.send(a, idempotencyKey: "k")

            #expect(first.flatMap(Self.versions) == [1])
            #expect(second.flatMap(Self.versions) == [2])
            #expect(again == first)
            #expect(throws: Rejection.self) { try engine.send(b, idempotencyKey: "k") }
            #expect(try StateDump.count("process_definition", engine.cluster.state) == 2)
        }
    }

    private static func version(_ name: String) throws -> Command {
        let text = """
            <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="t">\
            <process id="p" name="\(name)" isExecutable="true"><startEvent id="s"/></process></definitions>
            """
        return .deploy(
            resources: [DeploymentResource(name: "p.bpmn", content: Array(text.utf8))],
            tenantID: defaultTenantID
        )
    }

    private static func versions(_ answer: Answer) -> [Int32]? {
        answer.deployment?.processes.map(\.version)
    }

    @Test func `the same key of another tenant is another request`() throws {
        try scenario { (engine: EngineHarness) throws in
            let messages = ["a", "b"].map { tenantID in
                Command.publishMessage(
                    .init(name: "m", correlationKey: "c", timeToLiveMilliseconds: 60_000, tenantID: tenantID)
                )
            }

            let answers = try messages.map { try engine.send($0, idempotencyKey: "k") }

            #expect(answers[0] != answers[1])
            #expect(try messages.map { try engine.send($0, idempotencyKey: "k") } == answers)
        }
    }

    @Test func `what was handed out is handed out again only while it is held`() throws {
        try scenario("service-task") { engine in
            let command = Command.activateJobs(
                .init(type: "work", worker: "w", timeoutMilliseconds: 60_000, limit: 2, withLease: true)
            )
            for _ in 0..<2 { _ = try engine.start("service-task") }
            let first = try #require(try engine.send(command, idempotencyKey: "k"))
            guard let jobs = first.activatedJobs else { return }
            #expect(try engine.send(command, idempotencyKey: "k") == first)

            try engine.schedule(.returnJob(jobs[0].key, activation: jobs[0].activation))
            #expect(try engine.send(command, idempotencyKey: "k") == .jobsActivated([jobs[1]]))
            // Handed out to somebody else, in the same millisecond.
            let other = try engine.job("work")
            #expect(other.key == jobs[0].key)
            #expect(try engine.send(command, idempotencyKey: "k") == .jobsActivated([jobs[1]]))

            try engine.schedule(.returnJob(jobs[1].key, activation: jobs[1].activation))
            guard let fresh = try engine.send(command, idempotencyKey: "k")?.activatedJobs else { return }
            #expect(fresh.map(\.key) == [jobs[1].key])
            #expect(fresh.map(\.activation) == [2])
            #expect(try engine.send(command, idempotencyKey: "k") == .jobsActivated(fresh))
        }
    }

    @Test(arguments: [0, 1] as [Int32]) func `a late release takes no job from a repeat`(first: Int32) throws {
        try scenario("service-task") { engine in
            let activation = Command.ActivateJobs(type: "work", worker: "w", timeoutMilliseconds: 60_000, limit: 1)
            func attempt(_ number: Int32, room: Int32) throws -> Answer {
                var keyed = KeyedActivation(activation, attempt: .init(tenantID: "t", key: "k", number: number))
                keyed.room = room
                return try #require(try engine.send(Command(keyed)))
            }
            func isFree(after answer: Answer) throws -> Bool {
                #expect(answer.activatedJobs?.count == 1)
                for command in answer.takingBack { try engine.schedule(command) }
                return try engine.send(.activateJobs(activation))?.activatedJobs?.count == 1
            }
            _ = try engine.start("service-task")
            let lost = try attempt(first, room: 1)
            let repeated = try attempt(2 * first, room: 0)

            #expect(try !isFree(after: lost))
            // Without numbers, nobody knows which attempt is the last.
            #expect(try isFree(after: repeated) == (first == 1))
        }
    }

    @Test func `the receipt of a numbered poll is no idempotency key, and lasts while its jobs are held`() throws {
        try scenario("service-task") { engine in
            let activation = Command.ActivateJobs(type: "work", worker: "w", timeoutMilliseconds: 600_000, limit: 1)
            func poll(_ key: String) throws -> Answer {
                _ = try engine.start("service-task")
                let keyed = KeyedActivation(activation, attempt: .init(tenantID: "t", key: key, number: 1))
                return try #require(try engine.send(Command(keyed)))
            }
            let keys = try engine.state.clientRequestCount()
            _ = try poll("held")
            for command in try poll("ended").takingBack { try engine.schedule(command) }

            engine.skip(milliseconds: 61_000)
            _ = try poll("new")

            let kept = try engine.state.rows(PollReceiptRecord.self).scan(limit: 9).map(\.idempotencyKey)
            #expect(kept == ["held", "new"])
            #expect(try engine.state.clientRequestCount() == keys)
        }
    }

    @Test func `what a gateway has given up is executed no more`() throws {
        try scenario("service-task") { engine in
            let gateway = GatewayID(.commands, incarnation: 4)
            let command = Command.createInstance(.init(definition: .processID("service-task", version: nil)))
            let request = RequestedCommand(id: .gateway(gateway, sequence: 7), command: command)

            try engine.schedule(.closeSubmissions(gateway, below: 8))
            try engine.schedule(.closeSubmissions(gateway, below: 3))

            #expect(try engine.state.lowestOpenSubmission(gateway) == 8)
            let repetition = try engine.instances.machine.repetition(of: request, state: engine.state, now: engine.now)
            #expect(repetition == .closed)
        }
    }

    @Test func `that there were no jobs is not remembered, but jobs are`() throws {
        try scenario("service-task") { engine in
            let command = Command.activateJobs(
                .init(type: "work", worker: "w", timeoutMilliseconds: 1_000, limit: 1)
            )
            #expect(try engine.send(command, idempotencyKey: "k") == .jobsActivated([]))
            for _ in 0..<2 { _ = try engine.start("service-task") }

            let first = try engine.send(command, idempotencyKey: "k")
            let second = try engine.send(command, idempotencyKey: "k")

            #expect(first == second)
            #expect(first != .jobsActivated([]))
            #expect(try engine.activate("work").count == 1)
        }
    }

    @Test func `a job whose time is up is not named again, also before anybody took it back`() throws {
        try scenario("service-task") { engine in
            let command = Command.activateJobs(
                .init(type: "work", worker: "w", timeoutMilliseconds: 1_000, limit: 1)
            )
            _ = try engine.start("service-task")
            guard let jobs = try engine.send(command, idempotencyKey: "k")?.activatedJobs else { return }
            #expect(jobs.count == 1)

            engine.skip(milliseconds: 1_000)

            #expect(try engine.send(command, idempotencyKey: "k") == .jobsActivated([]))
        }
    }

    @Test func `old answers are forgotten`() throws {
        try scenario { (engine: EngineHarness) throws in
            try engine.send(engine.publication("a"), idempotencyKey: "old")
            try engine.pass(minutes: 1)
            try engine.send(engine.publication("a"), idempotencyKey: "new")

            try engine.schedule(.forgetRequests(.client, through: engine.now + -60_000))

            #expect(try engine.state.answeredRequest(RequestID.client("old")) == nil)
            #expect(try engine.state.answeredRequest(RequestID.client("new")) != nil)
        }
    }
}
