import BPMNModel
import Basics
import JSON
import ProcessEngine
import Records

/// What has become of a recorded instance on a bench. Nothing answers a job or task but the recording.
struct Replay {
    struct Refusal: Hashable {
        let elementID: String
        let field: String
        let message: String
        /// Whether nobody has entered anything there.
        let isEmpty: Bool
    }

    /// A loop may pass this many longer timers between two recorded steps.
    private static let delayLimit = 100

    private(set) var path: [PathStep] = []
    /// The places in the path of the steps that did not complete.
    private(set) var unfinished: Set<Int> = []
    private(set) var state = ""
    private(set) var variables = JSONObject()
    private(set) var incident: IncidentRecord?
    /// The elements whose timers have not fired yet.
    private(set) var timers: Set<String> = []
    /// Why a recorded step could not be taken, and whether the engine has refused it.
    private(set) var failure: (text: String, isRejection: Bool)?
    /// What the forms object to. The tasks are completed all the same, since a client need not use the form.
    private(set) var refusals: [Refusal] = []

    init(_ recorded: RecordedRun, on bench: TestBench) async throws {
        let run = TestRun(recorded.test, on: bench)
        run.workers.isReplaying = true
        try bench.sandbox.reset(to: recorded.test.now, standIns: StandIns())
        defer { _ = bench.sandbox.failedExpressions.take() }
        var goesOn = try await attempt(run, bench) {
            try run.start()
            try await run.settle()
        }
        for step in recorded.test.steps where goesOn {
            goesOn = try await attempt(run, bench) { try await run.replay(step) }
        }
        if goesOn, try await attempt(run, bench, { try run.requireEnd() }) { try observe(run, bench) }
        refusals = run.workers.refusals
    }

    /// Where a timer now waits longer, all that follows happens later. If waiting does not help, it is not counted.
    private mutating func attempt(_ run: TestRun, _ bench: TestBench, _ step: () async throws -> Void) async throws
        -> Bool
    {
        for round in 0..<Self.delayLimit {
            let found: (text: String, isRejection: Bool)
            do {
                try await step()
                failure = nil
                return true
            } catch let error as TestFailure {
                found = (error.lines.joined(separator: " "), false)
            } catch let rejection as Rejection {
                found = (rejection.reason, true)
            } catch let fault as ExecutionFault {
                found = ("\(fault)", true)
            }
            if round == 0 {
                try observe(run, bench)
                failure = found
            }
            guard !found.isRejection, (try? await run.awaitTimer()) == true else { break }
        }
        return false
    }

    private mutating func observe(_ run: TestRun, _ bench: TestBench) throws {
        let sandbox = bench.sandbox
        // A message or signal may have started other instances.
        let instances = try sandbox.all(ProcessInstanceRecord.self).filter { $0.rootInstanceKey == run.root }
        var models: [Key: ProcessModel] = [:]
        for row in instances {
            models[row.key] = bench.processes.first { $0.definitionKey == row.definitionKey }?.model
        }
        (path, unfinished) = ([], [])
        for row in try sandbox.all(ElementInstanceRecord.self) where row.kind != .multiInstanceBody {
            guard let step = PathStep(row.elementID, in: models[row.processInstanceKey]) else { continue }
            if row.state != .completed { unfinished.insert(path.count) }
            path.append(step)
        }
        state = instances.first.map { "\($0.state)".uppercased() } ?? ""
        variables = try run.root.map { try sandbox.variables(visibleFrom: $0) } ?? JSONObject()
        incident = try sandbox.all(IncidentRecord.self).first { !$0.isResolved && models[$0.processInstanceKey] != nil }
        timers = Set(try sandbox.all(TimerRecord.self).map(\.elementID))
    }
}

extension TestRun {
    fileprivate func replay(_ step: TestStep) async throws {
        switch step {
        case .advanceTo(let time): return try await settle(until: GroupTime(time) + delay)
        case .resolve(let element, _, _):
            // The change may have removed the cause.
            guard try sandbox.all(IncidentRecord.self).contains(where: { !$0.isResolved && $0.elementID == element })
            else { return }
        default: break
        }
        try await take(step)
        try await settle()
    }

    fileprivate func requireEnd() throws {
        guard try root.flatMap({ try sandbox.state.processInstance($0) })?.endedAt == nil else { return }
        throw TestFailure("The recording has no further step.")
    }

    /// Lets the time pass until the next timer fires that races with nothing.
    ///
    /// - Returns: whether there is one.
    fileprivate func awaitTimer() async throws -> Bool {
        let plain = try sandbox.all(TimerRecord.self).filter { timer in
            try timer.elementInstanceKey.flatMap { try sandbox.state.elementInstance($0) }?.elementID == timer.elementID
        }
        guard let due = plain.map(\.dueAt).min(), due > sandbox.now else { return false }
        delay += due - sandbox.now
        try await settle(until: due)
        return true
    }
}
