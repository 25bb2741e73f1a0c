import BPMNModel
import BPMNParsing
import Dispatch
import Identifiers
import ProcessEngine
import Records
import StateMachine
import StateStore
import TestCatalogue

/// The engine and its state without consensus, log or network, processing inputs sequentially on this thread. As on a
/// node, the state is saved by another thread once there is enough to save.
final class MeasuredEngine {
    /// The cost of a piece of work.
    struct Work {
        var inputs = 0
        var events = 0
        /// Processor time of this thread.
        var nanoseconds: UInt64 = 0
        /// The longest time for one input.
        var longest: UInt64 = 0
        var saves = 0

        var seconds: Double { self.nanoseconds.seconds }
    }

    private final class Group {
        let number: GroupID
        let state: SQLiteState
        let machine: GroupMachine
        var position: StatePosition

        init(_ number: GroupID, folder: String, environment: EngineEnvironment) throws {
            self.number = number
            self.state = try SQLiteState(folder: folder)
            self.machine = GroupMachine(group: number, environment: environment)
            self.position = self.state.position
            try self.machine.reload(from: self.state)
        }
    }

    private struct Reader: ModelReader {
        func models(in content: [UInt8], resourceName: String) throws(Rejection) -> [ProcessModel] {
            do {
                return try BPMNParser.parse(content, resourceName: resourceName).processes
            } catch {
                throw Rejection(.invalidArgument, error.description)
            }
        }
    }

    private let saver = DispatchQueue(label: "saver")
    private let cluster: Group
    private let instances: Group
    private var requestCount: UInt64 = 0
    private var now: GroupTime = 1_800_000_000_000
    private var work = Work()

    /// - Parameter folder: gives a new folder for a name.
    init(_ folder: (String) throws -> String) throws {
        let environment = EngineEnvironment(modelReader: Reader())
        self.cluster = try Group(EngineGroups.cluster, folder: folder("cluster"), environment: environment)
        self.instances = try Group(EngineGroups.instances, folder: folder("instances"), environment: environment)
    }

    /// Measures the work done in `body`.
    func measure(_ body: () throws -> Void) rethrows -> Work {
        self.work = Work()
        try body()
        return self.work
    }

    // MARK: Commands

    @discardableResult
    func send(_ command: Command) throws -> Answer? {
        self.requestCount += 1
        let id = RequestID.gateway(GatewayID(.local, incarnation: 1), sequence: self.requestCount)
        let group = command.group == EngineGroups.cluster ? self.cluster : self.instances
        return try self.run(.client(RequestedCommand(id: id, command: command)), in: group).answer
    }

    func deploy(_ model: String) throws {
        try self.send(
            .deploy(resources: [.init(name: "model.bpmn", content: Array(model.utf8))], tenantID: defaultTenantID)
        )
    }

    func start(_ process: String, _ variables: [VariableDocument.Entry] = []) throws -> Key {
        let command = Command.CreateInstance(
            definition: .processID(process, version: nil),
            variables: VariableDocument(variables)
        )
        guard let created = try self.send(.createInstance(command))?.createdInstance else {
            throw BenchError("Expected an instance of '\(process)', but got none")
        }
        return created.processInstanceKey
    }

    /// Has workers complete jobs until none is left. They fetch only their item, because the list is long.
    ///
    /// - Returns: how many there were.
    @discardableResult
    func workOff(_ type: String, atOnce limit: Int32 = 32) throws -> Int {
        var count = 0
        while true {
            let command = Command.ActivateJobs(
                type: type,
                worker: "worker",
                timeoutMilliseconds: 60_000,
                limit: limit,
                fetchVariables: ["item"],
                withLease: false
            )
            guard let jobs = try self.send(.activateJobs(command))?.activatedJobs, !jobs.isEmpty else {
                // A long loop has no job yet after its first input.
                if try self.takeTurn(keepsPace: false) { continue } else { return count }
            }
            for job in jobs { try self.send(.completeJob(job.key, variables: VariableDocument(), lease: nil)) }
            while try self.takeTurn(keepsPace: true) {}
            count += jobs.count
        }
    }

    /// Runs continuations until none is left.
    func proceed() throws { while try self.takeTurn(keepsPace: false) {} }

    /// Runs the first continuation once.
    ///
    /// - Parameter keepsPace: whether one that is ahead of its workers has to wait, as under a leader.
    /// - Returns: false if none ran.
    private func takeTurn(keepsPace: Bool) throws -> Bool {
        let (machine, state) = (self.instances.machine, self.instances.state)
        guard let next = try machine.continuations(state, after: Key(0), limit: 1).first,
            try !(keepsPace && machine.isAhead(next, in: state))
        else { return false }
        _ = try self.run(.scheduled(next.command), in: self.instances)
        return true
    }

    /// Runs due work as a leader does, in batches of the same size, until nothing is due.
    func doDue() throws {
        while true {
            let begin = processorNanoseconds()
            let due = try self.instances.machine.due(self.instances.state, now: self.now, limit: 64, endsLeases: true)
            self.note(processorNanoseconds() - begin, isInput: false)
            if due.isEmpty { return }
            for command in due { _ = try self.run(.scheduled(command), in: self.instances) }
        }
    }

    func isActive(_ instance: Key) throws -> Bool {
        try self.instances.state.processInstance(instance)?.state == .active
    }

    func definition(ofInstance key: Key) throws -> Key? {
        try self.instances.state.processInstance(key)?.definitionKey
    }

    func definition(_ process: String) throws -> Key {
        let found = try self.instances.state.latestDefinition(processID: process, tenantID: defaultTenantID)
        guard let found else { throw BenchError("Expected process '\(process)' to be deployed, but it is not") }
        return found.key
    }

    // MARK: Inputs

    private func run(_ input: MachineInput, in group: Group) throws -> ProcessingResult {
        try Interruption.check()
        let begin = processorNanoseconds()
        self.now = self.now + 1
        try group.state.begin()
        try group.state.setSavepoint()
        var position = group.position
        position.time = max(position.time, self.now)
        let result = try group.machine.process(
            input,
            state: group.state,
            now: position.time,
            keyCounter: &position.keyCounter
        )
        position.appliedIndex = position.appliedIndex.next
        group.position = position
        try group.state.releaseSavepoint()
        group.state.keep()
        self.note(processorNanoseconds() - begin, isInput: true)
        self.work.events += result.events.count
        try self.save(group)
        try self.forward(result, from: group)
        return result
    }

    private func note(_ nanoseconds: UInt64, isInput: Bool) {
        if isInput { self.work.inputs += 1 }
        self.work.nanoseconds += nanoseconds
        self.work.longest = max(self.work.longest, nanoseconds)
    }

    /// Starts a save if there is enough to save, and completes one that the other thread has finished.
    private func save(_ group: Group) throws {
        // Check this first: reading the clock costs as much as the check.
        let hasCheckpointed = group.state.checkpointing?.isFinished ?? false
        guard group.state.saving != nil || hasCheckpointed || group.state.needsSaving else { return }
        let begin = processorNanoseconds()
        if let saving = group.state.saving {
            // Wait for the running save once as much again needs saving.
            guard saving.isFinished || group.state.needsSaving else { return }
            try group.state.endSaving()
            guard group.state.isCheckpointDue else { return self.note(processorNanoseconds() - begin, isInput: false) }
            group.state.beginCheckpoint()
            let checkpointing = group.state.checkpointing
            self.saver.async { checkpointing?.run() }
        } else if hasCheckpointed {
            try group.state.endCheckpoint()
        } else {
            try group.state.beginSaving(group.position)
            let saving = group.state.saving
            self.saver.async { saving?.run() }
            self.work.saves += 1
        }
        self.note(processorNanoseconds() - begin, isInput: false)
    }

    private func forward(_ result: ProcessingResult, from group: Group) throws {
        for case .outgoing in result.effects {
            for (command, _) in try group.machine.outgoing(group.state, limit: 16) {
                _ = try self.run(.scheduled(command), in: group === self.cluster ? self.instances : self.cluster)
            }
        }
    }
}
