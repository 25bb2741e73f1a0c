import Basics
import ProcessEngine
import RaftCore
import ReplicaCore
import SimulatedDisk
import Simulation
import StateStore

/// Hung disks: a group's thread blocks in a sync that does not return, and its inputs queue up. Callers must still get
/// a response by their deadline, and another node must take over.
extension NodeWorld {
    /// Each value is several election timeouts.
    private static let hangTime = 1_500...8_000

    func isHung(_ host: SimulatedHost) -> Bool { host.hungUntil > self.now }

    /// Whether a group's thread is blocked by a hung disk or a slow operation.
    func isHeldUp(_ group: HostedGroup) -> Bool { group.heldUpUntil > self.now }

    /// The node's time after a step's actions. If work remains, a tick may be due by then, and the rest runs in another
    /// turn together with the inputs that arrived meanwhile.
    func endOfStep(of group: HostedGroup) -> WallTime {
        let now = group.host.localTime(self.now)
        guard group.core.hasWorkLeft, self.chance(10) else { return now }
        // The clock may have been set back.
        let length = Int(min(max(1, group.core.nextTick - now), group.core.timing.tick))
        group.busyUntil = self.now + length
        self.plan(on: group.host, after: length) { [unowned self, unowned group] in self.step(group.host, group, []) }
        return group.core.nextTick
    }

    func hang(_ host: SimulatedHost) {
        guard host.isUp, !self.isHung(host), host.pausedUntil <= self.now else { return }
        self.count(.hungDisk)
        let length = self.draw(Self.hangTime)
        host.hungUntil = self.now + length
        self.plan(on: host, after: length) { [unowned self] in self.endHang(host) }
    }

    /// The sync returns, and the threads process their queued inputs.
    func endHang(_ host: SimulatedHost) {
        guard host.isUp, host.hungUntil > 0 else { return }
        host.hungUntil = 0
        for group in host.groups {
            let isOutlived = self.hosts.contains { other in
                other.group(group.number).map { $0.isLeader && $0.replica.term > group.replica.term } ?? false
            }
            if group.isLeader, isOutlived { self.count(.hangOutlived) }
            // The sync counts as work, not as a pause.
            group.core.rested(time: host.localTime(self.now))
            self.step(host, group, [])
        }
    }
}

/// Commands that crash the process that executes them.
extension NodeWorld {
    func watchTraps(_ group: HostedGroup, on host: SimulatedHost) {
        guard group.number != EngineGroups.cluster else { return }
        group.marker.isTrap = { [unowned self, unowned host, unowned group] mark in
            guard mark.kind == .timer, let events = self.checkers[group.number]?.events,
                let instance = events.instance(ofTimer: Key(mark.id)),
                events.instances[instance]?.businessID == SimulatedEndless.trap,
                (try? group.state.timer(Key(mark.id))) != nil,
                (try? group.state.quarantine(subject: QuarantineSubject.text(ofInstance: instance))) == nil
            else { return false }
            // Nothing reaches the disk from here on.
            host.disk.killProcess(after: 0)
            return true
        }
    }

    /// Records the command that crashed a process, if one did.
    func noteTrap(of host: SimulatedHost) -> Bool {
        guard
            let (group, mark) = host.groups.lazy.compactMap({ group in
                group.marker.trapped.map { (group.number, $0) }
            }).first
        else { return false }
        let times = host.blame(mark, in: group)
        if times > CrashMarks.limit {
            self.violation("quarantine: \(host.id) was ended \(times) times by \(mark.kind) \(mark.id)")
        }
        return true
    }

    func isTrap(_ record: QuarantineRecord) -> Bool {
        let events = self.checker(ofInstance: SimulatedEndless.trap)?.events
        guard let instance = events?.instanceByBusinessID[SimulatedEndless.trap] else { return false }
        return record.subject == QuarantineSubject.text(ofInstance: instance)
    }
}

/// Records which command crashes a process.
final class TrapMarker: ExecutionMarker {
    /// Whether executing this crashes the process.
    var isTrap: (ExecutionMark) -> Bool = { _ in false }
    private(set) var trapped: ExecutionMark?

    func willExecute(_ mark: ExecutionMark) {
        if self.trapped == nil, mark.kind != .none, self.isTrap(mark) { self.trapped = mark }
    }

    func didExecute() {}
}
