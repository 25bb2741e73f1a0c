import BackupCore
import Basics
import Dispatch
import InstanceRecords
import RaftCore
import RaftLog
import Records
import ReplicaCore
import StateMachine
import StateStore
import Synchronization

/// One group of a backup while it is rolled forward in a new data folder.
final class RestoredGroup {
    static let generation: UInt64 = 1

    let group: GroupID
    let state: SQLiteState
    private(set) var position: StatePosition
    /// The history was copied after the state, and the state must not end before it.
    let earliestEnd: LogIndex
    /// Entries that a later one has declared void.
    var voided: Set<LogIndex> = []
    /// Digests of the live state, by index.
    var samples: [LogIndex: StateDigest] = [:]
    /// Includes the snapshot's own digest, if its rows were verified.
    private(set) var comparedDigests: Int
    /// Whether the group was added after the backup began, so that it has no snapshot.
    let isAdded: Bool
    /// Nothing expires here. The retention only makes new partitions as long as the old ones.
    let retention: Duration
    /// The first entry of another history, if `followChain` has met one.
    private(set) var foreignIndex: LogIndex?
    private var hasSkippedKeys = false
    private lazy var chain = position.chain
    private let archiver: HistoryArchiver?
    private let replay: EntryReplay
    private let coordinator: any GroupCoordinator

    /// Copies a snapshot and checks its files against their hashes.
    init(
        _ snapshot: SnapshotManifest,
        from source: BackupFiles,
        for purpose: RollForward.Purpose,
        into data: String,
        with installation: Installation
    ) throws {
        replay = EntryReplay(catalogue: installation.catalogue)
        coordinator = installation.coordinator
        group = snapshot.group
        isAdded = false
        let historyPath = group == .cluster ? nil : "\(data)/history"
        let folder = try StateFolder(
            path: "\(data)/state",
            historyPath: historyPath,
            group: group,
            schema: installation.schema
        )
        let incoming = purpose == .salvage ? "\(source.path)/\(group)" : try folder.makeIncoming()
        if purpose != .salvage { try Self.copy(snapshot, from: source, to: incoming) }
        comparedDigests = purpose == .restore ? 0 : 1
        try SnapshotInstaller.install(
            snapshot,
            from: incoming,
            as: Self.generation,
            current: 0,
            in: folder,
            areRowsChecked: purpose == .restore
        )
        state = try folder.open(Self.generation, mayCreate: false)
        position = state.position
        let history = try folder.openHistory(Self.generation, step: state.historyStep)
        if let damage = history?.damages.first { throw damage }
        let retention = Duration.milliseconds(history?.partitions.map { $0.end - $0.start }.max() ?? 0) * 8
        self.retention = retention
        archiver = try history.map {
            try HistoryArchiver(live: folder.file(of: Self.generation), folder: $0, retention: retention)
        }
        earliestEnd = max(position.appliedIndex, archiver?.furthestIndex ?? .zero)
    }

    /// Creates a group that was added after the backup, with an empty state like its founders'.
    init(
        added group: GroupID,
        at time: WallTime,
        retention: Duration,
        into data: String,
        with installation: Installation
    )
        throws
    {
        replay = EntryReplay(catalogue: installation.catalogue)
        coordinator = installation.coordinator
        self.group = group
        self.retention = retention
        isAdded = true
        comparedDigests = 0
        let folder = try StateFolder(
            path: "\(data)/state",
            historyPath: "\(data)/history",
            group: group,
            schema: installation.schema
        )
        state = try folder.open(Self.generation, mayCreate: true)
        // Any member will do: `refound` replaces it.
        try Founding.prepare(state, members: Membership(configuration: ClusterConfiguration(voters: [NodeID(1)])))
        position = state.position
        earliestEnd = Founding.index
        archiver = try folder.openHistory(Self.generation).map {
            try HistoryArchiver(live: folder.file(of: Self.generation), folder: $0, retention: retention)
        }
        try archiver?.begin(after: Founding.index, now: GroupTime(by: time))
    }

    /// Copies state and history in parallel, because one processor cannot hash as fast as a good disk writes.
    private static func copy(_ snapshot: SnapshotManifest, from source: BackupFiles, to folder: String) throws {
        let lanes = [snapshot.files.prefix(1), snapshot.files.dropFirst()]
        let outcomes = Mutex<[Result<Void, any Error>]>(lanes.map { _ in .success(()) })
        DispatchQueue.concurrentPerform(iterations: lanes.count) { lane in
            let outcome = Result {
                for file in lanes[lane] { try copy(file, of: snapshot.group, from: source, to: folder) }
            }
            outcomes.withLock { $0[lane] = outcome }
        }
        for outcome in outcomes.withLock({ $0 }) { try outcome.get() }
    }

    private static func copy(_ file: SnapshotFile, of group: GroupID, from source: BackupFiles, to folder: String)
        throws
    {
        let target = try IncomingFile(path: "\(folder)/\(file.name)", size: file.byteCount)
        let damage = NodeFailure(
            "'\(source.path)/\(group)/\(file.name)' does not match its checksum: it is damaged or truncated. Use "
                + "another copy or an older backup"
        )
        try source.read(file, group: group) { piece in
            guard target.size + UInt64(piece.count) <= file.byteCount else { throw damage }
            try target.append(piece: piece)
        }
        guard target.received(file.name) == file else { throw damage }
        try target.finish()
    }

    /// Checks that the next entry continues this state's history. After a fork, a follower may have taken entries from
    /// the other side, because Raft cannot tell two histories apart where they have the same term.
    func followChain(to entry: LogEntry) throws {
        guard entry.index > position.appliedIndex, foreignIndex == nil else { return }
        if let next = try replay.chain(after: entry, isVoid: voided.contains(entry.index), from: chain) {
            chain = next
        } else {
            foreignIndex = entry.index
        }
    }

    // MARK: Transfers between groups

    /// Records the state's transfer sequence numbers in the cut.
    func noteLinks(in cut: inout ConsistentCut) throws {
        try coordinator.noteLinks(of: group, state: state, at: position.appliedIndex, in: &cut)
    }

    /// Records an entry's transfers in the cut.
    func noteTransfers(of entry: LogEntry, in cut: inout ConsistentCut) throws {
        guard entry.index > position.appliedIndex, !voided.contains(entry.index), foreignIndex == nil else { return }
        try replay.visitEvents(of: entry) { coordinator.noteTransfer($0, of: group, at: entry.index, in: &cut) }
    }

    /// Skips the sequence numbers of lost transfers, so that later ones are neither blocked nor treated as duplicates.
    func skip(_ gap: ConsistentCut.Gap) throws {
        let rows = state.rows(GroupLinkRecord.self)
        var record = GroupLinkRecord.blank
        record.group = gap.missing == .sent ? gap.link.target : gap.link.source
        record = try rows.get(record.id) ?? record
        let last = gap.sequences.upperBound
        if gap.missing == .sent { record.lastSent = last } else { record.lastReceived = last }
        try state.begin()
        try rows.put(record)
        state.keep()
    }

    // MARK: Replay

    func apply(_ run: LogRun, through end: LogIndex) throws {
        let entries = run.entries.filter { $0.index > position.appliedIndex && $0.index <= end }
        for entry in entries {
            try replay.apply(entry, isVoid: voided.contains(entry.index), to: state, at: &position)
            // The digest covers the membership, whose changes are not replayed and which is unknown for an added group.
            if entry.kind != .normal || isAdded { samples = [:] }
            if let expected = samples[entry.index] {
                guard !expected.contradicts(state.digest) else {
                    throw NodeFailure(
                        "After entry \(entry.index) of group \(group), the state has digest \(state.digest), but the "
                            + "server had \(expected). Use another backup and report this"
                    )
                }
                comparedDigests += 1
            }
            if state.needsSaving { try saveMeanwhile() }
        }
        try archiver?.append(entries: entries.map { try HistoryEntry($0) }, now: position.time)
    }

    /// Saves the rows on another thread while the replay continues, as a node does.
    private func saveMeanwhile() throws {
        try state.beginSaving(position)
        DispatchQueue.global().async { [saving = state.saving] in saving?.run() }
    }

    private func save() throws {
        try state.commit(position)
        try state.checkpointIfNeeded()
    }

    /// Removes the old nodes from the placement table, because new nodes may reuse their ids. The group counts stay,
    /// since they decide which group has the receipt of an idempotency key.
    private func placeAllGroups(on nodes: [NodeID], standby: Set<NodeID>) throws {
        guard var layout = try state.clusterLayout() else { return }
        let old = try PlacementTable(version: layout.version, counts: layout.counts, content: layout.content)
        var table = PlacementTable(voters: old.rows.map { _ in nodes })
        (table.counts, table.replicationFactor, table.replaceAfter) = (
            old.counts, old.replicationFactor, old.replaceAfter
        )
        (table.drainedGroups, table.retiredGroups) = (old.drainedGroups, old.retiredGroups)
        (table.slotMove, table.standby) = (old.slotMove, standby)
        layout.content = table.content
        try state.rows(ClusterLayoutRecord.self).put(layout)
    }

    private func skipLostKeys() throws {
        guard !hasSkippedKeys else { return }
        guard let counter = KeyJump.counter(after: position.keyCounter, now: NodeClock.wall) else {
            throw NodeFailure("Group \(group) has run out of keys. Check the clock")
        }
        (position.keyCounter, hasSkippedKeys) = (counter, true)
    }

    /// Changes the state without a log, at the feature level of this release.
    func execute(_ commands: [Command], with installation: Installation) throws {
        guard !commands.isEmpty else { return }
        try skipLostKeys()
        let (machine, level) = (installation.machine(of: group, for: nil), installation.catalogue.featureLevel)
        try machine.reload(from: state)
        let raise = try machine.featureLevel(of: state) < level ? machine.raise(to: level) : nil
        let request = RequestID.gateway(GatewayID(.local, incarnation: 1), sequence: 1)
        let inputs = commands.map { MachineInput.client(RequestedCommand(id: request, command: $0)) }
        for input in (raise.map { [MachineInput.scheduled($0)] } ?? []) + inputs {
            try state.begin()
            _ = try machine.process(input, state: state, now: position.time, keyCounter: &position.keyCounter)
            state.keep()
        }
    }

    /// Starts the group's new incarnation: new members, new keys, and a log that begins where the state ends.
    func refound(with members: Membership, standby: Set<NodeID>, in log: any DurableLog) throws {
        try skipLostKeys()
        // Otherwise the save in progress would be mistaken for the durable one.
        try state.endSaving()
        try state.begin()
        try state.setMembership(members.encoded())
        if group == .cluster { try placeAllGroups(on: members.configuration.voters, standby: standby) }
        state.requestDurableCommit()
        try save()
        let (index, term) = (position.appliedIndex, position.appliedTerm)
        let start = SnapshotMetadata(index: index, term: term, configuration: members.configuration)
        // The new cluster id or epoch keeps the old nodes out, so Raft's own incarnation need not change.
        try log.createGroup(group, incarnation: IncarnationID(1), snapshot: start)
        try log.append(LogWrite(group: group, incarnation: IncarnationID(1), stateGeneration: Self.generation))
    }
}
