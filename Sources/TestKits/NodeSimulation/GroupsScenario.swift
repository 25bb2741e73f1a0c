import Basics
import ProcessEngine
import Records
import ReplicaCore
package import Simulation

/// The same random models and the same sequential client on one group and on several, where messages are delayed and
/// lost, leaders change and slots move. Results, jobs, paths and variables must be equal. They must also
/// be equal whether the client changes the ids of processes, by renames and migrations, or only their versions.
///
/// It leaves out what differs by design, and `docs/guides/scaling.md` names each:
/// - A group that is away for longer than a reply waits. Replies wait without a limit here.
/// - Several instances of one process that wait for the same message.
/// - One message for both a caller and the process that it has called.
/// - Which of several instances a correlation names.
/// - The order of messages with different keys, and of other input, for an instance that is resumed.
/// - Commands of more than 500 steps.
/// Timers and the expiry of messages are left out too, because the two runs take different times.
package struct GroupsScenario: Scenario {
    private static let timeLimit = 300_000

    package init() {}

    package var name: String { "groups" }
    package var summary: String { "one client and random models with messages, on one group and on several" }
    package var defects: [Defect] { [] }

    package func run(seed: UInt64, options: ScenarioOptions) -> ScenarioReport {
        let plain = Self.observe(seed: seed, options, groups: 1, changesIDs: false)
        let one = Self.observe(seed: seed, options, groups: 1, changesIDs: true)
        let several = Self.observe(seed: seed, options, groups: options.groups ?? 4, changesIDs: true)
        var report = several.report
        report.violations += plain.report.violations + one.report.violations
        guard report.violations.isEmpty else { return report }
        report.violations =
            Self.differences(plain.lines, one.lines, rule: "seed \(seed): ids change no result")
            + Self.differences(one.lines, several.lines, rule: "seed \(seed): groups change no result")
        return report
    }

    private static func differences(_ left: [String: [String]], _ right: [String: [String]], rule: String) -> [String] {
        Set(left.keys).union(right.keys).sorted().compactMap { name -> String? in
            let expected = left[name] ?? []
            let found = right[name] ?? []
            guard expected != found else { return nil }
            let equal = zip(expected, found).prefix { $0 == $1 }.count
            return "\(rule): \(name), after \(expected.prefix(equal).suffix(6)), has "
                + "\(found.dropFirst(equal).prefix(4)) instead of \(expected.dropFirst(equal).prefix(4))"
        }
    }

    private static func observe(
        seed: UInt64,
        _ scenario: ScenarioOptions,
        groups: Int,
        changesIDs: Bool
    ) -> (report: ScenarioReport, lines: [String: [String]]) {
        let world = NodeWorld(Self.options(seed: seed, scenario, groups: groups))
        let client = SequentialClient(world, seed: seed, changesIDs: changesIDs)
        let recorder = PathRecorder()
        for host in world.hosts { world.start(host) }
        world.placement.begin()
        world.slots.begin()
        for checker in world.instanceCheckers { checker.onEvent { recorder.note($0) } }
        var isDeployed = false
        client.deploy { isDeployed = true }
        world.run(until: Self.timeLimit) { isDeployed }
        if groups > 1 { world.planFault() }
        client.next()
        if !world.run(until: Self.timeLimit, { client.isDone }), !world.hasViolation {
            world.violation("liveness: the client is stuck after \(client.dialogue.suffix(3)); \(world.summary)")
        }
        // The checkers have read all that was acknowledged, and nothing may follow.
        world.finish()
        return (world.report, recorder.paths.merging(["the client": client.dialogue]) { $1 })
    }

    private static func options(seed: UInt64, _ scenario: ScenarioOptions, groups: Int) -> NodeSimulationOptions {
        var scenario = scenario
        scenario.groups = groups
        scenario.disabledFaults.formUnion([.alone, .wrongDate])
        var options = NodeSimulationOptions(seed: seed, scenario: scenario)
        options.founders = groups > 1 ? 3 : 1
        options.hasAlarms = false
        options.weights = [(.transfer, 4), (.crash, 1), (.pause, 1)]
        options.faultInterval = 800
        // A command takes several round trips, and a run costs by its simulated time.
        options.latency = 1...(groups > 1 ? min(options.latency.upperBound, 12) : 1)
        options.diskLatency = 0...(groups > 1 ? 3 : 0)
        options.lossChance = min(options.lossChance, 20)
        options.replyPatience = Int64(Self.timeLimit)
        return options
    }
}

/// What happened in each tree of instances, in its order.
final class PathRecorder {
    /// The variable that tells the trees apart, whatever their keys.
    static let label = "number"

    private var lines: [Key: [String]] = [:]
    private var labels: [Key: String] = [:]
    private var roots: [Key: Key] = [:]
    /// Of element instances and variables.
    private var names: [Key: (instance: Key, name: String)] = [:]

    var paths: [String: [String]] {
        Dictionary(self.lines.map { ("instance \(self.labels[$0.key] ?? "")", $0.value) }) { $0 + ["twice"] + $1 }
    }

    func note(_ event: Event) {
        switch event.content {
        case let event as InstanceCreated: self.roots[event.row.key] = event.row.rootInstanceKey
        case let event as ElementEntered:
            let name = event.record.scopeKey == nil ? "process" : event.record.elementID
            self.names[event.record.key] = (event.record.processInstanceKey, name)
            self.add("\(event.record.state)", about: event.record.key)
        case let event as ElementCompleted: self.add("completed", about: event.key)
        case let event as ElementTerminated: self.add("terminated", about: event.key)
        case let event as VariableCreated:
            let value = String(decoding: event.row.value, as: UTF8.self)
            if event.row.name == Self.label { self.labels[event.row.processInstanceKey] = value }
            self.names[event.row.key] = (event.row.processInstanceKey, event.row.name)
            self.add("= \(value)", about: event.row.key)
        case let event as VariableUpdated:
            self.add("= \(String(decoding: event.value, as: UTF8.self))", about: event.key)
        default: break
        }
    }

    private func add(_ text: String, about key: Key) {
        guard let (instance, name) = self.names[key] else { return }
        self.lines[self.roots[instance] ?? instance, default: []].append("\(name) \(text)")
    }
}
