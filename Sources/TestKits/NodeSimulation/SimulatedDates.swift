import Basics
import RaftCore
import ReplicaCore
import Simulation
import StateMachine

/// Machines whose date is wrong by minutes or weeks, and is corrected later. Every node runs a `ClockKeeper`.
///
/// The atlas: a majority never *starts* with a wrong date, because nobody could tell it from a long gap.
final class SimulatedDates {
    private struct Machine {
        /// How far its clock is off.
        var error: Int64 = 0
        /// Whether a restart corrects it.
        var endsWithRestart = false
        /// The node's keeper, whose record outlasts a restart.
        var keeper: ClockKeeper?
    }

    private static let errors: [Int64] = [120_000, 7_200_000, 40 * 86_400_000]
    /// Ordinary skew and drift stay below this.
    private static let slack: Int64 = 1_000

    private unowned let world: NodeWorld
    private var machines: [NodeID: Machine] = [:]
    private var random: SplitMix64

    init(_ world: NodeWorld) {
        self.world = world
        self.random = SplitMix64(seed: world.options.seed ^ 0x0DE5_0000_DA7E_0001)
    }

    private var trueTime: WallTime { NodeWorld.epoch + Int64(self.world.now) }

    /// Whether all machines are right, and all running nodes go by them.
    private var areRight: Bool {
        self.machines.values.allSatisfy { $0.error == 0 }
            && self.world.hosts.allSatisfy { !$0.isUp || abs(self.error(of: $0)) <= Self.slack }
    }

    var isAtRest: Bool {
        guard self.world.options.hasWrongDates else { return true }
        return self.areRight && self.world.hosts.allSatisfy { !$0.isUp || self.standing(of: $0).mayExpire }
    }

    func standing(of host: SimulatedHost) -> ClockStanding {
        guard var standing = self.machines[host.id]?.keeper?.standing else { return ClockStanding() }
        if self.world.options.has(.dateOfStartKept) { standing.correction = 0 }
        return standing
    }

    private func error(of host: SimulatedHost) -> Int64 {
        host.localTime(self.world.now) + (self.machines[host.id]?.keeper?.standing.correction ?? 0) - self.trueTime
    }

    // MARK: Faults

    func begin() {
        guard self.world.options.hasWrongDates else { return }
        self.world.plan(after: 200 + self.random.next(below: 1_500)) { [unowned self] in
            guard !self.world.isHealing else { return }
            if self.areRight { self.inject() }
            self.begin()
        }
    }

    private func inject() {
        let hosts = self.world.hosts.filter { !$0.isGone }
        let host = hosts[self.random.next(below: hosts.count)]
        let size = Self.errors[self.random.next(below: Self.errors.count)]
        let kind = self.random.next(below: 4)
        if kind == 0 {
            self.world.count(.dateLeap)
            // Smaller steps of all machines would rightly be followed.
            let error = max(size, 7_200_000)
            for host in hosts where host.isUp {
                self.machines[host.id]?.error = error
                self.machines[host.id]?.endsWithRestart = true
            }
        } else {
            self.world.count(.wrongDate)
            self.machines[host.id]?.error = self.random.next(below: 3) == 0 ? -size : size
            if kind > 1, host.isUp { self.world.crash(host, as: .crash) }
        }
        self.world.plan(after: 1_000 + self.random.next(below: 5_000)) { [unowned self] in
            self.machines = self.machines.mapValues { Machine(keeper: $0.keeper) }
        }
    }

    // MARK: A node

    /// Sets the steady clock of a starting node by its machine.
    func boot(_ host: SimulatedHost) {
        guard self.world.options.hasWrongDates else { return }
        var machine = self.machines[host.id] ?? Machine()
        if machine.endsWithRestart { machine = Machine(keeper: machine.keeper) }
        host.errorAtStart = machine.error
        let record = machine.keeper?.record ?? ClockKeeper.Record(trusted: nil)
        machine.keeper = ClockKeeper(record, now: host.localTime(self.world.now))
        self.machines[host.id] = machine
    }

    /// One comparison with the peers that a node reaches.
    func compare(_ host: SimulatedHost, with peers: [SimulatedHost]) -> LeaderEligibility.ClockVerdict? {
        guard let machine = self.machines[host.id], var keeper = machine.keeper else { return nil }
        let steady = host.localTime(self.world.now)
        var readings = ClockKeeper.Readings(steady: steady, machine: steady + (machine.error - host.errorAtStart))
        let voters = host.groups.first?.replica.configuration.allVoters ?? []
        if !self.world.options.has(.dateConfirmedAlone) {
            readings.voterCount = voters.count
            readings.isVoter = voters.contains(host.id)
        }
        readings.peers = peers.compactMap { other in
            guard let theirs = self.machines[other.id]?.keeper else { return nil }
            var peer = ClockKeeper.Peer(offset: other.localTime(self.world.now) + theirs.standing.correction - steady)
            peer.step = theirs.step
            peer.isConfirmed = theirs.isConfirmed
            peer.hasGap = theirs.hasGap
            peer.isVoter = voters.contains(other.id)
            return peer
        }
        let correction = keeper.standing.correction
        keeper.take(readings)
        self.machines[host.id]?.keeper = keeper
        if abs(keeper.standing.correction - correction) > Self.slack { self.world.count(.dateCorrected) }
        if keeper.standing.mayExpire, abs(self.error(of: host)) > Self.slack {
            self.world.violation(
                "nothing expires by a wrong date: that of \(host.id) is \(self.error(of: host)) ms off"
            )
        }
        return host.right.compareClocks(keeper.offsets, yields: keeper.yields)
    }

    func checkTime(of group: HostedGroup) {
        guard self.world.options.hasWrongDates else { return }
        let ahead = group.replica.position.time - GroupTime(by: self.trueTime)
        if ahead > Self.slack {
            self.world.violation("group time is never ahead: \(ahead) ms in group \(group.number)")
        }
    }
}

extension FaultKind {
    /// One machine's date is wrong for a while. If it is disabled, the seed runs with right dates.
    static let wrongDate = Self("wrong-date")
    /// The clocks of all running nodes jump forward for a while.
    static let dateLeap = Self("date-leap")
    /// A node has followed a correction of its machine; not a fault, but counted like one.
    static let dateCorrected = Self("date-corrected")
}
