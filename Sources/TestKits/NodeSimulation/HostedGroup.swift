import Basics
import ProcessEngine
import RaftCore
import RaftLog
import Records
import ReplicaCore
import SQLite
import SimulatedDisk
import Simulation
import StateStore
import TestCatalogue

/// One group on a running node: the production replica, its state, and its driver's bookkeeping.
final class HostedGroup {
    let number: GroupID
    let core: GroupHost
    var replica: Replica { self.core.replica }
    private(set) var state: SQLiteState
    private(set) var generation: UInt64
    let reader: SimulatedLogReader
    /// The log write in progress, and the time of the last one.
    var work: LogWork?
    var lastWrite = 0
    /// Incoming snapshot offers, and the last one.
    var arrival = SnapshotArrival()
    var lastOffer: RaftMessage?
    /// The files of the received snapshot.
    var incoming: SimulatedSnapshot?
    /// Outgoing snapshot offers, with timeouts shortened for a run of a few seconds.
    var departure = SnapshotDeparture(timing: .init(idle: 5_000, historyPatience: 3_000))
    /// The files that were made for others, by number.
    var outgoing: [UInt64: SimulatedSnapshot] = [:]
    /// The latest attempt to replace a damaged state, and the number of attempts.
    var replacement: StateReplacement?
    var replacements = 0
    /// Another member's state, fetched to replace a damaged one.
    var fetched: SimulatedSnapshot?
    /// When a wake-up is planned, in simulated time.
    var wake: Int?
    /// The group's pending requests on this node.
    var requests: Requests
    /// The leader and membership last reported to them.
    var seen: (leader: NodeID?, members: ClusterConfiguration) = (nil, ClusterConfiguration())
    var wasAsleep = false
    /// Whether another state has replaced the one that was opened.
    private(set) var hasNewState = false
    let host: SimulatedHost
    let marker = TrapMarker()
    /// Until when its thread is busy with a slow operation.
    var busyUntil = 0
    /// Whether the last save hit a full disk; its thread may learn that only after space is free again.
    var hasSavedOnFullDisk = false
    /// Inputs that arrived while its thread was blocked.
    private var waiting = ReplicaInbox()
    private var variableReader: VariableReader?

    /// Opens the group from the host's disk and log.
    ///
    /// - Parameter time: by the host's clock.
    init(_ number: GroupID, host: SimulatedHost, log: any DurableLog, seed: UInt64, time: WallTime) throws {
        self.number = number
        self.host = host
        // Each start of a node has its own IDs.
        let life = host.id.rawValue << 40 | UInt64(host.life) << 8 | UInt64(number.rawValue)
        self.requests = Requests(
            node: host.id,
            group: number,
            isAlone: host.options.isAlone,
            incarnation: life,
            firstRead: life << 16
        )
        let status = try log.status(of: number)
        self.generation = status.stateGeneration
        host.removeGenerations(of: number, but: self.generation)
        let folder = SimulatedHost.folder(number, self.generation)
        let state = try SQLiteState(folder: folder, schema: .simulated, options: host.stateOptions)
        // A founder of an added group may have crashed between creating its log and its state.
        if Int(number.rawValue) > host.options.foundedGroups, status.stateGeneration == 0,
            status.snapshot.index == Founding.index
        {
            try Founding.prepare(state, members: Membership(configuration: status.snapshot.configuration))
        }
        self.state = state
        let members = try Membership(decoding: state.membership).configuration
        self.reader = SimulatedLogReader(log: log, group: number, configuration: members)
        var configuration = RaftConfiguration(id: host.id, group: number)
        configuration.applied = state.position.appliedIndex
        configuration.asynchronousStorageWrites = true
        configuration.randomSeed = seed
        configuration.maxMessageBytes = host.options.maxMessageBytes
        configuration.maxInflightMessages = host.options.maxInflightMessages
        let environment = EngineEnvironment(modelReader: SimulatedModelReader(), limits: host.options.engineLimits)
        let replica = try Replica(
            raft: RaftNode(configuration: configuration, storage: self.reader),
            state: state,
            machine: GroupMachine(group: number, catalogue: .simulated, environment: environment),
            marker: self.marker,
            limits: Self.limits(host.options)
        )
        replica.saver.forgetEnded = { try state.forgetEnded($0) }
        replica.saver.removeArchived = { try state.removeArchived(instances: $0) }
        var timing = HostTiming()
        // Tick clocks differ by up to a tenth.
        timing.tick = Int64(host.options.tickTime) * Int64(90 + seed % 21) / 100
        timing.snapshotPatience = 2_000
        timing.survey = Int64(host.options.upkeepInterval)
        timing.logTail = host.options.logTail
        timing.sleep = host.options.sleep
        self.core = GroupHost(replica: replica, timing: timing, time: time)
    }

    private static func limits(_ options: NodeSimulationOptions) -> ReplicaLimits {
        var limits = ReplicaLimits()
        limits.leaseGraceMilliseconds = options.leaseGrace
        limits.commitNoticeMilliseconds = 5
        limits.openBatches = options.openBatches
        limits.compressesEvents = options.compressesEvents
        // Save often, so that a run of a few seconds has many saves.
        limits.saveMilliseconds = 200
        limits.agreedLevel = Catalogue.simulated.featureLevel
        if !options.has(.unboundedInstances) {
            limits.instanceBurst = NodeSimulationOptions.instanceBurst
            limits.instanceWorkInAll = NodeSimulationOptions.instanceWorkInAll
        } else {
            limits.instanceBurst = .max / 2_000
            limits.instanceWorkInAll = .max / 2_000
        }
        return limits
    }

    /// Whether a row of the state is corrupted.
    var isRotten: Bool { self.host.rotten.contains(self.number) }
    /// Whether its rows are corrupted but its digest matches them.
    var isWrong: Bool { self.host.wrong.contains(self.number) }
    var isLeader: Bool { self.replica.role == .leader }

    /// The group's event stream; nil before it has begun.
    var stream: SimulatedStream? {
        get { self.host.streams[self.number]?[self.generation] }
        set { self.host.streams[self.number, default: [:]][self.generation] = newValue }
    }

    // MARK: Waiting

    /// Until when the group's thread is blocked.
    var heldUpUntil: Int { max(self.host.hungUntil, self.busyUntil) }

    /// Queues an input while the group's thread is blocked. Ticks are dropped.
    ///
    /// - Returns: whether there is room; if not, a message is lost as if in the network.
    @discardableResult
    func put(_ input: ReplicaInput) -> Bool {
        if case .tick = input { return true }
        return self.waiting.append(input)
    }

    func takeWaiting() -> [ReplicaInput] { self.waiting.takeAll() }

    // MARK: States

    /// The files of a snapshot that this node has offered; nil if they are no longer here.
    ///
    /// - Parameters:
    ///   - offer: the snapshot's data, which identifies them.
    ///   - time: by the host's clock.
    func read(_ offer: [UInt8], time: WallTime) -> SimulatedSnapshot? {
        let number = SimulatedSnapshot.number(in: offer)
        return self.departure.read(number: number, now: time) ? self.outgoing[number] : nil
    }

    /// Copies the committed state as the node's own snapshots do, concurrently with the writer's open transaction.
    func copyState() throws -> SimulatedSnapshot {
        let target = "snapshot/\(self.number)/\(StateFile.name)"
        // A power cut may have left something of an earlier attempt.
        self.host.disk.removeDatabase(target)
        defer { self.host.disk.removeDatabase(target) }
        guard let live = self.state.file else { throw SimulatedHostError.noFile }
        let copy = StateFile(path: target, schema: .simulated, vfs: live.vfs)
        let summary = try SnapshotMaker.copyDatabase(from: live, to: copy)
        let manifest = SnapshotManifest(
            group: self.number,
            schemaLevel: summary.schemaLevel,
            position: summary.position,
            membership: summary.membership,
            digest: summary.digest,
            files: []
        )
        let bytes = self.host.disk.image.contents(of: target) ?? []
        return SimulatedSnapshot(manifest: manifest, bytes: bytes, stream: self.stream)
    }

    /// Puts a received snapshot beside the present state, durably, and opens it.
    ///
    /// - Returns: the number of the new generation; nil when the disk is full.
    func prepareGeneration(_ item: SimulatedSnapshot) throws -> (generation: UInt64, state: SQLiteState)? {
        let next = self.generation + 1
        do {
            try self.host.place(item, of: self.number, as: next, beside: self.generation)
            let folder = SimulatedHost.folder(self.number, next)
            return (next, try SQLiteState(folder: folder, schema: .simulated, options: self.host.stateOptions))
        } catch {
            let isFull = (error as? SQLiteError)?.isDiskFull ?? (error is SimulatedHostError)
            if isFull, self.host.isDiskFull, !self.host.disk.isOff { return nil }
            throw error
        }
    }

    /// Switches to another state, to which the log already refers.
    func change(to generation: UInt64, _ state: SQLiteState) {
        self.hasNewState = true
        self.variableReader = nil
        self.incoming = nil
        self.departure.replaced()
        self.outgoing = [:]
        self.generation = generation
        self.state = state
        self.replica.saver.forgetEnded = { try state.forgetEnded($0) }
        self.replica.saver.removeArchived = { try state.removeArchived(instances: $0) }
        self.host.isReplaced(self.number)
    }

    /// The saved state's stored digest, and the one recomputed from its rows.
    func recomputedDigest() throws -> (kept: StateDigest, found: StateDigest, at: LogIndex) {
        let scan = try DigestScan(self.state.openReader(), schema: .simulated)
        var found: StateDigest?
        while found == nil { found = try scan.advance(rows: 1_000) }
        return (scan.expected, found ?? scan.expected, scan.position.appliedIndex)
    }

    /// Corrupts rows that no client sees, and updates the digest to match.
    ///
    /// - Parameters:
    ///   - place: selects one of the existing rows.
    ///   - addsRows: whether to add rows that collide with future ones, instead of changing one.
    /// - Returns: whether there was such a row.
    func spoil(place: Int, addsRows: Bool) throws -> Bool {
        let reader = try self.state.openReader()
        let ended = "FROM job WHERE endTime IS NOT NULL"
        let count = try reader.int64("SELECT count(*) \(ended)") ?? 0
        guard count > 0, let key = try reader.int64("SELECT jobKey \(ended) LIMIT 1 OFFSET \(place % Int(count))"),
            var job = try self.state.job(Key(key))
        else { return false }
        try self.state.begin()
        if addsRows {
            for number in 1...40 as ClosedRange<Int64> {
                job.key = Key(group: self.number, counter: self.replica.position.keyCounter + number)
                try self.state.insert(job)
            }
        } else {
            job.updatedAt = job.updatedAt + 7
            try self.state.rows(JobRecord.self).update(job.key) { $0 = job }
        }
        // This also saves what was applied before.
        try self.state.commit(self.replica.position)
        return true
    }

    /// Saved instances that may be removed from the state, found through a separate connection as the history does.
    /// Returns none while earlier ones are still being removed.
    func finishedInstances(limit: Int) throws -> [Key] {
        guard limit > 0, self.replica.archivedPending == 0 else { return [] }
        let reader = try self.variableReader ?? VariableReader(self.state)
        self.variableReader = reader
        return try reader.finishedInstances(limit: limit)
    }

    /// The committed value of a variable in a scope, read through a separate connection as queries do.
    func committedVariable(_ name: String, scope: Key) throws -> [UInt8]? {
        let reader = try self.variableReader ?? VariableReader(self.state)
        self.variableReader = reader
        return try reader.value(name, scope: scope)
    }
}

/// A read connection alongside the writer's.
private final class VariableReader {
    private let database: Database
    private let statement: Statement
    private let finished: Statement

    init(_ state: SQLiteState) throws {
        self.database = try state.openReader()
        self.statement = try self.database.prepare(
            "SELECT value FROM variable WHERE processInstanceKey = ?1 AND scopeKey = ?1 AND name = ?2"
        )
        self.finished = try self.database.prepare("SELECT processInstanceKey FROM finished_instance LIMIT ?1")
    }

    func finishedInstances(limit: Int) throws -> [Key] {
        try self.finished.bind(1, Int64(limit))
        defer { self.finished.reset() }
        var keys: [Key] = []
        while try self.finished.step() { keys.append(Key(self.finished.int64(0))) }
        return keys
    }

    func value(_ name: String, scope: Key) throws -> [UInt8]? {
        try self.statement.bind(1, scope.rawValue)
        try self.statement.bind(2, name)
        defer { self.statement.reset() }
        return try self.statement.step() ? self.statement.blob(0) : nil
    }
}
