import Basics
import ProcessEngine
import ReplicaCore
import SimulatedDisk
import Simulation
import StateStore

/// Fault injection and operator actions.
extension NodeWorld {
    func planFault() {
        self.plan(after: 1 + self.random.next(below: 2 * self.options.faultInterval)) { [unowned self] in
            guard !self.isHealing else { return }
            self.injectFault()
            self.planFault()
        }
    }

    private func injectFault() {
        if let limit = self.options.scenario.faultLimit, self.injected >= limit { return }
        let total = self.options.weights.reduce(0) { $0 + $1.weight }
        guard total > 0 else { return }
        var choice = self.random.next(below: total)
        for (kind, weight) in self.options.weights {
            if choice < weight {
                if !self.options.scenario.disabledFaults.contains(kind) { self.inject(kind) }
                return
            }
            choice -= weight
        }
    }

    private func inject(_ fault: FaultKind) {
        self.injected += 1
        let host = self.anyHost()
        switch fault {
        case .powerCut, .crash: self.crashSome(host, fault)
        case .killAtWrite: self.killSoon(host)
        case .syncFailure: if host.isUp { host.disk.failSyncs(leaving: self.anyLoss()) }
        case .crashAtWrite: if host.isUp { host.disk.cutPower(after: self.random.next(below: 40)) }
        case .partition: self.partition()
        case .oneWayCut:
            for _ in 0...self.random.next(below: 3) {
                self.cuts.insert(Link(from: self.anyHost().id, to: self.anyHost().id))
            }
            self.count(fault)
        case .diskStall:
            host.stalledUntil = self.now + self.draw(100...3_000)
            self.count(fault)
        case .diskFull: self.fillDisk(host)
        case .clockJump: self.jumpClock(host)
        case .pause: self.pause(host)
        case .transfer: self.transferSomewhere()
        case .compaction: self.compactSome(host)
        case .membership, .diskLoss: self.operators.begin(fault)
        case .mayNotLead: self.crowdDisk(host)
        case .rottenRow: self.rot(host)
        case .wrongRow, .strayRows: self.makeWrong(self.struckBefore() ?? host, by: fault)
        case .hungDisk: self.hang(host)
        case .bitFlip: self.flipBit(self.struckBefore() ?? host)
        default: break
        }
    }

    private func crashSome(_ host: SimulatedHost, _ fault: FaultKind) {
        let victims = self.random.next(below: 8) == 0 ? self.hosts : [host]
        for victim in victims {
            if fault == .powerCut { self.cutPower(of: victim) } else if victim.isUp { self.crash(victim, as: fault) }
        }
    }

    /// A power cut also affects a node that is down.
    func cutPower(of host: SimulatedHost) {
        guard !host.isGone else { return }
        if host.isUp { self.crash(host, as: .powerCut) } else { host.losePower(self.anyLoss()) }
    }

    /// Kills a process within one of its next writes or, as often, within a sync.
    private func killSoon(_ host: SimulatedHost) {
        guard host.isUp else { return }
        if self.random.next(below: 2) == 0 {
            host.disk.killProcess(inSyncAfter: self.random.next(below: 4))
        } else {
            host.disk.killProcess(after: self.random.next(below: 40))
        }
    }

    /// Heals the network, isolates a node, or splits the nodes.
    private func partition() {
        self.cuts = []
        let ids = self.hosts.filter { !$0.isGone }.map(\.id)
        switch self.random.next(below: 3) {
        case 0: return
        case 1:
            let alone = self.anyHost().id
            for id in ids where id != alone { self.cut(alone, id) }
        default:
            let side = ids.filter { _ in self.random.next(below: 2) == 0 }
            for left in side { for right in ids where !side.contains(right) { self.cut(left, right) } }
        }
        self.count(.partition)
    }

    private func cut(_ left: NodeID, _ right: NodeID) {
        self.cuts.insert(Link(from: left, to: right))
        self.cuts.insert(Link(from: right, to: left))
    }

    private func fillDisk(_ host: SimulatedHost) {
        guard host.isUp, !host.isDiskFull else { return }
        self.count(.diskFull)
        host.isDiskFull = true
        host.disk.limit(toBytes: host.disk.image.totalBytes + self.random.next(below: 60_000))
        self.plan(on: host, after: self.draw(300...3_000)) { [unowned self] in self.freeDisk(host) }
    }

    private func freeDisk(_ host: SimulatedHost) {
        host.isDiskFull = false
        host.disk.heal()
    }

    /// The jump stays within the clock skew allowed for a leader, unless the `wallClockTime` bug is injected.
    private func jumpClock(_ host: SimulatedHost) {
        self.count(.clockJump)
        let bound = self.options.has(.wallClockTime) ? 20_000 : Int(NodeWorld.clockBound)
        host.clockOffset = Int64(self.random.next(below: 2 * bound + 1) - bound)
        host.clockDrift = Int64(self.random.next(below: 401) - 200)
    }

    private func pause(_ host: SimulatedHost) {
        guard host.isUp, host.pausedUntil <= self.now else { return }
        self.count(.pause)
        host.pausedUntil = self.now + self.draw(100...4_000)
    }

    /// An operator requests a leadership transfer at the target or the current leader, whichever responds.
    private func transferSomewhere() {
        let group = self.groupNumbers[self.random.next(below: self.groupNumbers.count)]
        guard let leader = self.leaderHost(group) else { return }
        self.count(.transfer)
        let target = self.random.next(below: 2) == 0 ? nil : self.anyHost()
        let asked = [target, leader].compactMap { $0 }.first { $0.isUp && $0.pausedUntil <= self.now }
        guard let hosted = asked?.group(group) else { return }
        self.gateway.transferLeadership(hosted, to: target?.id)
    }

    private func compactSome(_ host: SimulatedHost) {
        guard host.isUp, host.pausedUntil <= self.now, !self.isHung(host) else { return }
        self.count(.compaction)
        for group in host.groups {
            group.state.requestDurableCommit()
            let tail = group.core.timing.logTail
            group.core.timing.logTail = 0
            self.notify(host, group, .surveyDue)
            group.core.timing.logTail = tail
        }
    }

    /// Other files leave so little disk space that the node, once it notices, neither leads nor accepts commands.
    private func crowdDisk(_ host: SimulatedHost) {
        guard host.isUp, host.pausedUntil <= self.now else { return }
        self.count(.mayNotLead)
        host.isCrowded = true
        self.plan(on: host, after: self.draw(500...3_000)) { host.isCrowded = false }
    }

    func healAll() {
        self.cuts = []
        for host in self.hosts where !host.isGone {
            if !host.isUp {
                self.start(host)
                continue
            }
            // A scheduled power cut or kill happens now, so that none is pending.
            if host.disk.isEnding {
                self.crash(host, as: host.disk.ending == .kill ? .killAtWrite : .crashAtWrite)
                continue
            }
            self.freeDisk(host)
            host.stalledUntil = 0
            self.endHang(host)
            host.isCrowded = false
            self.checkSpace(of: host)
        }
    }
}
