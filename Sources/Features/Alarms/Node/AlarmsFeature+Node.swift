import Alarms
import Basics
import CommandParsing
import EventStream
import FeatureKit
import Gateway
import HTTPAPI
package import Node
import Records
import StateMachine
import Synchronization

extension AlarmsFeature {
    package func nodeService(on node: NodeContext) throws -> (any NodeService)? {
        let (runner, sensors) = (try HealthRunner(node), HealthSensors(node))
        return NodeHealth(
            runner: runner,
            sensors: sensors,
            memory: AlarmMemoryKeeper(node, runner, sensors),
            groups: node.groups,
            hasTenants: node.configuration.hasTenants
        )
    }
}

/// The alarms' options of `serve`.
package struct AlarmOptions: ParsableArguments, Sendable {
    @Option(
        help: .setting(
            "A JSON file that says where alarms are sent: see docs/guides/monitoring.md. Read again on SIGHUP.",
            valueName: "file",
            .reloadedSecretFile(blank: "{}"),
            traits: [.droppedInTrial]
        ),
        completion: .file()
    )
    var alarms: String?

    package init() {}

    /// The defaults without a file.
    func settings() throws -> AlarmSettings {
        guard let alarms else { return AlarmSettings() }
        guard let bytes = try DataFolder.readFile(alarms, limit: AlarmSettings.byteLimit) else {
            throw NodeFailure("The settings file for alarms, '\(alarms)', does not exist")
        }
        do { return try AlarmSettings(parsing: bytes) } catch { throw NodeFailure("\(alarms): \(error)") }
    }

    /// Throws unless a node could start with the file.
    package func check() throws { _ = try settings() }

    /// Throws unless the file can be a setting of the cluster, which must not give access to a machine.
    package func checkShared() throws {
        guard let name = try settings().localChannels.first else { return }
        throw ValidationError(
            "The channel '\(name)' runs a program or uses a socket of the machine, so it cannot be a setting of the "
                + "cluster. Give the file to each node with --alarms."
        )
    }
}

extension NodeHealth: NodeService {
    func register(in services: inout Services) {
        services[(any HealthGateway).self] = self
        services[(any CallMetrics).self] = VerdictMetric()
    }

    func start() {
        sensors.start()
        runner.start(sensors)
        memory.start()
    }

    func run() async { await clearOriginalAlarms(on: runner.base) }

    func reload() { runner.reloadSettings() }

    func backlog(of nodes: Set<NodeID>) -> String? {
        verdict.members.filter { nodes.contains($0.node) }.compactMap(\.logDelay).first
    }

    func stop() {
        runner.stop()
        sensors.stop()
        memory.stop()
    }

    var peerHandlers: [PeerHandler] {
        [.atOnce(HeartbeatRequest.self) { request, peer in runner.receive(request.heartbeat, from: peer) }]
    }

    func observer(of group: GroupID) -> (any StateObserver)? { group == .cluster ? AlarmObserver(runner) : nil }
}

/// Carries the sender's heartbeat.
struct HeartbeatRequest: Hashable {
    let heartbeat: Heartbeat
}

extension HeartbeatRequest: PeerRequest {
    typealias Answer = Void
    static let kind: UInt8 = 40

    func write(to writer: inout ByteWriter) { heartbeat.write(to: &writer) }
    init(from reader: inout ByteReader, group: GroupID) throws { heartbeat = try Heartbeat(from: &reader) }
}

/// Publishes the committed alarms.
private final class AlarmObserver: StateObserver {
    private let runner: HealthRunner
    /// Of the state that they were last read from.
    private var read: (index: LogIndex, generation: UInt64) = (.zero, 0)

    init(_ runner: HealthRunner) { self.runner = runner }

    func observe(_ replica: ObservedReplica) {
        guard !replica.hasOpenBatch else { return }
        if read != (replica.appliedIndex, replica.generation) {
            // The scan reports what cannot be read; the last alarms stay until then.
            guard let registry = try? AlarmRegistry(reading: replica.state) else { return }
            read = (replica.appliedIndex, replica.generation)
            runner.committed.withLock { $0.registry = registry }
            if let restores = try? replica.state.rows(RestoreRecord.self).scan(limit: .max) {
                runner.restores.withLock { $0 = restores }
            }
        }
        if let term = replica.ledTerm { runner.committed.withLock { $0.ledTerm = term } }
    }
}
