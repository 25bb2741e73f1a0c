import Basics
import CommandLineClient
import Forms
import JSON
import ProcessEngine
import Records

/// Stands in for the workers, runners and people of a test.
final class TestWorkers {
    private static let userTaskType = "io.camunda.zeebe:userTask"
    /// Longer than any test, so that only a job's own timeout ends its activation.
    private static let lease: Int64 = 100 * 365 * 86_400_000

    private let test: TestCase
    private let bench: TestBench
    private var sandbox: Sandbox { bench.sandbox }
    /// The answers to jobs, including those of stand-ins.
    private let jobs: [String: Replies]
    let files: LocalJobs
    /// Every attempt at a job, in order.
    private(set) var attempts: [Answer.ActivatedJob] = []
    /// The reply that is being given, for messages.
    private(set) var activity: String?
    var stepsTaken = 0
    /// Whether only steps answer, as in a rehearsal. No job runs then, not even on files.
    var isReplaying = false
    /// What the forms would have objected to in a replay.
    private(set) var refusals: [Replay.Refusal] = []
    /// How many replies of each name were given.
    private var turns: [String: Int] = [:]
    private var lastTask = Key(0)
    private var preparingTasks: [Key] = []

    init(_ test: TestCase, on bench: TestBench) {
        self.test = test
        self.bench = bench
        files = LocalJobs(test, on: bench)
        jobs = test.jobs.merging(test.processes.map { (StandIns.jobType(of: $0.key), $0.value) }) { $1 }
    }

    /// Takes the jobs and tasks that have appeared, oldest first.
    ///
    /// - Returns: whether there were any.
    func serve() async throws -> Bool {
        let offered = try sandbox.state.rows(JobRecord.self).scan(JobRecord.activatable)
        guard let oldest = offered.min(by: { $0.key < $1.key }) else { return try serveTasks() }
        let activation = Command.ActivateJobs(
            type: oldest.type,
            worker: "test",
            timeoutMilliseconds: Self.lease,
            limit: 1_000
        )
        for job in try sandbox.send(.activateJobs(activation))?.activatedJobs ?? [] where try isOpen(job) {
            attempts.append(job)
            let runner = try TestRunner(job, on: bench)
            try give(try runner.report(for: await reply(to: job, refusal: runner.refusal)), to: job)
        }
        return true
    }

    var standInTypes: [String] { test.processes.keys.sorted().map(StandIns.jobType) }

    /// When the first failed job is offered again.
    func nextRetry() throws -> GroupTime? {
        try sandbox.state.rows(JobRecord.self).scan(JobRecord.deadline).first { $0.state == .backingOff }?.deadline
    }

    /// Answers a job or task that was left waiting.
    func give(_ reply: Reply, to name: String, isTask: Bool, position: Int) throws {
        let tasks = try sandbox.all(UserTaskRecord.self).filter { $0.state == .created && $0.elementID == name }
        if isTask, let task = tasks.dropFirst(position - 1).first { return try give(reply, to: task) }
        let jobs = try attempts.filter { try $0.names.contains(name) && isOpen($0) }.sorted { $0.key < $1.key }
        guard !isTask, let job = jobs.dropFirst(position - 1).first else {
            let which = position == 1 ? "" : " at position \(position)"
            throw TestFailure("No \(isTask ? "user task" : "job") '\(name)' waits for an answer\(which).")
        }
        try give(try TestRunner(job, on: bench).report(for: reply), to: job)
    }

    private func isOpen(_ job: Answer.ActivatedJob) throws -> Bool {
        try sandbox.state.job(job.key).map { $0.state == .activated && $0.activations == job.activation } ?? false
    }

    private func isLeftToStep(_ names: [String]) -> Bool {
        test.steps.dropFirst(stepsTaken).contains {
            if case .reply(let name, _, _, _) = $0 { names.contains(name) } else { false }
        }
    }

    /// Nil if none is declared, or the list is used up.
    private func next(of replies: [String: Replies], _ names: [String]) -> Reply? {
        guard let name = replies.answered(among: names) else { return nil }
        defer { turns[name, default: 0] += 1 }
        return replies[name]?[turns[name, default: 0]]
    }

    private func reply(to job: Answer.ActivatedJob, refusal: Reply?) async throws -> Reply {
        if isLeftToStep(job.names) { return .wait }
        let name = jobs.answered(among: job.names)
        if let refusal {
            // It has reached nobody, so it uses up no answer.
            guard let name, case .wait? = jobs[name]?[turns[name, default: 0]] else { return refusal }
        }
        if let reply = next(of: jobs, job.names) { return reply }
        // It is a user task too, and is answered as one.
        if job.type == Self.userTaskType || isReplaying { return .wait }
        let subject = "The job '\(job.type)' at '\(job.elementID)'"
        if let name {
            let place = test.jobs[name] == nil ? "processes.\(name.drop { $0 != ":" }.dropFirst())" : "jobs.\(name)"
            throw TestFailure("\(subject) has no answer for its call \(turns[name] ?? 1). Add one to '\(place)'.")
        }
        if let reply = try await files.run(job) { return reply }
        let sent = JSONValue.object(try job.variables.object())
        throw TestFailure(["\(subject) has no answer. Add one under 'jobs'.", "  it was sent: \(sent.excerpt)"])
    }

    private func give(_ reply: Reply, to job: Answer.ActivatedJob) throws {
        activity = "the answer to the job '\(job.type)' at '\(job.elementID)'"
        switch reply {
        case .complete(let variables, _):
            try sandbox.send(.completeJob(job.key, variables: VariableDocument(variables), lease: nil))
        case .fail(let message, let retries, let variables, let backoff):
            let failure = Command.FailJob(
                retries: retries.map { Int32($0) } ?? job.retries - 1,
                errorMessage: message,
                retryBackOffMilliseconds: Int64(backoff.wholeMilliseconds),
                variables: VariableDocument(variables)
            )
            try sandbox.send(.failJob(job.key, failure, lease: nil))
        case .throwError(let code, let message, let variables):
            let document = VariableDocument(variables)
            let error = Command.ThrowJobError(errorCode: code, errorMessage: message, variables: document)
            try sandbox.send(.throwJobError(job.key, error, lease: nil))
        case .submitForm, .respond, .wait: break
        }
        activity = nil
    }

    // MARK: User tasks

    /// A task without an answer stays open, as it would while nobody looks at it.
    private func serveTasks() throws -> Bool {
        let added = try sandbox.state.rows(UserTaskRecord.self).scan(after: lastTask, limit: .max).map(\.key)
        lastTask = added.last ?? lastTask
        var hasAnswered = false
        for key in exchange(&preparingTasks, with: []) + added {
            guard let task = try sandbox.state.userTask(key), !task.state.isFinal else { continue }
            if task.state != .created {
                preparingTasks.append(key)
            } else if !isLeftToStep([task.elementID]), let reply = next(of: test.tasks, [task.elementID]) {
                try give(reply, to: task)
                hasAnswered = true
            }
        }
        return hasAnswered
    }

    private func give(_ reply: Reply, to task: UserTaskRecord) throws {
        activity = "the answer to the user task '\(task.elementID)'"
        func complete(with variables: JSONObject, by name: String?) throws {
            try sandbox.send(.completeUserTask(task.key, variables: VariableDocument(variables), action: nil), by: name)
        }
        switch reply {
        case .complete(let variables, let name):
            if isReplaying { refusals += try refusals(of: variables, for: task) }
            try complete(with: variables, by: name)
        case .submitForm(let values, let name): try complete(with: submission(of: values, for: task), by: name)
        case .respond, .fail, .throwError, .wait: break
        }
        activity = nil
    }

    /// The variables that the task's form makes of what a person enters.
    private func submission(of values: JSONObject, for task: UserTaskRecord) throws -> JSONObject {
        guard let form = try form(of: task, entering: values) else {
            throw TestFailure("The user task '\(task.elementID)' has no form file. Answer it with 'variables'.")
        }
        let ignored = values.keys.filter { form.variables[$0] == nil }.map {
            "  \($0): there is no such field to fill in"
        }
        let problems = form.violations.map { "  \($0.key): \($0.message)" } + ignored
        guard problems.isEmpty else { throw TestFailure(["The form of '\(task.elementID)' refuses:"] + problems) }
        return form.variables
    }

    private func refusals(of values: JSONObject, for task: UserTaskRecord) throws -> [Replay.Refusal] {
        try (try? form(of: task, entering: values))?.violations.map { violation in
            let name = String(violation.key.prefix { $0 != "." })
            let value = try values[name] ?? sandbox.variables(visibleFrom: task.elementInstanceKey)[name]
            return .init(
                elementID: task.elementID,
                field: violation.key,
                message: violation.message,
                isEmpty: value == nil
            )
        } ?? []
    }

    private func form(of task: UserTaskRecord, entering values: JSONObject) throws -> ResolvedForm? {
        guard let schema = try task.formKey.flatMap({ try sandbox.state.rows(ResourceRecord.self).get($0) }) else {
            return nil
        }
        return try Form(schema.content, needsID: false).resolve(
            variables: try sandbox.variables(visibleFrom: task.elementInstanceKey),
            entered: values,
            environment: sandbox.expressionEnvironment
        )
    }
}

extension Answer.ActivatedJob {
    /// What a test may call it, most specific first. A listener goes by its type alone.
    var names: [String] { role.isListener ? [type] : [elementID, type] }
}
