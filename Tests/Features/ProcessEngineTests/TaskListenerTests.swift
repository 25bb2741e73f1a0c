import ProcessEngine
import StateStore
import Testing

/// Listeners of user tasks.
@Suite struct TaskListenerTests {
    /// A task that is there, with nobody being asked.
    private static func open(_ engine: EngineHarness, _ variables: [String: String] = [:]) throws -> Key {
        let instance = try engine.start("approval", ["second": "\"sign\""].merging(variables) { $1 })
        try engine.work("prepare")
        if variables["owner"] != nil { try engine.work("check-person") }
        return instance
    }

    @Test func `a task is there once its listeners agree, and to whom it is given is asked apart`() throws {
        try scenario("task-listeners") { engine in
            let instance = try engine.start("approval", ["owner": "\"ada\""])
            #expect(try engine.userTask(instance).state == .creating)
            let first = try engine.job("prepare")
            #expect(first.role == .creatingListener && first.customHeaders == Array(#"{"team":"blue"}"#.utf8))
            #expect(first.userTask?.attributes.assignee == "ada")
            try engine.complete(first.key)

            #expect(try engine.userTask(instance).state == .assigning)
            #expect(try engine.userTask(instance).assignee == nil)
            let second = try engine.job("check-person")
            #expect(second.userTask?.changedNames == ["assignee"])
            try engine.complete(second.key)

            let task = try engine.userTask(instance)
            #expect(task.state == .created && task.assignee == "ada")
        }
    }

    @Test func `who completes a task is answered when all listeners have agreed`() throws {
        try scenario("task-listeners") { engine in
            let instance = try Self.open(engine)
            let task = try engine.userTask(instance).key
            let completion = Command.completeUserTask(task, variables: engine.document(["x": "1"]), action: "approve")

            #expect(try engine.send(completion) == nil)
            #expect(try engine.userTask(instance).state == .completing)
            #expect(try engine.refusal(of: completion).code == .invalidState)
            let job = try engine.job("check-result")
            #expect(job.userTask?.action == "approve")
            try engine.complete(job.key)
            #expect(engine.laterAnswers.last?.answer != .done)
            try engine.work("sign")

            #expect(engine.laterAnswers.last?.answer == .done)
            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.variables(of: instance)["x"] == "1")
        }
    }

    @Test func `a listener denies a change, and who wanted it learns why`() throws {
        try scenario("task-listeners") { engine in
            let instance = try Self.open(engine)
            let task = try engine.userTask(instance)
            let wishes: [(Command, String)] = [
                (.assignUserTask(task.key, assignee: "bob", allowOverride: true, action: nil), "check-person"),
                (.updateUserTask(task.key, .priority(7), action: nil), "check-change"),
                (.completeUserTask(task.key, variables: .init(), action: nil), "check-result"),
            ]
            for (wish, type) in wishes {
                #expect(try engine.send(wish) == nil)
                let job = try engine.job(type).key
                try engine.send(.completeTaskListener(.init(key: job, isDenied: true, deniedReason: "not today")))

                let rejection = try #require(engine.laterAnswers.last?.answer.rejection)
                #expect(rejection.code == .invalidState && rejection.reason.hasSuffix("not today"))
                #expect(try engine.userTask(instance) == task)
                #expect(try engine.state.job(job)?.deniedReason == "not today")
            }
        }
    }

    @Test(arguments: [false, true]) func `variables are set at a task once its listeners agree`(isLocal: Bool) throws {
        try scenario("task-listeners") { engine in
            let instance = try Self.open(engine)
            let task = try engine.userTask(instance)
            let element = task.elementInstanceKey
            func set(_ value: String) -> Command {
                .setVariables(scope: element, variables: engine.document(["x": value]), isLocal: isLocal)
            }

            func x(in scope: Key) throws -> [UInt8]? {
                try engine.state.variable("x", scope: scope, processInstance: instance)?.value
            }

            #expect(try engine.send(set("1")) == nil)
            #expect(try engine.userTask(instance).state == .updating)
            #expect(try engine.refusal(of: set("2")).code == .invalidState)
            let denied = try engine.job("check-change")
            #expect(denied.userTask?.changedNames == ["variables"] && denied.userTask?.action == "update")
            try engine.send(.completeTaskListener(.init(key: denied.key, isDenied: true)))
            #expect(engine.laterAnswers.last?.answer.rejection?.code == .invalidState)
            #expect(try x(in: instance) == nil && x(in: element) == nil)

            try engine.send(set("3"))
            try engine.work("check-change")
            #expect(engine.laterAnswers.last?.answer == .done)
            #expect(try x(in: isLocal ? element : instance) == Array("3".utf8))
            #expect(try x(in: isLocal ? instance : element) == nil)
            #expect(try engine.userTask(instance) == task)
        }
    }

    @Test func `what an incident of a task waits for is set without asking`() throws {
        try scenario("task-listeners") { engine in
            let instance = try Self.open(engine, ["second": "null"])
            let task = try engine.userTask(instance)
            try engine.send(.completeUserTask(task.key, variables: .init(), action: nil))
            try engine.work("check-result")
            let incident = try engine.incident(instance).key

            let type = engine.document(["second": "\"sign\""])
            try engine.send(.setVariables(scope: task.elementInstanceKey, variables: type, isLocal: true))

            try engine.resolve(incident)
            try engine.work("check-result")
            try engine.work("sign")
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `a listener corrects the task, which the next one sees`() throws {
        try scenario("task-listeners") { engine in
            let instance = try Self.open(engine)
            let task = try engine.userTask(instance).key
            try engine.send(.completeUserTask(task, variables: .init(), action: nil))
            let first = try engine.job("check-result").key
            try engine.send(.completeTaskListener(.init(key: first, assignee: "eve", corrections: .priority(90))))

            let told = try engine.job("sign")
            #expect(told.userTask?.attributes.assignee == "eve" && told.userTask?.attributes.priority == 90)
            #expect(told.userTask?.changedNames == ["priority", "assignee"])
            try engine.complete(told.key)

            let ended = try #require(try engine.state.userTask(task))
            #expect(ended.state == .completed && ended.assignee == "eve" && ended.priority == 90)
        }
    }

    @Test func `what a listener must not do is refused`() throws {
        try scenario("task-listeners") { engine in
            _ = try engine.start("approval", ["owner": "\"ada\""])
            let job = try engine.job("prepare").key
            for result in [
                Command.CompleteTaskListener(key: job, isDenied: true), .init(key: job, assignee: "eve"),
                .init(key: job, corrections: .priority(101)),
            ] {
                #expect(try engine.refusal(of: .completeTaskListener(result)).code == .invalidArgument)
            }
            let variables = engine.document(["x": "1"])
            #expect(
                try engine.refusal(of: .completeJob(job, variables: variables, lease: nil)).code == .invalidArgument
            )
            let error = Command.throwJobError(job, .init(errorCode: "E"), lease: nil)
            #expect(try engine.refusal(of: error).code == .invalidState)
            try engine.complete(job)
            let both = Command.CompleteTaskListener(
                key: try engine.job("check-person").key,
                isDenied: true,
                assignee: "a"
            )
            #expect(try engine.refusal(of: .completeTaskListener(both)).code == .invalidArgument)
        }
    }

    @Test func `a listener that fails is an incident of its own kind, and is asked again`() throws {
        try scenario("task-listeners") { engine in
            let instance = try Self.open(engine)
            let task = try engine.userTask(instance).key
            try engine.send(.assignUserTask(task, assignee: "bob", allowOverride: true, action: nil))
            let job = try engine.job("check-person").key
            try engine.fail(job, retries: 0)
            let incident = try engine.incident(instance)
            #expect(incident.type == .taskListenerNoRetries)
            try engine.send(.updateJob(job, .init(retries: 1), lease: nil))
            try engine.resolve(incident.key)
            try engine.work("check-person")
            #expect(try engine.userTask(instance).assignee == "bob")

            // Without a type all are asked again.
            let none = engine.document(["second": "null"])
            try engine.send(.setVariables(scope: instance, variables: none, isLocal: true))
            try engine.send(.completeUserTask(task, variables: .init(), action: nil))
            try engine.work("check-result")
            let some = engine.document(["second": "\"sign\""])
            try engine.send(.setVariables(scope: instance, variables: some, isLocal: true))
            try engine.resolve(engine.incident(instance).key)
            try engine.work("check-result")
            try engine.work("sign")
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `a task that is canceled asks its listeners first, and who waited for it is told`() throws {
        try scenario("task-listeners") { engine in
            let late = try Self.open(engine)
            try engine.send(
                .completeUserTask(try engine.userTask(late).key, variables: .init(), action: nil)
            )
            let open = try engine.job("check-result").key
            try engine.pass(minutes: 61)

            #expect(engine.laterAnswers.last?.answer.rejection?.code == .notFound)
            #expect(try engine.state.job(open)?.state == .canceled)
            #expect(try engine.active(late) == ["approve", "late"])
            #expect(try engine.userTask(late).state == .canceling)
            try engine.work("tidy")
            #expect(try engine.active(late) == ["remind"])

            let canceled = try Self.open(engine)
            for _ in 1...2 { try engine.send(.cancelInstance(canceled)) }
            #expect(try engine.instanceState(canceled) == .active)
            try engine.work("tidy")
            #expect(try engine.instanceState(canceled) == .terminated)
        }
    }

    @Test func `the same request again waits for the same listeners`() throws {
        try scenario("task-listeners") { engine in
            let instance = try Self.open(engine)
            let task = try engine.userTask(instance).key
            let wish = Command.completeUserTask(task, variables: .init(), action: nil)
            try engine.send(wish, idempotencyKey: "k")
            #expect(try engine.repetition(of: wish, key: "k") == .pending(awaitedInstance: nil))
            try engine.work("check-result")
            try engine.work("sign")
            #expect(try engine.repetition(of: wish, key: "k") == .answered(.done))
        }
    }

    @Test func `a change that was agreed to is not made again, whatever has become of the task`() throws {
        try scenario("task-listeners") { engine in
            let instance = try Self.open(engine)
            let task = try engine.userTask(instance).key
            let wishes: [(Command, String)] = [
                (.assignUserTask(task, assignee: "bob", allowOverride: true, action: nil), "check-person"),
                (.updateUserTask(task, .priority(7), action: nil), "check-change"),
            ]
            for (wish, type) in wishes {
                #expect(try engine.send(wish, idempotencyKey: type) == nil)
                #expect(try engine.repetition(of: wish, key: type) == .pending(awaitedInstance: nil))
                try engine.work(type)
                #expect(try engine.repetition(of: wish, key: type) == .answered(.done))

                try engine.send(.completeUserTask(task, variables: .init(), action: nil))
                #expect(try engine.repetition(of: wish, key: type) == .answered(.done))
                let denial = Command.CompleteTaskListener(key: try engine.job("check-result").key, isDenied: true)
                try engine.send(.completeTaskListener(denial))
                #expect(try engine.repetition(of: wish, key: type) == .answered(.done))
                #expect(try engine.send(wish, idempotencyKey: type) == .done)
                #expect(try engine.activate(type).isEmpty)
            }
        }
    }

    @Test func `a change that was denied may be tried again, and does not wait for another one`() throws {
        try scenario("task-listeners") { engine in
            let instance = try Self.open(engine)
            let task = try engine.userTask(instance).key
            let wish = Command.updateUserTask(task, .priority(7), action: nil)
            try engine.send(wish, idempotencyKey: "k")
            let denial = Command.CompleteTaskListener(key: try engine.job("check-change").key, isDenied: true)
            try engine.send(.completeTaskListener(denial))
            #expect(try engine.repetition(of: wish, key: "k") == .none)

            try engine.send(.assignUserTask(task, assignee: "bob", allowOverride: true, action: nil))
            #expect(try engine.repetition(of: wish, key: "k") == .none)
            try engine.work("check-person")
            #expect(try engine.send(wish, idempotencyKey: "k") == nil)
            try engine.work("check-change")

            #expect(try engine.userTask(instance).priority == 7)
            #expect(try engine.repetition(of: wish, key: "k") == .answered(.done))
        }
    }

    @Test func `what listeners are told takes room in the answer, and the action has a limit`() throws {
        var limits = EngineLimits()
        limits.activationBytes = 2_000
        try scenario("task-listeners", limits: limits) { engine in
            var change = Command.UserTaskChange()
            change.candidateUsers = [String(repeating: "a", count: 500)]
            for _ in 0..<3 {
                let task = try engine.userTask(try Self.open(engine)).key
                let long = Command.updateUserTask(task, change, action: String(repeating: "a", count: 1_001))
                #expect(try engine.refusal(of: long).code == .invalidArgument)
                try engine.send(.updateUserTask(task, change, action: nil))
            }

            #expect(try engine.activate("check-change").count == 2)
            #expect(try engine.activate("check-change").count == 1)
        }
    }

    @Test func `listeners rest with a suspended instance, and are migrated with it`() throws {
        try scenario("task-listeners") { engine in
            let instance = try engine.start("approval", ["second": "\"sign\""])
            try engine.send(.suspendInstance(instance))
            #expect(try engine.activate("prepare").isEmpty)
            try engine.send(.resumeInstance(instance))
            let target = try engine.version(of: "task-listeners", [("\"approve\"", "\"agree\"")])
            try engine.migrate(instance, to: target, ["approve": "agree", "late": "late"])

            let job = try engine.job("prepare")
            #expect(job.elementID == "agree")
            try engine.complete(job.key)
            #expect(try engine.userTask(instance).state == .created)
            #expect(try engine.userTask(instance).elementID == "agree")
        }
    }
}

extension Answer {
    fileprivate var rejection: Rejection? { if case .rejected(let rejection) = self { rejection } else { nil } }
}

extension Command.UserTaskChange {
    fileprivate static func priority(_ priority: Int32) -> Self {
        var change = Self()
        change.priority = priority
        return change
    }
}
