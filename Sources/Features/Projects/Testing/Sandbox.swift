import BPMNModel
import Basics
import Changes
import FEEL
import JSON
import ProcessEngine
import ProcessesFeature
import Records
import StateMachine
import StateStore
import Synchronization
import TimeZones

/// Why a test has failed.
struct TestFailure: Error {
    let lines: [String]

    init(_ lines: [String]) { self.lines = lines }
    init(_ line: String) { self.init([line]) }
}

/// The engine of one group on a state in memory, with a clock that only tests move. The project is deployed once, and
/// each test is a batch that is rolled back.
final class Sandbox {
    /// Ends a test whose model loops for ever.
    private static let workLimit = 200_000

    let state: SQLiteState
    let environment: EngineEnvironment
    let failedExpressions = FailedExpressions()
    private(set) var now = GroupTime(TestCase.standardTime)
    private let memory: MemoryMachine
    private let models = ParsedModels(bpmnModelReader)
    private var work = 0

    /// - Parameter variables: the tenant's cluster variables.
    /// - Throws: `Rejection` if the server would refuse the deployment.
    init(_ resources: [DeploymentResource], variables: JSONObject, after earlier: EarlierVersions) throws {
        let catalogue = Catalogue([.processEngine, .changes, .services, .clusterState])
        var modules = ModuleEnvironment()
        var engine = EngineEnvironment(modelReader: models, timeZoneRules: SystemTimeZones())
        engine.onFailedExpression = { [failedExpressions] in failedExpressions.add($0, source: $1) }
        engine.hidesValues = false
        environment = engine
        modules[EngineEnvironment.self] = environment
        state = try SQLiteState.inMemory(schema: Schema(catalogue))
        let machine = GroupMachine(group: EngineGroups.instances, catalogue: catalogue, environment: modules)
        memory = try MemoryMachine(machine, on: state)
        for member in variables.members {
            let row = ClusterVariableRecord(
                name: member.key,
                tenantID: defaultTenantID,
                value: member.value.serialized(),
                metadata: Array("{}".utf8)
            )
            try send(.changeSetting(.create, .variable(row)))
        }
        for type in earlier.types {
            try state.rows(FileVersionRecord.self).put(type.version)
            try state.rows(ResourceRecord.self).put(type.content)
        }
        // One that needs other files is missed only by the instances that reach it.
        for file in earlier.tagged { _ = try? send(.deploy(resources: [file], tenantID: defaultTenantID)) }
        try send(.deploy(resources: resources, tenantID: defaultTenantID))
        try state.commit(StatePosition(appliedIndex: LogIndex.zero.next, time: now, keyCounter: memory.keyCounter))
    }

    /// Undoes the last test.
    func reset(to time: Int64, standIns: StandIns) throws {
        try state.rollback()
        models.standIns.withLock { $0 = standIns }
        try machine.reload(from: state)
        try state.begin()
        (now, memory.keyCounter, work) = (GroupTime(time), state.position.keyCounter, 0)
        for resource in standIns.resources { try send(.deploy(resources: [resource], tenantID: defaultTenantID)) }
    }

    var expressionEnvironment: FEELEnvironment {
        FEELEnvironment(nowEpochMilliseconds: now.rawValue, timeZoneRules: environment.timeZoneRules, randomSeed: 1)
    }

    /// - Throws: `Rejection`, after which the state is of no further use to the test.
    @discardableResult
    func send(_ command: Command, by subject: String? = nil) throws -> Answer? {
        try count { try memory.send(Command(command.content, by: Requester(subject: subject)), at: now) }
    }

    /// Executes what is due by now.
    func runDue() throws {
        while case let due = try nextDue(), !due.isEmpty {
            for command in due { try count { try memory.execute(.scheduled(command), at: now) } }
        }
    }

    /// Moves the clock to the next time at which something is due, but not beyond `end`.
    func tick(until end: GroupTime) throws {
        now = max(now, min(end, try machine.nextDueTime(state) ?? end))
    }

    func all<Row: Record>(_ type: Row.Type) throws -> [Row] { try state.rows(type).scan(limit: .max) }

    private var machine: GroupMachine { memory.machine }

    private func nextDue() throws -> [InternalCommand] {
        let chains = try machine.continuations(state, after: Key(0), limit: 1).map(\.command)
        return try chains.isEmpty ? machine.due(state, now: now, limit: 1, endsLeases: true) : chains
    }

    @discardableResult
    private func count(_ step: () throws -> ProcessingResult) throws -> Answer? {
        guard work < Self.workLimit else {
            throw TestFailure("The test has taken more than \(Self.workLimit) steps. Look for a loop without an end.")
        }
        let result = try step()
        work += result.work
        return result.answer
    }
}

/// Parses each model once, although the engine forgets them after every test.
private final class ParsedModels: ModelReader {
    /// Those of the running test.
    let standIns = Mutex(StandIns())
    private let reader: any ModelReader
    private let known = Mutex<[String: [ProcessModel]]>([:])

    init(_ reader: any ModelReader) { self.reader = reader }

    func models(in content: [UInt8], resourceName: String) throws(Rejection) -> [ProcessModel] {
        var models = known.withLock { $0[resourceName] }
        if models == nil {
            models = try reader.models(in: content, resourceName: resourceName)
            known.withLock { $0[resourceName] = models }
        }
        return (models ?? []).map(standIns.withLock { $0 }.redirecting)
    }

    func document(inYAML content: [UInt8], resourceName: String) throws(Rejection) -> JSONValue {
        try reader.document(inYAML: content, resourceName: resourceName)
    }
}

extension VariableDocument {
    init(_ object: JSONObject) { self.init(object.members.map { .init(name: $0.key, value: $0.value.serialized()) }) }

    func object() throws -> JSONObject {
        var object = JSONObject()
        for entry in entries { object.set(entry.name, try JSONParser.parse(entry.value)) }
        return object
    }
}
