import Alarms
import Basics
import ProcessEngine
import RaftCore
import ReplicaCore
import Simulation
import StateMachine

/// Plays an operator who asks `can-stop` while something else may be wrong, and stops the node if it says yes. Every
/// group must then go on committing.
struct SimulatedStops {
    private static let rounds = 3
    /// Longer than any failure detector waits.
    private static let detectionTime = 6_000
    /// The time for several elections, or for a node to catch up.
    private static let recoveryTime = 20_000

    let world: NodeWorld

    /// Needs a cluster at rest.
    func check() {
        let members = self.world.newestLeader(of: .cluster)?.replica.configuration.allMembers ?? []
        let hosts = members.map { self.world.host($0) }
        guard hosts.count > 1, !hosts.contains(where: \.isGone) else { return }
        for round in 0..<Self.rounds where !self.world.hasViolation && self.awaitHealth(of: hosts) {
            let troubled = round == 0 ? nil : self.disturb(hosts)
            let observer = self.any(of: hosts.filter(\.isUp))
            let target = self.any(of: hosts)
            let obstacles = self.obstacles(toStopping: target, askedAt: observer)
            if obstacles.isEmpty {
                self.world.count(.plannedStop)
                self.world.end(target)
                self.checkCommits(at: hosts.filter { $0.isUp && $0 !== troubled }, without: target)
            } else if troubled == nil, self.hasSpareVoters {
                self.world.violation("liveness: a healthy cluster can do without \(target.id), but \(obstacles)")
            }
            self.world.cuts = []
            for host in hosts { self.world.start(host) }
        }
    }

    private func any(of hosts: [SimulatedHost]) -> SimulatedHost { hosts[self.world.random.next(below: hosts.count)] }

    private var hasSpareVoters: Bool {
        self.world.groupNumbers.allSatisfy {
            self.world.newestLeader(of: $0)?.replica.configuration.voters.count ?? 0 >= 3
        }
    }

    private func awaitHealth(of hosts: [SimulatedHost]) -> Bool {
        let verdicts = { hosts.map { self.world.health.monitor(of: $0)?.verdict } }
        if self.world.run(
            until: self.world.now + Self.recoveryTime,
            { verdicts().allSatisfy { $0?.isHealthy == true } }
        ) {
            return true
        }
        let reasons = verdicts().flatMap { $0?.members.compactMap(\.reason) ?? [] }
        self.world.violation(
            "liveness: every node finds a whole cluster healthy, but \(reasons); \(self.world.summary)"
        )
        return false
    }

    /// Crashes a node, restarts it, isolates it or cuts one of its links, often just before the question.
    private func disturb(_ hosts: [SimulatedHost]) -> SimulatedHost {
        let host = self.any(of: hosts)
        let others = hosts.filter { $0 !== host }
        var delay = self.world.random.next(below: 2) == 0 ? 0 : self.world.draw(1...3_000)
        switch self.world.random.next(below: 4) {
        case 0: self.world.end(host)
        case 1:
            self.world.end(host)
            self.world.start(host)
        case 2: for other in others { self.cut(host, other) }
        default:
            self.cut(host, self.any(of: others))
            // The probes cover only the links of the node that is asked.
            delay += Self.detectionTime
        }
        self.world.run(until: self.world.now + delay) { false }
        return host
    }

    private func cut(_ one: SimulatedHost, _ other: SimulatedHost) {
        self.world.cuts.insert(NodeWorld.Link(from: one.id, to: other.id))
        self.world.cuts.insert(NodeWorld.Link(from: other.id, to: one.id))
    }

    private func obstacles(toStopping target: SimulatedHost, askedAt observer: SimulatedHost) -> [String] {
        var obstacles = ["node \(observer.id) has no monitor"]
        guard let picture = self.world.health.monitor(of: observer)?.picture else { return obstacles }
        var check = StopCheck(stopping: target.id, in: picture)
        check.responded = Set(check.witnesses.filter { self.world.host($0).isUp && !self.world.isCut($0, observer.id) })
        if self.world.options.has(.stopsWithoutProbes) { check.responded = Set(check.witnesses) }
        self.world.run(until: self.world.now + Int(StopCheck.patience)) {
            guard let monitor = self.world.health.monitor(of: observer) else { return true }
            obstacles = check.obstacles(monitor.picture, monitor.verdict)
            return obstacles.isEmpty
        }
        return obstacles
    }

    /// The command changes nothing, but its key makes the group commit a receipt.
    private func checkCommits(at hosts: [SimulatedHost], without target: SimulatedHost) {
        let deadline = self.world.now + Self.recoveryTime
        for group in self.world.groupNumbers {
            var isAnswered = false
            while !isAnswered, !hosts.isEmpty, self.world.now < deadline, !self.world.hasViolation {
                let command = Command.liftQuarantine(group: group, subject: "none")
                let key = "stop-\(group)-\(self.world.now)"
                self.world.gateway.submit(command, to: group, key: key, at: self.any(of: hosts), 1_000, nil) {
                    if case .answered = $0 { isAnswered = true }
                }
                self.world.run(until: self.world.now + 1_500) { isAnswered }
            }
            guard !isAnswered, !hosts.isEmpty else { continue }
            return self.world.violation(
                "stopping a node after can-stop stops nothing: without \(target.id), group \(group) commits nothing; "
                    + self.world.summary
            )
        }
    }
}
