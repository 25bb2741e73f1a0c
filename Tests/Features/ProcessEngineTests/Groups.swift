import BPMNModel
import BPMNParsing
import Basics
import ProcessEngine
import Records
import StateStore
import TestCatalogue
import Testing

private struct Reader: ModelReader {
    func models(in content: [UInt8], resourceName: String) throws(Rejection) -> [ProcessModel] {
        do {
            return try BPMNParser.parse(content, resourceName: resourceName).processes
        } catch {
            throw Rejection(.invalidArgument, error.description)
        }
    }
}

/// Groups that tell each other everything at once, except those that are down.
final class Groups {
    private(set) var states: [SQLiteState] = []
    private(set) var events: [Event] = []
    private(set) var results: [ProcessingResult] = []
    private(set) var answers: [RequestID: Answer] = [:]
    var down: Set<Int> = []
    private var memories: [MemoryMachine] = []
    private var machines: [GroupMachine] { memories.map(\.machine) }
    private var now: GroupTime = 1_800_000_000_000
    private var underWay: [(command: InternalCommand, to: GroupID)] = []
    private var requests: [RequestID: RequestedCommand] = [:]

    init(_ count: Int = 3, limits: EngineLimits = EngineLimits()) throws {
        var environment = EngineEnvironment(modelReader: Reader())
        environment.limits = limits
        for number in (0...UInt32(count)).map({ GroupID($0) }) {
            let state = try SQLiteState.inMemory()
            try state.begin()
            try state.foundInstanceGroups(count, in: number)
            try state.commit(state.position)
            states.append(state)
            memories.append(try MemoryMachine(GroupMachine(group: number, environment: environment), on: state))
        }
    }

    /// A correlation key whose slot is in this group.
    func key(in group: Int) throws -> String {
        let slots = SlotTable(founded: states.count - 1)
        let keys = (0..<100).map { "key\($0)" }
        return try #require(
            keys.first { slots.run(of: Slot(of: $0, tenantID: defaultTenantID)).group.rawValue == group }
        )
    }

    @discardableResult
    private func run(_ input: MachineInput, in group: Int) throws -> Answer? {
        let state = states[group]
        try state.begin()
        let result = try memories[group].execute(input, at: now)
        var position = state.position
        position.keyCounter = memories[group].keyCounter
        position.appliedIndex = position.appliedIndex.next
        try state.commit(position)
        events += result.events
        results.append(result)
        for effect in result.effects {
            switch effect {
            case .answer(let request, let answer): answers[request] = answer
            case .forward(let command, let target): underWay.append((command, target))
            case .outgoing: underWay += try machines[group].outgoing(state, limit: 16)
            case .available: break
            }
        }
        return result.answer
    }

    /// Sends a command, and lets all that follows from it happen.
    @discardableResult
    func send(_ command: Command, to group: Int) throws -> RequestID {
        let request = RequestedCommand(id: .client("request-\(requests.count)"), command: command)
        requests[request.id] = request
        if let answer = try run(.client(request), in: group) { answers[request.id] = answer }
        try deliver()
        return request.id
    }

    func answer(to request: RequestID) -> Answer? { answers[request] }

    func retry(_ id: RequestID, in group: Int) throws -> Repetition {
        try machines[group].repetition(of: try #require(requests[id]), state: states[group], now: now)
    }

    private func deliver() throws {
        for _ in 0..<1_000 where !underWay.isEmpty {
            let (command, target) = underWay.removeFirst()
            if !down.contains(Int(target.rawValue)) { try run(.scheduled(command), in: Int(target.rawValue)) }
        }
    }

    /// Lets time pass. Then the leaders do what is due, and resend what is not acknowledged.
    func pass(_ milliseconds: Int64 = 0) throws {
        now = now + milliseconds
        for (group, machine) in machines.enumerated() where !down.contains(group) {
            let state = states[group]
            let stored = try machine.continuations(state, after: Key(0), limit: 64).map(\.command)
            for command in try stored + machine.due(state, now: now, limit: 64, endsLeases: true) {
                try run(.scheduled(command), in: group)
            }
            underWay += try machine.outgoing(state, limit: 16)
        }
        try deliver()
    }

    /// All groups are up again, those that were down with new leaders. Nothing has been resent yet.
    func restart() throws {
        for group in exchange(&down, with: []) { try machines[group].reload(from: states[group]) }
    }

    // MARK: Clients

    /// Deploys the process `p`. Its messages `a` and `b` have the correlation key `key`, and `c` has `other`.
    ///
    /// - Parameter paths: sequence flows, as the ids along them.
    /// - Returns: the key of the definition.
    @discardableResult
    func deploy(_ elements: String, _ paths: String...) throws -> Key {
        let messages = [("a", "key"), ("b", "key"), ("c", "other")].map { name, key in
            """
            <message id="\(name)" name="\(name)"><extensionElements><zeebe:subscription correlationKey="=\(key)"/>\
            </extensionElements></message>
            """
        }
        let flows = paths.map { $0.split(separator: " ") }.flatMap { zip($0, $0.dropFirst()) }
            .map { "<sequenceFlow id=\"\($0)-\($1)\" sourceRef=\"\($0)\" targetRef=\"\($1)\"/>" }
        let text = """
            <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" \
            xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="t">\
            <process id="p" isExecutable="true"><startEvent id="start"/>\(elements)\(flows.joined())</process>\
            \(messages.joined())</definitions>
            """
        let resource = DeploymentResource(name: "p.bpmn", content: Array(text.utf8))
        try send(.deploy(resources: [resource], tenantID: defaultTenantID), to: 0)
        return try #require(events.compactMap { $0.as(DefinitionAdded.self) }.last).row.key
    }

    /// Creates an instance whose keys have their slots in these groups.
    @discardableResult
    func create(in group: Int, key: Int, other: Int = 1) throws -> (request: RequestID, instance: Key) {
        let values = [("key", try self.key(in: key)), ("other", try self.key(in: other))]
        let variables = VariableDocument(values.map { .init(name: $0, value: Array("\"\($1)\"".utf8)) })
        // The business id decides the group.
        let command = Command.CreateInstance(
            definition: .processID("p", version: nil),
            variables: variables,
            businessID: try self.key(in: group)
        )
        let request = try send(.createInstance(command), to: group)
        return (request, try #require(events.compactMap { $0.as(InstanceCreated.self) }.last).row.key)
    }

    @discardableResult
    func publish(_ name: String, in group: Int, lasting: Int64 = 0) throws -> RequestID {
        let key = try key(in: group)
        return try send(
            .publishMessage(.init(name: name, correlationKey: key, timeToLiveMilliseconds: lasting)),
            to: group
        )
    }

    func correlate(_ name: String, in group: Int) throws -> RequestID {
        try send(.correlateMessage(.init(name: name, correlationKey: try key(in: group))), to: group)
    }

    /// Migrates an instance of group 1.
    ///
    /// - Parameter ids: the elements and flows that are mapped, each to its namesake.
    /// After a dry run, as `thalweg migrate` does it.
    func migrate(_ instance: Key, to definition: Key, keeping ids: String...) throws -> Answer {
        let mappings = ids.map { MappingInstruction($0, to: $0) }
        let migration = Command.migrateInstance(instance, to: definition, mappings)
        do {
            _ = try send(
                .rehearse(.init(instance, .init(.migrate, definitionKey: definition, mappings: mappings))),
                to: 1
            )
            Issue.record("The dry run has taken effect")
        } catch let rejection as Rejection {
            #expect(throws: rejection) { try self.send(migration, to: 1) }
            throw rejection
        } catch is Rehearsal {}
        return try #require(answer(to: try send(migration, to: 1)))
    }

    func activateJobs(in group: Int) throws -> [Answer.ActivatedJob] {
        let command = Command.ActivateJobs(type: "work", worker: "w", timeoutMilliseconds: 60_000, limit: 9)
        return try #require(answer(to: try send(.activateJobs(command), to: group))?.activatedJobs)
    }

    /// The end events that an instance has reached.
    func ends(of instance: Key) -> [String] {
        events.compactMap { $0.as(ElementEntered.self)?.record }
            .filter { $0.processInstanceKey == instance && $0.kind == .endEvent }.map(\.elementID)
    }

    func rows<Row: Record>(_ type: Row.Type) throws -> [Row] {
        try states.flatMap { try $0.rows(type).scan(limit: .max) }
    }

    func expectNothingLeft(sourceLocation: SourceLocation = #_sourceLocation) throws {
        #expect(try rows(MessageLookupRecord.self) == [], sourceLocation: sourceLocation)
        #expect(try rows(PostponedInputRecord.self) == [], sourceLocation: sourceLocation)
        #expect(try rows(DeferredReplyRecord.self) == [], sourceLocation: sourceLocation)
        #expect(try rows(MessageDeliveryRecord.self) == [], sourceLocation: sourceLocation)
        #expect(try rows(OutboxRecord.self) == [], sourceLocation: sourceLocation)
    }
}
