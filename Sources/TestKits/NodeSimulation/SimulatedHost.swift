import Basics
import ProcessEngine
import RaftCore
import RaftLog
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

/// One simulated node: a disk, a clock and, while it runs, the production log and replicas. It does the I/O of a node's
/// driver and makes no decisions itself.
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
    /// Counts starts; events scheduled for an earlier process are ignored.
    private(set) var life = 0
    /// The disk is lost or the node was removed: it never comes back.
    var isGone = false
    var pausedUntil = 0
    /// Syncs are delayed until then.
    var stalledUntil = 0
    /// A sync does not return until then.
    var hungUntil = 0
    var isDiskFull = false
    /// Whether other files leave little space on the disk.
    var isCrowded = false
    /// What the space on the disk allows.
    var spaceLimit = SpaceLimit()
    /// Whether a row of one of its states is corrupted before its next start.
    var rots = false
    /// Groups whose state has a corrupted row.
    var rotten: Set<GroupID> = []
    /// Those of them whose digest matches their rows, so that only the other members can tell.
    var wrong: Set<GroupID> = []
    /// How often a state of this node has been replaced because it was damaged.
    private(set) var repairs = 0
    /// Whether a page of the current instance state has a flipped bit, and whether one ever had.
    private(set) var isFlipped = false
    private(set) var wasEverFlipped = false
    /// By group and generation of its state.
    var streams: [GroupID: [UInt64: SimulatedStream]] = [:]
    /// The file of the last state that it has received.
    private var lastPlaced: String?
    /// Whether a replica is in a step; a failure then leaves it in an unknown state.
    var isStepping = false
    /// Its crash file: the commands that have crashed this node, and how often.
    private var crashes: [CrashSubject: Int] = [:]
    /// What its crash file ever held.
    private var allCrashes: [CrashSubject: Int] = [:]
    /// The conditions that keep this node from leading.
    var right = LeaderEligibility(isClockKnown: true)
    /// Which other nodes it hears; nil where no group sleeps.
    var presence: NodePresence?
    /// The clock's offset from true time in milliseconds, and its drift in parts per million.
    var clockOffset: Int64 = 0
    var clockDrift: Int64 = 0
    /// How far its machine's date was off when it started, which its steady clock keeps.
    var errorAtStart: Int64 = 0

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

    /// The host's steady clock at a moment of true time, in milliseconds since 1970.
    func localTime(_ now: Int) -> WallTime {
        NodeWorld.epoch + Int64(now) + Int64(now) * self.clockDrift / 1_000_000 + self.clockOffset + self.errorAtStart
    }

    /// The disk space in bytes as the system would report it, scaled to an ordinary disk.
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

    // MARK: Starting and stopping

    /// Starts the node from its disk. The power may be cut again during the start.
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
        if self.options.has(.snapshotNotDurable), let path = self.lastPlaced { self.disk.removeDatabase(path) }
        self.image = self.disk.afterPowerCut(loss)
        self.forget()
    }

    /// Kills only the process. The next one sees everything that it wrote, synced or not, except that the kernel may
    /// have evicted pages that it gave up on.
    func endProcess(dropsCleanPages: Bool) {
        self.image = self.disk.image
        if dropsCleanPages { self.image.dropCleanPages() }
        self.forget()
    }

    /// Cuts the power while the node does not run.
    func losePower(_ loss: DiskImage.Loss) { self.image = self.image.afterPowerCut(loss) }

    private func forget() {
        self.isStepping = false
        // Nothing written during deallocation may reach the disk.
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

    /// Records that a group's state was replaced with a healthy one.
    func isReplaced(_ group: GroupID) {
        if group == EngineGroups.instances { self.isFlipped = false }
        self.isSound(group)
    }

    /// Records that a group's rows and digest may be about to be corrupted.
    func isWrong(_ group: GroupID) {
        self.rotten.insert(group)
        self.wrong.insert(group)
    }

    /// Records that the corruption did not happen after all.
    func wasNeverWrong(_ group: GroupID) {
        self.rotten.remove(group)
        self.wrong.remove(group)
    }

    /// Records that a group's state is healthy again. A flipped bit may come back, because a rewritten page is lost in
    /// a power cut until it is synced.
    func isSound(_ group: GroupID) {
        guard self.rotten.remove(group) != nil else { return }
        self.repairs += 1
        self.wrong.remove(group)
    }

    /// Silently flips one bit of a database file.
    ///
    /// - Parameter place: selects the bit.
    /// - Returns: false for an empty file.
    func flip(_ path: String, place: UInt64) -> Bool {
        let bits = UInt64(self.disk.image.size(of: path)) * 8
        guard bits > 0 else { return false }
        self.disk.flipBit(of: path, at: Int(place % bits))
        self.isFlipped = true
        self.wasEverFlipped = true
        return true
    }

    /// Like `flip`, in the log. It spares the last write, where damage may look like a torn write.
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

    /// Replaces a state that cannot be opened with another member's, while the node is down. The log installs it like
    /// any snapshot.
    ///
    /// - Returns: its last entry; nil if the log is ahead of it, so that a later state is needed.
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

    /// Records that executing something crashed the process.
    ///
    /// - Returns: how often it has crashed this node.
    func blame(_ mark: ExecutionMark, in group: GroupID) -> Int {
        let subject = CrashSubject(group: group, mark: mark)
        self.crashes[subject, default: 0] += 1
        self.allCrashes[subject, default: 0] += 1
        return self.allCrashes[subject, default: 0]
    }

    /// What a starting process tells its replicas to quarantine.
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

    /// Durably stores a received state next to the current one.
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
        self.lastPlaced = target
    }

    /// Removes the remains of an unfinished installation, or the state that a finished one replaced.
    func removeGenerations(of group: GroupID, but kept: UInt64) {
        let prefix = "state/\(group)/"
        let present = "\(Self.folder(group, kept))/"
        self.streams[group] = self.streams[group]?.filter { $0.key == kept }
        for path in self.disk.image.paths where path.hasPrefix(prefix) && !path.hasPrefix(present) {
            self.disk.remove(path)
        }
    }

    /// Corrupts one row of one state without updating its digest. It spares rows that clients read directly, because a
    /// reader cannot verify a row, only a page.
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

    /// The injected bug: a node comes back under its ID with an empty disk.
    func format() {
        let groups = self.options.groupNumbers(through: self.options.foundedGroups)
        self.image = FormattedDisks.image(of: self.id, founders: self.founders, groups: groups)
        self.streams = [:]
    }

    /// The injected bug: the applied index goes back although its effects remain.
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
    /// Removes a database and its companion files.
    func removeDatabase(_ path: String) {
        for suffix in ["", "-wal", "-journal"] { self.remove(path + suffix) }
    }
}
