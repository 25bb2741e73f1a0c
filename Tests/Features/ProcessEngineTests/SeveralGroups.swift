import Basics
import ProcessEngine
import StateStore
import Testing

/// A cluster's group with several groups of instances. What they tell each other is carried by hand.
final class SeveralGroups {
    private(set) var groups: [EngineGroup] = []
    /// What is on its way between groups.
    var underWay: [(command: InternalCommand, to: GroupID)] = []
    private(set) var answers: [(request: RequestID, answer: Answer)] = []
    private(set) var now: GroupTime = 1_800_000_000_000
    let environment: EngineEnvironment
    private var requestCount: UInt64 = 0

    /// - Parameter founded: how many of them the cluster knows at first; nil for all.
    init(_ count: Int, founded: Int? = nil, limits: EngineLimits = EngineLimits()) throws {
        let environment = EngineEnvironment(modelReader: TestModelReader(), limits: limits)
        self.environment = environment
        groups = try (0...UInt32(count)).map { try EngineGroup(GroupID($0), environment: environment) }
        for group in groups { try group.found(groups: founded ?? count) }
    }

    /// - Returns: nil if the answer comes later.
    @discardableResult
    func send(_ command: Command, to group: Int, key: String? = nil) throws -> Answer? {
        requestCount += 1
        let numbered = RequestID.gateway(GatewayID(.commands, incarnation: 1), sequence: requestCount)
        let request = RequestedCommand(id: key.map { RequestID.client($0) } ?? numbered, command: command)
        return try run(.client(request), in: group).answer
    }

    @discardableResult
    func run(_ input: MachineInput, in group: Int) throws -> ProcessingResult {
        let result = try groups[group].run(input, now: now)
        for effect in result.effects {
            switch effect {
            case .answer(let request, let answer): answers.append((request, answer))
            case .forward(let command, let target): underWay.append((command, target))
            case .outgoing: underWay += try outgoing(group)
            case .available: break
            }
        }
        return result
    }

    /// What a leader sends, again and again.
    func outgoing(_ group: Int) throws -> [(command: InternalCommand, to: GroupID)] {
        try groups[group].machine.outgoing(groups[group].state, limit: 16)
    }

    /// Lets everything arrive but what is for a group that cannot be reached.
    func deliver(except lost: GroupID? = nil) throws {
        while !underWay.isEmpty {
            let (command, target) = underWay.removeFirst()
            if target != lost { try run(.scheduled(command), in: Int(target.rawValue)) }
        }
    }

    /// Lets one thing arrive out of its order; some are lost, some come twice.
    func deliverCarelessly(_ generator: inout SplitMix64) throws {
        guard !underWay.isEmpty else { return }
        let place = generator.next(below: min(underWay.count, 4))
        let (command, target) = generator.chance(20) ? underWay[place] : underWay.remove(at: place)
        if !generator.chance(15) { try run(.scheduled(command), in: Int(target.rawValue)) }
    }

    /// Sends again what was not acknowledged, until all of it has arrived.
    func settle() throws {
        for _ in 0..<10_000 {
            for group in groups.indices { underWay += try outgoing(group) }
            if underWay.isEmpty { return }
            try deliver()
        }
        throw ExecutionFault("Expected the groups to have told each other everything, but they go on and on")
    }

    func skip(milliseconds: Int64) { now = now + milliseconds }

    /// Does what is due in a group, as its leader does.
    ///
    /// - Returns: whether something was.
    @discardableResult
    func doDue(in group: Int, limit: Int = 64) throws -> Bool {
        let due = try groups[group].machine.due(groups[group].state, now: now, limit: limit, endsLeases: true)
        for command in due {
            do {
                try run(.scheduled(command), in: group)
            } catch let rejection as Rejection {
                guard let last = command.content.refused(because: rejection.reason) else { throw rejection }
                try run(.scheduled(last), in: group)
            }
        }
        return !due.isEmpty
    }

    /// Takes the steps that a group has put off, as its leader does.
    func continueSteps(in group: Int) throws {
        while let next = try groups[group].state.continuations(after: Key(0), limit: 1).first {
            try run(.scheduled(.continueSteps(next.key)), in: group)
        }
    }

    /// Goes on until nothing is due and nothing is on its way.
    func finish() throws {
        for _ in 0..<10_000 {
            try settle()
            if try !groups.indices.map({ try doDue(in: $0) }).contains(true) { return }
        }
        throw ExecutionFault("Expected the groups to come to rest, but they go on and on")
    }

    func deploy(_ models: String..., key: String = "deployment") throws -> Answer? {
        let resources = try models.map { try EngineHarness.resource($0) }
        return try send(.deploy(resources: resources, tenantID: defaultTenantID), to: 0, key: key)
    }

    /// Creates an instance and returns its key. The response would come only after its lookups in other groups.
    func start(
        _ processID: String,
        in group: Int,
        _ values: [(name: String, value: String)] = [("key", "\"d\"")]
    ) throws -> Key {
        let before = groups[group].events.count
        _ = try create(processID, in: group, values)
        return try #require(groups[group].events[before...].compactMap { $0.as(InstanceCreated.self) }.first).row.key
    }

    func create(
        _ processID: String,
        in group: Int,
        _ values: [(name: String, value: String)] = [("key", "\"d\"")]
    ) throws -> Answer? {
        let variables = VariableDocument(values.map { .init(name: $0.name, value: Array($0.value.utf8)) })
        return try send(
            .createInstance(.init(definition: .processID(processID, version: nil), variables: variables)),
            to: group
        )
    }
}
