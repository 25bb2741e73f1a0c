import BPMNModel
import Basics
import DMN
import JSON
import ProcessEngine
import Records

/// One test in progress: starts its instance, takes its steps, and checks what it expects.
final class TestRun {
    private let test: TestCase
    private let bench: TestBench
    let workers: TestWorkers
    var sandbox: Sandbox { bench.sandbox }
    private var definitionKey = Key(0)
    /// The instance under test; nil until it has started.
    private(set) var root: Key?
    /// What the test is doing, for messages.
    var activity: String { workers.activity ?? stage }
    private var stage = "the start"
    /// By how many milliseconds a replay is behind its recording.
    var delay: Int64 = 0

    init(_ test: TestCase, on bench: TestBench) {
        (self.test, self.bench, workers) = (test, bench, TestWorkers(test, on: bench))
    }

    func execute() async throws {
        guard !test.isDecision else { return try decide() }
        try start()
        try await settle()
        for (place, step) in test.steps.enumerated() {
            stage = "step \(place + 1)"
            do {
                try await take(step)
            } catch let failure as TestFailure {
                throw TestFailure(["In \(stage):"] + failure.lines)
            }
            workers.stepsTaken += 1
            try await settle()
        }
        try check(test.expectation)
    }

    private func decide() throws {
        try bench.require(test.subject, among: bench.decisions.map(\.id), as: "decision")
        let command = Command.EvaluateDecision(test.subject, variables: VariableDocument(test.input ?? JSONObject()))
        let result = try sandbox.send(Command(command))?.as(Answer.DecisionResult.self)
        if let failure = result?.instances.last?.failure { throw TestFailure("The decision failed: \(failure)") }
        try test.expectation.check(result: try JSONParser.parse(result?.output ?? []))
    }

    /// Without a none start event, a timer start event fires at once, and other events are left to the steps.
    func start() throws {
        try bench.require(test.subject, among: bench.processes.map(\.model.id), as: "process")
        guard let process = bench.processes.last(where: { $0.model.id == test.subject }) else { return }
        definitionKey = process.definitionKey
        for id in test.startElements { try bench.require(id, among: process.model.elements.map(\.id), as: "element") }
        let isAsked = test.input != nil || !test.startElements.isEmpty
        let startsByMessage = !isAsked && test.steps.first.map(process.model.isStarted) == true
        let isCreated = isAsked || process.model.noneStartEvent(of: 0) != nil && !startsByMessage
        let timers = sandbox.state.rows(TimerRecord.self)
        var isWanted = !isCreated && !startsByMessage
        for var timer in try timers.scan(TimerRecord.start) {
            try timers.remove(timer.key)
            guard isWanted, timer.definitionKey == definitionKey else { continue }
            (timer.dueAt, timer.repetitions, timer.cycle, isWanted) = (sandbox.now, 1, nil, false)
            try timers.insert(timer)
        }
        guard isCreated else { return }
        let variables = VariableDocument(test.input ?? JSONObject())
        let command = Command.CreateInstance(
            definition: .key(definitionKey),
            variables: variables,
            startElementIDs: test.startElements,
            businessID: test.businessID
        )
        root = try sandbox.send(.createInstance(command), by: test.startedBy)?.createdInstance?.processInstanceKey
    }

    /// Runs until only a step could move anything. The back-off of a retry passes by itself.
    func settle(until end: GroupTime? = nil) async throws {
        while true {
            try sandbox.runDue()
            root = try root ?? sandbox.all(ProcessInstanceRecord.self).first { $0.definitionKey == definitionKey }?.key
            if try await workers.serve() { continue }
            guard let next = try end ?? workers.nextRetry(), next > sandbox.now else { return }
            try sandbox.tick(until: next)
        }
    }

    func take(_ step: TestStep) async throws {
        switch step {
        case .reply(let name, let isTask, let position, let reply):
            try workers.give(reply, to: name, isTask: isTask, position: position)
        case .message(let name, let correlationKey, let timeToLive, let variables):
            try publish(name, correlationKey: correlationKey, timeToLive: timeToLive, variables)
        case .signal(let name, let variables):
            guard try sandbox.all(SignalSubscriptionRecord.self).contains(where: { $0.signalName == name }) else {
                throw TestFailure("Nothing waits for the signal '\(name)'.")
            }
            try sandbox.send(.broadcastSignal(name, variables: VariableDocument(variables)), by: test.startedBy)
        case .advance(let milliseconds): try await settle(until: sandbox.now + milliseconds)
        case .advanceTo(let time): try await settle(until: GroupTime(time))
        case .set(let variables, let element):
            let scope = try element.map { try activeElement($0).key } ?? instance()
            try sandbox.send(.setVariables(scope: scope, variables: VariableDocument(variables), isLocal: true))
        case .resolve(let element, let position, let retries):
            let all = try sandbox.all(IncidentRecord.self).filter { !$0.isResolved && $0.elementID == element }
            guard let open = all.dropFirst(position - 1).first else {
                throw TestFailure("There is no incident at '\(element)'.")
            }
            if let job = try open.jobKey.flatMap({ try sandbox.state.job($0) }), job.retries == 0 {
                try sandbox.send(.updateJob(job.key, .init(retries: Int32(retries)), lease: nil))
            }
            try sandbox.send(.resolveIncident(open.key))
        case .cancel: try sandbox.send(.cancelInstance(try instance()))
        case .expect(let expectation): try check(expectation)
        }
    }

    private func publish(_ name: String, correlationKey: String?, timeToLive: Int64, _ variables: JSONObject) throws {
        let keys = Set(try sandbox.all(SubscriptionRecord.self).filter { $0.messageName == name }.map(\.correlationKey))
        guard correlationKey != nil || keys.count < 2 else {
            throw TestFailure("The message '\(name)' is awaited with several keys. Add its 'correlationKey'.")
        }
        let key = correlationKey ?? keys.first ?? ""
        let instanceCount = try sandbox.all(ProcessInstanceRecord.self).count
        let message = Command.PublishMessage(
            name: name,
            correlationKey: key,
            timeToLiveMilliseconds: timeToLive,
            variables: VariableDocument(variables)
        )
        try sandbox.send(.publishMessage(message), by: test.startedBy)
        guard timeToLive == 0, !keys.contains(key), try sandbox.all(ProcessInstanceRecord.self).count == instanceCount
        else { return }
        throw TestFailure("Nothing waits for the message '\(name)'\(key.isEmpty ? "" : " with the key '\(key)'").")
    }

    private func instance() throws -> Key {
        guard let root else {
            throw TestFailure(
                "No instance of '\(test.subject)' has started. Send the message or signal that starts it."
            )
        }
        return root
    }

    private func activeElement(_ id: String) throws -> ElementInstanceRecord {
        let found = try sandbox.all(ElementInstanceRecord.self).last { !$0.state.isFinal && $0.elementID == id }
        guard let found else { throw TestFailure("The element '\(id)' is not active.") }
        return found
    }

    private func check(_ expectation: Expectation) throws {
        try expectation.check(try Observation(sandbox, root: try instance()), workers, bench)
    }
}

extension ProcessModel {
    /// Whether a step sends what a start event of the process waits for.
    fileprivate func isStarted(by step: TestStep) -> Bool {
        elements.filter { $0.kind == .startEvent && $0.parent == 0 }.contains { start in
            switch (step, start.event) {
            case (.message(let name, _, _, _), .message(let message)?): message.name == .literal(name)
            case (.signal(let name, _), .signal(let signal)?): signal.name == .literal(name)
            default: false
            }
        }
    }
}
