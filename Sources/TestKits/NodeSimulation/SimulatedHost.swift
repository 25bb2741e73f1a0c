import Identifiers
import ProcessEngine
import RaftCore
import RaftLog
import Randomness
import ReplicaCore
import SQLite
import SimulatedDisk
import Simulation
import StateStore
import TestCatalogue

enum SimulatedHostError: Error {
    case powerIsOff
    case syncFailed
    case noSpace
    case noFile
    case logIsDamaged
}

/// One node of the world: a disk, a clock, and while it runs the production log and replicas on them. Beside that it
/// does what the node's driver does, and decides nothing.
final class SimulatedHost {
    private struct CrashSubject: Hashable {
        var group: GroupID
        var mark: ExecutionMark
    }

    let id: NodeID
    let options: NodeSimulationOptions
    /// Empty for a node that joins later.
    let founders: [NodeID]
    private(set) var disk: SimulatedDisk
    /// What is on the disk while the node does not run.
    private var image: DiskImage
    private(set) var log: (any DurableLog)?
    private(set) var groups: [HostedGroup] = []
    /// Counts starts; what was planned for an earlier life is void.
    private(set) var life = 0
    /// The disk is lost or the node was removed: it never comes back.
    var isGone = false
    var pausedUntil = 0
    /// Syncs take until then.
    var stalledUntil = 0
    /// A sync does not return until then.
    var hungUntil = 0
    var isDiskFull = false
    /// Whether the files of others leave little space on the disk.
    var isCrowded = false
    /// What the space on the disk allows.
    var spaceLimit = SpaceLimit()
    /// Whether a row of one of its states rots before it starts again.
    var rots = false
    /// Groups with a state of which a row is not what was written.
    var rotten: Set<GroupID> = []
    /// Those of them whose digest says the same as their rows: only the others can tell.
    var wrong: Set<GroupID> = []
    /// How often a state of this node has been replaced because it was damaged.
    private(set) var repairs = 0
    /// Whether a page of the present state of the instances was changed, and whether one ever was.
    private(set) var isFlipped = false
    private(set) var wasEverFlipped = false
    /// By group and generation of its state.
    var streams: [GroupID: [UInt64: SimulatedStream]] = [:]
    /// Whether a replica is at work: a failure then leaves it in a state that nobody knows.
    var isStepping = false
    /// What has ended processes of this node, and how often: its crash file.
    private var crashes: [CrashSubject: Int] = [:]
    /// What its crash file ever held.
    private var allCrashes: [CrashSubject: Int] = [:]
    /// What speaks against this node as leader.
    var right = LeaderEligibility(isClockKnown: true)
    /// Which other nodes it hears; nil where no group sleeps.
    var presence: NodePresence?
    /// How far the clock is from true time in milliseconds, and how much too fast in millionths.
    var clockOffset: Int64 = 0
    var clockDrift: Int64 = 0

    init(_ id: NodeID, founders: [NodeID], options: NodeSimulationOptions) {
        self.id = id
        self.founders = founders
        self.options = options
        let groups = options.groupNumbers(through: options.foundedGroups)
        self.image = FormattedDisks.image(of: id, founders: founders, groups: groups)
        self.disk = SimulatedDisk(self.image)
    }

    var isUp: Bool { self.log != nil }

    func group(_ number: GroupID) -> HostedGroup? { self.groups.first { $0.number == number } }

    /// The host's clock at a moment of true time, in milliseconds since 1970.
    func localTime(_ now: Int) -> WallTime {
        NodeWorld.epoch + Int64(now) + Int64(now) * self.clockDrift / 1_000_000 + self.clockOffset
    }

    /// The space on the disk in bytes, as the system tells it: that of an ordinary disk.
    var space: (available: UInt64, total: UInt64) {
        let total: UInt64 = 1 << 30
        return (self.isDiskFull ? 0 : self.isCrowded ? total / 16 : total / 2, total)
    }

    var stateOptions: StateOptions {
        StateOptions(
            cacheBytes: 512 << 10,
            checkpointBytes: self.options.checkpointBytes,
            durableCommitBytes: 8 * self.options.checkpointBytes,
            settling: self.options.settling,
            vfs: self.disk.name
        )
    }

    // MARK: Starting and ending

    /// Starts the node from its disk, whose power may go again on the way.
    func start(seed: UInt64, cutAfter operations: Int?, now: Int) throws {
        self.life += 1
        self.disk = SimulatedDisk(self.image, seed: seed)
        if self.options.has(.noSync) { self.disk.ignoreSyncs() }
        if self.options.has(.pageSumsSkipped) { PageChecks.turnOff(vfs: self.disk.name) }
        if let operations { self.disk.cutPower(after: operations) }
        let log = try FormattedDisks.openLog(self.id, on: self.disk, options: self.options)
        self.log = log
        self.groups = try log.groups().enumerated().map { place, group in
            try HostedGroup(
                group,
                host: self,
                log: log,
                seed: seed &+ UInt64(place),
                time: self.localTime(now)
            )
        }
    }

    /// Opens a group that was added to the cluster. Its founders begin its log; all others wait for a snapshot.
    func add(_ number: GroupID, founders: [NodeID], seed: UInt64, now: Int) throws {
        guard let log = self.log else { return }
        let founding = Founding.snapshot(Membership(configuration: ClusterConfiguration(voters: founders)))
        let snapshot = founders.contains(self.id) ? founding : SnapshotMetadata()
        try log.createGroup(number, incarnation: IncarnationID(1), snapshot: snapshot)
        let group = try HostedGroup(number, host: self, log: log, seed: seed, time: self.localTime(now))
        self.groups.append(group)
    }

    /// Ends the process and cuts the disk's power: what was not synced may be gone.
    func crash(_ loss: DiskImage.Loss) {
        self.image = self.disk.afterPowerCut(loss)
        self.forget()
    }

    /// Ends the process alone: the next one finds all that this one wrote, synced or not. The system may have dropped
    /// what it gave up on, though.
    func endProcess(dropsCleanPages: Bool) {
        self.image = self.disk.image
        if dropsCleanPages { self.image.dropCleanPages() }
        self.forget()
    }

    /// Cuts the power while the node does not run.
    func losePower(_ loss: DiskImage.Loss) { self.image = self.image.afterPowerCut(loss) }

    private func forget() {
        self.isStepping = false
        // Nothing that is said while objects go away reaches the disk.
        self.disk.cutPower(after: 0)
        for group in self.groups { group.reader.findSnapshot = { _ in nil } }
        self.groups = []
        self.log?.close()
        self.log = nil
        self.life += 1
        self.pausedUntil = 0
        self.stalledUntil = 0
        self.hungUntil = 0
        self.isDiskFull = false
        self.isCrowded = false
        self.spaceLimit = SpaceLimit()
    }

    // MARK: Damage and blame

    /// A group has another state: nothing is wrong with it.
    func isReplaced(_ group: GroupID) {
        if group == EngineGroups.instances { self.isFlipped = false }
        self.isSound(group)
    }

    /// Rows of a group's state, and what is kept of them, may be about to become other than what was applied.
    func isWrong(_ group: GroupID) {
        self.rotten.insert(group)
        self.wrong.insert(group)
    }

    /// They did not.
    func wasNeverWrong(_ group: GroupID) {
        self.rotten.remove(group)
        self.wrong.remove(group)
    }

    /// What was wrong with a group's state is there no more. A flipped bit may come back: a page that was written anew
    /// is lost with the power until it is synced.
    func isSound(_ group: GroupID) {
        guard self.rotten.remove(group) != nil else { return }
        self.repairs += 1
        self.wrong.remove(group)
    }

    /// Changes one bit of a database file, which nobody notices at this moment.
    ///
    /// - Parameter place: which bit, of those there are.
    /// - Returns: false for an empty file.
    func flip(_ path: String, place: UInt64) -> Bool {
        let bits = UInt64(self.disk.image.size(of: path)) * 8
        guard bits > 0 else { return false }
        self.disk.flipBit(of: path, at: Int(place % bits))
        self.isFlipped = true
        self.wasEverFlipped = true
        return true
    }

    /// As `flip`, in the log, but for its newest write: damage there may look as if that had been cut short.
    func flipLog(place: UInt64) -> Bool {
        let image = self.disk.image
        let paths = image.paths.filter { $0.hasPrefix("log/segment-") }
        guard !paths.isEmpty else { return false }
        let path = paths[Int(place >> 32) % paths.count]
        let end = image.contents(of: path).flatMap { SegmentRaftLog.newestWrite(in: $0) } ?? 0
        guard end > 0 else { return false }
        self.disk.flipBit(of: path, at: Int(place % UInt64(end * 8)))
        return true
    }

    /// Puts another member's state in the place of one that cannot be opened, while the node does not run. The log
    /// takes it as it takes any snapshot.
    ///
    /// - Returns: the last entry that is in it; nil if the log has more, so that a later state is needed.
    func reset(_ number: GroupID, to item: SimulatedSnapshot) throws -> EntryID? {
        self.disk = SimulatedDisk(self.image)
        let log = try FormattedDisks.openLog(self.id, on: self.disk, options: self.options)
        defer {
            log.close()
            self.image = self.disk.image
        }
        let status = try log.status(of: number)
        let position = item.manifest.position
        guard position.appliedIndex >= status.lastIndex,
            position.appliedIndex > status.snapshot.index
        else { return nil }
        let next = status.stateGeneration + 1
        try self.place(item, of: number, as: next, beside: status.stateGeneration)
        let id = EntryID(term: position.appliedTerm, index: position.appliedIndex)
        let members = try Membership(decoding: item.manifest.membership)
        try log.append(
            LogWrite(
                group: number,
                incarnation: IncarnationID(1),
                snapshot: SnapshotMetadata(index: id.index, term: id.term, configuration: members.configuration),
                stateGeneration: next
            )
        )
        self.isReplaced(number)
        return id
    }

    /// Counts a process that ended by executing something.
    ///
    /// - Returns: how often that has ended a process of this node.
    func blame(_ mark: ExecutionMark, in group: GroupID) -> Int {
        let subject = CrashSubject(group: group, mark: mark)
        self.crashes[subject, default: 0] += 1
        self.allCrashes[subject, default: 0] += 1
        return self.allCrashes[subject, default: 0]
    }

    /// What a process that starts tells its replicas to put aside.
    func takeBlamed() -> [(group: GroupID, input: ReplicaInput)] {
        let records = self.crashes.map { CrashRecord(group: $0.key.group, mark: $0.key.mark, times: UInt8($0.value)) }
        var marks = CrashMarks(own: records.sorted { ($0.group, $0.mark.id) < ($1.group, $1.mark.id) })
        let blamed = marks.takeGuilty()
        if self.options.has(.crashMarksForgottenEarly), !blamed.isEmpty { self.crashes = [:] }
        return blamed
    }

    /// It is quarantined by a committed event, or gone.
    func settle(_ mark: ExecutionMark, in group: GroupID) {
        self.crashes[CrashSubject(group: group, mark: mark)] = nil
    }

    // MARK: Files

    static func folder(_ group: GroupID, _ generation: UInt64) -> String { "state/\(group)/\(generation)" }

    /// Puts a received state beside the present one, durably.
    func place(_ item: SimulatedSnapshot, of group: GroupID, as next: UInt64, beside present: UInt64) throws {
        self.removeGenerations(of: group, but: present)
        let incoming = "incoming/\(group)/\(StateFile.name)"
        self.disk.removeDatabase(incoming)
        defer { self.disk.removeDatabase(incoming) }
        guard self.disk.store(item.bytes, as: incoming) else { throw SimulatedHostError.noSpace }
        let file = StateFile(path: incoming, schema: .simulated, vfs: self.disk.name)
        try SnapshotInstaller.prepare(file, as: item.manifest)
        let target = "\(Self.folder(group, next))/\(StateFile.name)"
        guard self.disk.store(self.disk.image.contents(of: incoming) ?? [], as: target) else {
            throw SimulatedHostError.noSpace
        }
        self.streams[group, default: [:]][next] = item.stream
    }

    /// Removes what an installation that was not finished left, or what one that was has replaced.
    func removeGenerations(of group: GroupID, but kept: UInt64) {
        let prefix = "state/\(group)/"
        let present = "\(Self.folder(group, kept))/"
        self.streams[group] = self.streams[group]?.filter { $0.key == kept }
        for path in self.disk.image.paths where path.hasPrefix(prefix) && !path.hasPrefix(present) {
            self.disk.remove(path)
        }
    }

    /// Changes one row of one state behind its digest's back. What the clients read directly stays as it is: a reader
    /// has nothing to compare a row with, pages have.
    ///
    /// - Returns: the groups whose state was changed.
    func rotRow(random: inout SplitMix64) throws -> Set<GroupID> {
        let disk = SimulatedDisk(self.image)
        var changed: Set<GroupID> = []
        for path in self.image.paths where path.hasSuffix(StateFile.name) && path.hasPrefix("state/") && changed.isEmpty
        {
            guard let group = path.split(separator: "/").dropFirst().first.flatMap({ UInt32($0) }) else { continue }
            // The state of an added group may be half made.
            guard Int(group) <= self.options.foundedGroups else { continue }
            let options = DatabaseOptions(access: .readWrite, autocheckpointPages: 0, vfs: disk.name)
            let database = try Database(path: path, options: options)
            let jobs = try database.int64("SELECT count(*) FROM job") ?? 0
            guard jobs > 0 else { continue }
            let place = random.next(below: Int(jobs))
            let row = "(SELECT rowid FROM job LIMIT 1 OFFSET \(place))"
            try database.execute("UPDATE job SET lastUpdateTime = lastUpdateTime + 7 WHERE rowid = \(row)")
            changed.insert(GroupID(group))
        }
        self.image = disk.afterPowerCut(.losesNothing)
        return changed
    }

    /// The planted defect: the applied index goes back although its effects are there.
    func setBackAppliedIndexes(random: inout SplitMix64) throws {
        let disk = SimulatedDisk(self.image)
        for path in self.image.paths where path.hasSuffix(StateFile.name) {
            guard random.next(below: 2) == 0 else { continue }
            let options = DatabaseOptions(access: .readWrite, autocheckpointPages: 0, vfs: disk.name)
            let database = try Database(path: path, options: options)
            try database.execute("UPDATE engine_position SET appliedIndex = appliedIndex - 1 WHERE appliedIndex > 2")
        }
        self.image = disk.afterPowerCut(.losesNothing)
    }
}

extension SimulatedDisk {
    /// Removes a database with all that belongs to it.
    func removeDatabase(_ path: String) {
        for suffix in ["", "-wal", "-journal"] { self.remove(path + suffix) }
    }
}
