import BPMNModel
import BPMNParsing
import Basics
import FEEL
import Foundation
import JSON
import ProcessEngine
import Records
import SQLite
import StateMachine
import StateStore
import TestCatalogue
import Testing

/// Reads the models of the tests.
struct TestModelReader: ModelReader {
    func models(in content: [UInt8], resourceName: String) throws(Rejection) -> [ProcessModel] {
        do {
            return try BPMNParser.parse(content, resourceName: resourceName).processes
        } catch {
            throw Rejection(.invalidArgument, error.description)
        }
    }

    /// The tests write their YAML as JSON.
    func document(inYAML content: [UInt8], resourceName: String) throws(Rejection) -> JSONValue {
        guard let document = try? JSONParser.parse(content) else { throw Rejection(.invalidArgument, "No JSON") }
        return document
    }
}

/// One group: an engine, the state it executes on, and everything it has committed in its stored form.
final class EngineGroup {
    let number: GroupID
    private(set) var state: SQLiteState
    let engine: Engine
    private var memory: MemoryMachine
    private(set) var entries: [(position: StatePosition, bytes: [UInt8])] = []
    private(set) var events: [Event] = []
    /// Whether each input is saved at once. If not, `save` is for whoever asks SQLite.
    var savesAtOnce = true
    private var position: StatePosition
    /// What a disk would have after a crash: the state after some of the entries.
    private var disk: (state: SQLiteState, entryCount: Int)?
    private var foundedGroups = 1

    /// - Parameter hasOldRules: marks all instances as started before feature level 3, as an upgrade does.
    init(_ number: GroupID, environment: EngineEnvironment, hasOldRules: Bool = false) throws {
        var environment = environment
        if hasOldRules { environment.leaseSeed = [1] }
        self.number = number
        self.state = try SQLiteState.inMemory()
        self.engine = Engine(environment: environment)
        let machine = GroupMachine(group: number, catalogue: .installed, runtimes: [engine, ClusterState()])
        self.memory = try MemoryMachine(machine, on: state, keyCounter: hasOldRules ? 1 << 40 : 0)
        self.position = state.position
        if hasOldRules { memory.keyCounter = 0 }
        try log(memory.rise, now: 0)
    }

    var machine: GroupMachine { memory.machine }

    /// Writes what a cluster with so many groups of instances begins with, which is in no entry.
    func found(groups count: Int) throws {
        foundedGroups = count
        try writeFounding(to: state)
    }

    private func writeFounding(to state: SQLiteState) throws {
        try state.begin()
        try state.foundInstanceGroups(foundedGroups, in: number)
        try state.commit(state.position)
    }

    private func savedState() throws -> (state: SQLiteState, entryCount: Int) {
        if let disk { return disk }
        let blank = try SQLiteState.inMemory()
        if foundedGroups > 1 { try writeFounding(to: blank) }
        return (blank, 0)
    }

    /// Goes on with another machine, as after a restart.
    func restart(_ environment: EngineEnvironment) throws {
        let machine = GroupMachine(group: number, environment: environment)
        memory = try MemoryMachine(machine, on: state, keyCounter: position.keyCounter)
    }

    func save() throws { if state.position != position { try state.commit(position) } }

    /// Has the disk hold what is there now.
    func saveToDisk() throws {
        let (saved, count) = try savedState()
        try follow(from: count, saved)
        if let last = entries.last { try saved.commit(last.position) }
        disk = (saved, entries.count)
    }

    /// Goes on as after a crash: with what the disk has, and with what follows from the log after that.
    ///
    /// - Returns: whether nothing is lost.
    func crash(_ environment: EngineEnvironment) throws -> Bool {
        let before = state.digest
        let (saved, count) = try savedState()
        disk = nil
        try follow(from: count, saved)
        state = saved
        try state.commit(position)
        try restart(environment)
        return state.digest == before
    }

    /// Goes on as after a restore of these entries: with a new state, and keys that jump ahead.
    ///
    /// - Parameter founded: how many groups of instances the cluster began with.
    func restore(
        _ log: [(position: StatePosition, bytes: [UInt8])],
        founded: Int,
        _ environment: EngineEnvironment
    ) throws {
        let restored = try SQLiteState.inMemory()
        try restored.begin()
        try restored.foundInstanceGroups(founded, in: number)
        try restored.commit(restored.position)
        entries = log
        try follow(from: 0, restored)
        position = try #require(log.last).position
        position.keyCounter += 1 << 40
        state = restored
        try state.commit(position)
        try restart(environment)
    }

    private func follow(from count: Int, _ state: SQLiteState) throws {
        for entry in entries[count...] {
            try state.begin()
            _ = try Self.apply(entry.bytes, to: state)
        }
    }

    private static func apply(_ entry: [UInt8], to state: SQLiteState) throws -> [Event] {
        var events: [Event] = []
        var reader = ByteReader(entry)
        while !reader.isAtEnd {
            let event = try Catalogue.installed.event(from: &reader)
            try event.apply(to: state)
            events.append(event)
        }
        return events
    }

    /// Executes one input as a replica does, and commits it. On an error nothing is left.
    func run(_ input: MachineInput, now: GroupTime) throws -> ProcessingResult {
        try state.begin()
        do {
            let result = try memory.execute(input, at: max(position.time, now))
            try log(result.events, now: now)
            return result
        } catch {
            try state.rollback()
            throw error
        }
    }

    private func log(_ new: [Event], now: GroupTime) throws {
        position.time = max(position.time, now)
        position.keyCounter = memory.keyCounter
        position.appliedIndex = position.appliedIndex.next
        if savesAtOnce { try state.commit(position) }
        var writer = ByteWriter()
        for event in new { event.write(to: &writer) }
        entries.append((position, writer.bytes))
        events += new
    }

    /// A follower's state: the stored events, read back and applied.
    /// - Parameter archives: whether the follower drops finished instances as soon as it may.
    func replayed(archives: Bool = false, groups: Int = 1) throws -> (state: SQLiteState, events: [Event]) {
        let replica = try SQLiteState.inMemory()
        try replica.begin()
        try replica.foundInstanceGroups(groups, in: number)
        try replica.commit(replica.position)
        var decoded: [Event] = []
        for entry in entries {
            try replica.begin()
            if archives { try replica.removeArchived(instances: replica.finishedInstances(limit: 1_000)) }
            decoded += try Self.apply(entry.bytes, to: replica)
            try replica.commit(entry.position)
        }
        return (replica, decoded)
    }
}

/// A cluster group and a group of instances with a hand-driven clock.
final class EngineHarness {
    let cluster: EngineGroup
    let instances: EngineGroup
    /// 2027-01-15T08:00:00Z at first.
    private(set) var now: GroupTime = 1_800_000_000_000
    /// Answers that came later than their command.
    private(set) var laterAnswers: [(request: RequestID, answer: Answer)] = []
    private(set) var availableTypes: [String] = []
    /// What the last input took, in steps.
    private(set) var lastWork = 0
    /// Whether stored chains go on by themselves after each command.
    var continuesChains = true
    /// How often stored chains may go on before they are taken for endless.
    var longestChain = 100_000
    private var requestCount: UInt64 = 0

    init(limits: EngineLimits, hasOldRules: Bool = false) throws {
        let environment = EngineEnvironment(modelReader: TestModelReader(), limits: limits)
        cluster = try EngineGroup(EngineGroups.cluster, environment: environment)
        instances = try EngineGroup(EngineGroups.instances, environment: environment, hasOldRules: hasOldRules)
    }

    var state: SQLiteState { instances.state }

    // MARK: Commands

    @discardableResult
    func send(_ command: Command, idempotencyKey: String? = nil) throws -> Answer? {
        requestCount += 1
        let id =
            idempotencyKey.map { RequestID.client(tenantID: command.tenantID, key: $0) }
            ?? .gateway(GatewayID(.local, incarnation: 1), sequence: requestCount)
        let request = RequestedCommand(id: id, command: command)
        let group = command.group == EngineGroups.cluster ? cluster : instances
        switch try group.machine.repetition(of: request, state: group.state, now: now) {
        case .none: break
        case .answered(let answer): return answer
        case .pending, .closed: return nil
        }
        laterAnswers.removeAll { $0.request == id }
        let result = try run(.client(request), in: group)
        if continuesChains { try continueChains() }
        return result.answer ?? laterAnswers.last { $0.request == id }?.answer
    }

    /// What a request to the group of instances would be taken for.
    func repetition(of command: Command, key: String) throws -> Repetition {
        let request = RequestedCommand(id: .client(key), command: command)
        return try instances.machine.repetition(of: request, state: state, now: now)
    }

    /// Sends a command that is expected to be refused, which must leave no trace.
    func refusal(
        of command: Command,
        sourceLocation: SourceLocation = #_sourceLocation
    ) throws -> Rejection {
        let before = try StateDump(state)
        let rejection = #expect(throws: Rejection.self, sourceLocation: sourceLocation) { try self.send(command) }
        #expect(try StateDump(state) == before, "a refused command changed something", sourceLocation: sourceLocation)
        return try #require(rejection, sourceLocation: sourceLocation)
    }

    @discardableResult
    func schedule(_ command: InternalCommand) throws -> ProcessingResult { try run(.scheduled(command), in: instances) }

    private func run(_ input: MachineInput, in group: EngineGroup) throws -> ProcessingResult {
        let result = try group.run(input, now: now)
        lastWork = result.work
        for effect in result.effects {
            switch effect {
            case .answer(let id, let answer): laterAnswers.append((id, answer))
            case .available(let topic): availableTypes.append(topic.name.text)
            case .outgoing:
                for (command, target) in try group.machine.outgoing(group.state, limit: 16) {
                    #expect(target != group.number)
                    _ = try run(.scheduled(command), in: target == cluster.number ? cluster : instances)
                }
            case .forward(let command, let target):
                #expect(target != group.number)
                _ = try run(.scheduled(command), in: target == cluster.number ? cluster : instances)
            }
        }
        return result
    }

    /// Carries out stored chains until none is left, or so many.
    ///
    /// - Returns: how many there were.
    /// - Throws: an `ExecutionFault` if no limit is given, and they seem never to end.
    @discardableResult
    func continueChains(limit: Int? = nil) throws -> Int {
        var count = 0
        while count < limit ?? .max, let place = try state.continuations(after: Key(0), limit: 1).first {
            if limit == nil, count == longestChain { throw ExecutionFault("chains go on for ever") }
            try schedule(.continueSteps(place.key))
            count += 1
        }
        return count
    }

    /// Moves the clock; nothing is carried out.
    func skip(milliseconds: Int64) { now = now + milliseconds }

    // MARK: Time

    /// Lets time pass; what becomes due is carried out at its time, in order.
    func pass(milliseconds: Int64) throws {
        let end = now + milliseconds
        while let due = try state.nextDueTime(), due <= end {
            now = max(now, due)
            try runDue()
        }
        now = end
    }

    func pass(minutes: Int64) throws { try pass(milliseconds: minutes * 60_000) }

    /// Lets time pass while nothing is carried out, as when the server is down, then catches up.
    func sleep(minutes: Int64) throws {
        now = now + minutes * 60_000
        try runDue()
    }

    func runDue() throws {
        try continueChains()
        for key in try state.dueTimers(now: now, limit: 1_000) { try schedule(.triggerTimer(key)) }
        for key in try state.dueJobs(now: now, limit: 1_000) { try schedule(.expireJob(key)) }
        for key in try state.expiredMessages(now: now, limit: 1_000) { try schedule(.expireMessage(key)) }
        try continueChains()
    }
}

/// Runs a scenario, then proves what must hold after every one: the engine's bookkeeping is right, and a follower that
/// only gets the events has the same rows.
func scenario(
    _ models: String...,
    limits: EngineLimits = EngineLimits(),
    hasOldRules: Bool = false,
    sourceLocation: SourceLocation = #_sourceLocation,
    _ body: (EngineHarness) throws -> Void
) throws {
    let harness = try EngineHarness(limits: limits, hasOldRules: hasOldRules)
    if !models.isEmpty { try harness.deploy(models) }
    try body(harness)
    try harness.verify(sourceLocation: sourceLocation)
}
