import Basics
import ProcessEngine
import RaftCore
import RaftLog
import ReplicaCore
import SQLite
import SimulatedDisk
import Simulation
import StateStore

extension FaultKind {
    /// A bit of a log is flipped.
    static let logFlip = Self("log-flip")
    /// The flip was detected; not a fault, but counted like one.
    static let logFlipFound = Self("log-flip-found")
    /// A state that could not be opened was replaced by another member's.
    static let stateReset = Self("state-reset")
}

/// Bit flips in state files. Page checksums must detect them, on a read or in the scan, before any client sees the
/// data.
extension NodeWorld {
    private static let resetTime = 100...500

    /// Flips a bit while the node runs, in any role.
    func flipBit(_ host: SimulatedHost) {
        let place = self.random.next()
        guard host.isUp, self.mayDamage, let group = host.group(EngineGroups.instances), !group.replica.isAlone,
            let path = group.state.file?.path, host.flip(path, place: place)
        else { return }
        host.rotten.insert(group.number)
        self.count(.bitFlip)
    }

    /// Whether an error is explained by a flipped bit.
    func isFlip(_ error: any Error, on host: SimulatedHost) -> Bool {
        host.isFlipped && (error as? any StorageFailure)?.isDamage ?? false
    }

    /// A read hit a damaged page. If the replica was in a step, its process exits.
    func foundFlip(_ error: any Error, on host: SimulatedHost) {
        if host.isStepping { return self.crash(host, as: .crash) }
        host.rotten.insert(EngineGroups.instances)
        self.plan(on: host, after: 0) { [unowned self] in
            for group in host.groups where group.isRotten { self.step(host, group, [.damageFound("\(error)")]) }
        }
    }

    /// The damage that the scan finds in a state's pages. Skipped unless a bit was flipped.
    func damagedPage(of group: HostedGroup) throws -> String? {
        guard group.host.isFlipped, group.number == EngineGroups.instances, !self.options.has(.pageSumsSkipped)
        else { return nil }
        let damage = try self.inspect(group)
        if damage != nil { group.host.rotten.insert(group.number) }
        return damage
    }

    private func inspect(_ group: HostedGroup) throws -> String? {
        guard let file = group.state.file, let stored = try StoredFile(database: file.path, vfs: file.vfs) else {
            return nil
        }
        return try PageInspection.inspect(stored, path: file.path).damaged.first?.description
    }

    // MARK: Logs

    /// Scans a log that may be damaged. Unlike a state, a log's votes and acknowledgements cannot be restored from
    /// others.
    func scanLog(_ host: SimulatedHost) {
        guard self.operators.failing === host, let found = try? host.log?.inspect(pause: { _ in }) else { return }
        if found.isEmpty {
            self.operators.foundSoundLog(of: host)
        } else {
            self.operators.noticedDamagedLog(of: host)
        }
    }

    // MARK: States that cannot be opened

    /// The node cannot open its state, and gets another member's before it starts.
    func resetLater(_ host: SimulatedHost) {
        if host.isUp { host.endProcess(dropsCleanPages: false) }
        self.plan(after: self.draw(Self.resetTime)) { [unowned self] in self.reset(host) }
    }

    private func reset(_ host: SimulatedHost) {
        guard !host.isUp, !host.isGone else { return }
        let number = EngineGroups.instances
        guard let source = self.leaderHost(number), source !== host, source.pausedUntil <= self.now,
            !self.isHung(source), !self.isCut(source.id, host.id), let group = source.group(number),
            group.replica.damage == nil
        else { return self.resetLater(host) }
        guard self.hasWholeStream(group), let item = self.copyState(of: group) else { return self.resetLater(host) }
        do {
            guard let id = try host.reset(number, to: item) else { return self.resetLater(host) }
            self.checkers[number]?.reset(host.id, to: id)
            self.count(.stateReset)
            self.start(host)
        } catch {
            self.violation("\(host.id) cannot take another state: \(error)")
        }
    }

    // MARK: The end

    /// Checks that all injected damage was detected or is gone.
    func checkPages() {
        // A removed node has nobody to get a state from, and is no longer used.
        let members = self.newestLeader(of: EngineGroups.instances)?.replica.configuration.allMembers ?? []
        for host in self.hosts where host.wasEverFlipped && !host.isGone && members.contains(host.id) {
            guard let group = host.group(EngineGroups.instances), group.replica.damage == nil else { continue }
            self.attempt(on: host) {
                guard let damage = try self.inspect(group) else { return }
                self.violation("damage is found before it does harm: \(host.id) does not know that \(damage)")
            }
        }
    }
}
