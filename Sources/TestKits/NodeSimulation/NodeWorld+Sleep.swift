import Basics
import RaftCore
import ReplicaCore
import Simulation

/// With several instance groups, idle ones sleep and the nodes monitor each other instead.
extension NodeWorld {
    func beginPresence(_ host: SimulatedHost) {
        guard self.options.sleep != nil, !self.options.isAlone else { return }
        host.presence = NodePresence(tick: Int64(self.options.tickTime))
        // Its connections are new. Across a cut link, only its silence is noticed.
        for other in self.hosts where other !== host && other.isUp && !self.isCut(host.id, other.id) {
            self.plan(on: other, after: 0) { [unowned self] in
                self.notifyGroups(other.presence?.disconnected(host.id) ?? [], of: other)
            }
        }
        self.tickPresence(host)
    }

    private func tickPresence(_ host: SimulatedHost) {
        self.plan(on: host, after: self.options.tickTime) { [unowned self] in
            self.tickPresence(host)
            let others = self.hosts.filter { $0 !== host }
            guard let outcome = host.presence?.tick(others: others.map(\.id), now: self.trueTime) else { return }
            for other in others where outcome.isSignDue && other.isUp { self.sendSign(from: host.id, to: other) }
            self.notifyGroups(outcome.news, of: host)
        }
    }

    private var trueTime: WallTime { NodeWorld.epoch + Int64(self.now) }

    private func sendSign(from node: NodeID, to target: SimulatedHost) {
        self.bring(from: node, to: target) { [unowned self] in
            self.notifyGroups(target.presence?.heard(node, now: self.trueTime) ?? [], of: target)
        }
    }

    /// Wakes another node's replica, bypassing the thread of this node's own.
    func wake(_ number: GroupID, at node: NodeID, from host: SimulatedHost) {
        let target = self.host(node)
        self.bring(from: host.id, to: target) { [unowned self] in
            if let group = target.group(number) { self.step(target, group, [.wake]) }
        }
    }

    /// A paused process finds what has come when it runs again.
    private func bring(from node: NodeID, to target: SimulatedHost, _ body: @escaping () -> Void) {
        self.carry(from: node, to: target.id) { [unowned self] in self.plan(on: target, after: 0, body) }
    }

    private func notifyGroups(_ news: [ReplicaInput], of host: SimulatedHost) {
        guard !news.isEmpty else { return }
        for group in host.groups where group.number != .cluster { self.step(host, group, news) }
    }

    /// Called after each turn of a group.
    func reportSleep(_ host: SimulatedHost, _ group: HostedGroup) {
        guard group.replica.isGroupAsleep != group.wasAsleep else { return }
        group.wasAsleep.toggle()
        if group.wasAsleep, !group.isLeader { self.count(.sleep) }
        self.gateway.take(.asleep(group.wasAsleep), at: host, group)
    }
}
