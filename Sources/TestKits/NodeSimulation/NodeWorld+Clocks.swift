import Basics
import RaftCore
import ReplicaCore
import Simulation

/// Conditions that keep a node from leading: its clock, and its disk space.
extension NodeWorld {
    private static let comparisonTime = (first: 20, later: 500)
    /// How often a node checks its disk space.
    private static let spaceTime = 1_000

    /// A node starts without knowing whether its clock is right. With the injected bug, clocks are never compared.
    func beginClocks(_ host: SimulatedHost) {
        let isAlone = self.options.founders == 1
        host.right = LeaderEligibility(isClockKnown: isAlone || self.options.has(.wallClockTime))
        for group in host.groups where !host.right.mayLead { self.step(host, group, [.mayLead(false)]) }
        if !self.options.has(.wallClockTime), !isAlone { self.compareClocks(host) }
    }

    private func compareClocks(_ host: SimulatedHost) {
        guard host.isUp else { return }
        let reached = self.gateway.forwarding.reach(of: host)
        let own = host.localTime(self.now)
        let peers = self.hosts.filter { reached.contains($0.id) }
        let verdict =
            self.options.hasWrongDates
            ? self.dates.compare(host, with: peers)
            : host.right.compareClocks(peers.map { $0.localTime(self.now) - own })
        if let verdict { self.object(.clock, isRaised: !verdict.agrees, to: host) }
        let time = host.right.isClockKnown ? Self.comparisonTime.later : Self.comparisonTime.first
        self.plan(on: host, after: time) { [unowned self] in self.compareClocks(host) }
    }

    func watchSpace(of host: SimulatedHost) {
        self.checkSpace(of: host)
        self.plan(on: host, after: Self.spaceTime) { [unowned self] in self.watchSpace(of: host) }
    }

    func checkSpace(of host: SimulatedHost) {
        let (available, total) = host.space
        guard host.isUp, let verdict = host.spaceLimit.update(available: available, total: total) else { return }
        self.object(.space, isRaised: verdict.isNearlyFull, to: host)
        for group in host.groups { self.gateway.take(.trouble(verdict.trouble), at: host, group) }
    }

    func object(_ objection: LeaderEligibility.Objection, isRaised: Bool, to host: SimulatedHost) {
        guard let mayLead = host.right.set(objection, isRaised: isRaised) else { return }
        for group in host.groups { self.step(host, group, [.mayLead(mayLead)]) }
    }
}
