import Alarms
import Basics
import Gateway
import Node
import StateMachine
import Synchronization
import System

/// Serves nodes and alarms, and applies operators' changes.
struct NodeHealth: HealthGateway {
    let runner: HealthRunner
    let sensors: HealthSensors
    let memory: AlarmMemoryKeeper
    let groups: NodeGroups
    /// Whether tenants are isolated, so that no label may have a name that one has chosen.
    let hasTenants: Bool

    var picture: ClusterHealth { runner.monitor.withLock { $0.picture } }
    var verdict: HealthVerdict { runner.monitor.withLock { $0.verdict } }
    var board: AlarmSnapshot { runner.board }

    var metricsText: String { HealthMetrics(self, hasTenants: hasTenants).text }

    var standstill: String? { runner.monitor.withLock { $0.verdict.standstill } }

    var lagReason: String? {
        let own = runner.monitor.withLock { $0.verdict[$0.picture.observer] }
        return own?.isLate == true ? own?.reason : nil
    }

    func obstacles(toStopping node: NodeID) async -> [String] {
        let patience = Duration.milliseconds(StopCheck.patience)
        var check = StopCheck(stopping: node, in: picture)
        check.responded = await sensors.responders(among: check.witnesses, with: picture, timeout: patience)
        var obstacles: [String] = []
        await waitUntil(pause: .milliseconds(HealthMonitor.tickInterval), deadline: .now + patience) {
            let (picture, verdict) = runner.monitor.withLock { ($0.picture, $0.verdict) }
            obstacles = check.obstacles(picture, verdict)
            return obstacles.isEmpty
        }
        return obstacles
    }

    func report(_ finding: Finding?, by reporter: String) { runner.reported.withLock { $0[reporter] = finding } }

    func note(_ chore: Chore?) { runner.chore.withLock { $0 = chore } }

    func markAsDrill(_ node: NodeID, for duration: Duration) { runner.drills.withLock { $0[node] = .now + duration } }

    func drillAlarm(of node: NodeID) -> (id: String, channels: [String]) {
        let member = picture.nodes.first { $0.node == node }?.member ?? NodeFacts.Member(node: node, isVoter: true)
        let finding = Finding.nodeDown(member, "", isDrill: true)
        return (finding.id, runner.routes.filter { $0.audience != .deadMan && $0.takes(finding) }.map(\.channel))
    }

    func change(_ change: AlarmChange, by subject: String?, timeout: Duration) async -> RequestOutcome {
        let outcome = await runner.record([change], by: subject, timeout: timeout)
        guard outcome == .done else { return outcome }
        // Waits until this node shows the change. Changes are idempotent, so one that has arrived has no further
        // effect.
        await waitUntil(pause: .milliseconds(10), deadline: .now + .seconds(2)) {
            let board = board
            var registry = board.registry
            try? registry.apply(change, at: board.now)
            return registry == board.registry
        }
        return outcome
    }

    func test(channel: String) async -> RequestOutcome {
        let board = board
        guard board.channels.contains(channel) else {
            let none = "none; set them with 'thalweg settings set alarms FILE'"
            let known = board.channels.isEmpty ? none : board.channels.joined(separator: ", ")
            let reason = "This node has no channel '\(channel.prefix(64))' (it has \(known))"
            return .answered(.rejected(Rejection(.notFound, reason)))
        }
        let error = await runner.send(.test(channel: channel, node: picture.observer, at: board.now))
        if let error { return .impossible(reason: "the notification was not delivered: \(error)") }
        let route = runner.routes.first { $0.channel == channel }
        guard let objection = route?.objection(among: runner.kinds) else { return .done }
        return .impossible(reason: "the notification was delivered, but the channel may miss alarms. \(objection)")
    }
}
