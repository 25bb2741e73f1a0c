import Basics
import Glibc
import InstanceRecords
import RaftCore
import RaftLog
import ReplicaCore
import StateMachine
import StateStore
import Synchronization

/// A group's part of the log, and its files, before its thread runs.
struct OpenedGroup {
    var group: GroupID
    var incarnation: IncarnationID
    var status: RaftLog.GroupStatus
    /// The generation that the group starts on.
    var source: SnapshotExchange.Source

    /// Whether nothing was ever applied.
    var isNew: Bool { source.generation == 0 && status.isEmpty && status.snapshot.index <= Founding.index }
}

/// Opens a group's files and starts its replica.
struct GroupStarter {
    var folder: DataFolder
    var log: any DurableLog
    var crashFile: CrashFile
    var configuration: NodeConfiguration
    /// The initial members of a new group; nil for a joining node.
    var members: Membership?
    /// How many groups of instances the data folder was made with.
    var groupCount: Int
    /// See `ReplicaLimits.agreedLevel`.
    var agreedLevel = FeatureLevel.floor
    var threads: GroupThreads
    var progress: UpgradeProgress

    /// The most files that a group has open while it is not searched, and the files that a node needs besides.
    private static let filesPerGroup = 16
    private static let otherFiles = 128

    /// - Throws: `NodeFailure` unless the process may open the files of so many groups.
    static func checkFileLimit(groups: Int, limit: Int = ProcessUsage.fileLimit) throws {
        let needed = otherFiles + groups * filesPerGroup
        guard limit < needed else { return }
        throw NodeFailure(
            "The limit of open files is \(limit), but \(groups) groups need at least \(needed). Raise it (LimitNOFILE, "
                + "ulimit -n)"
        )
    }

    /// The groups that the node has replicas of at start. Deletes the leftovers of released replicas.
    func groupsToStart() throws -> [GroupID] {
        // A node that joins a cluster with several groups is given some of them later.
        let first = members == nil && groupCount > 1 ? 0 : groupCount
        let logged = Set(try log.groups())
        return try [.cluster]
            + GroupCounts.groups(GroupCounts.limit).filter { group in
                // A group with files but no log is listed, so that opening it fails the start.
                guard logged.contains(group) else {
                    return group.rawValue <= first || access("\(folder.path)/state/\(group)", F_OK) == 0
                }
                guard try ReleaseMark.isSet(log.status(of: group), in: folder) else { return true }
                try removeFiles(of: group)
                return false
            }
    }

    func states(of group: GroupID, hasHistory: Bool) throws -> StateFolder {
        try StateFolder(
            path: "\(folder.path)/state",
            historyPath: hasHistory ? "\(folder.path)/history" : nil,
            group: group,
            schema: configuration.installation.schema
        )
    }

    /// Removes all generations of a group's state and history.
    func removeFiles(of group: GroupID) throws { try states(of: group, hasHistory: true).removeAll(except: .max) }

    /// Opens a group's files, and creates its log if it is new.
    ///
    /// - Parameter hasHistory: whether the group archives ended instances.
    func open(_ group: GroupID, hasHistory: Bool) throws -> OpenedGroup {
        let incarnation = IncarnationID(1)
        try makeLog(of: group, incarnation)
        let status = try log.status(of: group)
        let generation = status.stateGeneration
        let states = try states(of: group, hasHistory: hasHistory)
        try states.removeAll(except: generation)
        let source = SnapshotExchange.Source(
            folder: states,
            generation: generation,
            history: try states.openHistory(generation, step: states.historyStep(of: generation))
        )
        return OpenedGroup(group: group, incarnation: incarnation, status: status, source: source)
    }

    /// Starts the replica of a group.
    func start(
        _ runner: GroupRunner,
        _ opened: OpenedGroup,
        _ connections: GroupConnections,
        _ snapshots: SnapshotExchange?
    ) throws {
        let (status, states, generation) = (opened.status, opened.source.folder, opened.source.generation)
        // Retain the whole log until the history has reported its position.
        if opened.source.history != nil { runner.historyIndex.withLock { $0 = .zero } }
        // The last run may have ended before it created the state.
        let isNew = opened.isNew
        let founders = generation == 0 ? self.founders(of: status) : nil
        let marker = crashFile.marker(group: runner.group)
        let raft = raftConfiguration(opened)
        let reader = { @Sendable [log] (members: Membership) in
            GroupLogReader(log: log, group: opened.group, configuration: members.configuration, snapshots: snapshots)
        }
        try runner.start(
            log: log,
            incarnation: opened.incarnation,
            generation: generation,
            connections: connections,
            threads: threads,
            makeReplica: { [configuration, groupCount, agreedLevel, progress] in
                var options = GroupStarter.stateOptions(groups: max(groupCount, Int(opened.group.rawValue)))
                options.progress = progress
                let state = try states.open(generation, mayCreate: isNew, options: options)
                if let founders {
                    try Founding.prepare(state, members: founders) { state in
                        try state.foundInstanceGroups(groupCount, in: opened.group)
                    }
                }
                try GroupStarter.check(state, against: status)
                state.releaseMemory()
                var raft = raft
                raft.applied = state.position.appliedIndex
                var limits = ReplicaLimits()
                limits.set(configuration.instanceBudget)
                limits.agreedLevel = agreedLevel
                limits.keepsLevel = opened.group == .cluster && KeptLevel.isSet(in: configuration.dataFolder)
                if let openBatches = configuration.openBatches { limits.openBatches = openBatches }
                if snapshots != nil { limits.leaseGraceMilliseconds = 2_000 }
                limits.commitNoticeMilliseconds = GroupTiming.commitNoticeMilliseconds
                let replica = try Replica(
                    raft: RaftNode(configuration: raft, storage: reader(try Membership(decoding: state.membership))),
                    state: state,
                    machine: configuration.installation.machine(of: opened.group, for: configuration),
                    marker: marker,
                    limits: limits
                )
                return (replica, state)
            }
        )
    }

    /// For an added group, the log names the founders and group 0 has their addresses.
    private func founders(of status: RaftLog.GroupStatus) -> Membership? {
        if let members, status.group.rawValue <= groupCount { return members }
        return status.snapshot.index == Founding.index ? Membership(configuration: status.snapshot.configuration) : nil
    }

    private func raftConfiguration(_ opened: OpenedGroup) -> RaftConfiguration {
        var raft = RaftConfiguration(
            id: NodeID(folder.identity.nodeID),
            group: opened.group,
            incarnation: opened.incarnation
        )
        raft.datesTerms = true
        raft.timeline = TimelineFile(of: opened.group, in: folder.path).read()
        GroupStarter.tune(&raft)
        return raft
    }

    /// Throws if the state or the log has lost durable data.
    private static func check(_ state: SQLiteState, against log: RaftLog.GroupStatus) throws {
        let index = state.position.appliedIndex
        guard index >= log.snapshot.index else {
            throw StateStoreError(
                .missing,
                "The state of group \(log.group) ends at entry \(index), and the log no longer holds the entries up to "
                    + "\(log.snapshot.index): the state was damaged or replaced by an older one. Replace it by "
                    + "another member's with 'thalweg cluster reset-state', or restore a backup"
            )
        }
        guard index <= log.lastIndex else {
            throw StateStoreError(
                .missing,
                "The log of group \(log.group) ends at entry \(log.lastIndex), but the state is at entry \(index): the "
                    + "log has lost what was acknowledged. Replace this node, or restore a backup"
            )
        }
    }

    /// Creates the group's log, if it never had one.
    private func makeLog(of group: GroupID, _ incarnation: IncarnationID) throws {
        guard try !log.groups().contains(group) else { return }
        guard !folder.hasLog else {
            throw DataFolderError(
                "Group \(group) is missing from the log of '\(folder.path)', which held it before: the log is not the "
                    + "one this server wrote last, or the file 'groups' is damaged. Restore the whole folder from a "
                    + "backup, or replace the node"
            )
        }
        let founding = members.map { Founding.snapshot($0) } ?? SnapshotMetadata()
        try log.createGroup(group, incarnation: incarnation, snapshot: founding)
    }

    private static func tune(_ raft: inout RaftConfiguration) {
        raft.asynchronousStorageWrites = true
        raft.electionTicks = GroupTiming.electionTicks
        raft.splitVoteTicks = GroupTiming.splitVoteTicks
        raft.heartbeatTicks = GroupTiming.heartbeatTicks
        raft.pace = GroupTiming.pace
        raft.randomSeed = UInt64.random(in: 0 ... .max)
        raft.maxApplyingBytes = ReplicaLimits().appliedBytesPerStep
    }

    static var stateOptions: StateOptions { stateOptions(groups: 1) }

    /// The groups share the memory for caches and for unsaved rows.
    static func stateOptions(groups: Int) -> StateOptions {
        var options = StateOptions()
        options.cacheBytes = min(options.cacheBytes, max(1 << 20, (128 << 20) / groups))
        options.readerCacheBytes = min(options.readerCacheBytes, options.cacheBytes / 2)
        options.unsavedBytes = min(options.unsavedBytes, max(8 << 20, (128 << 20) / groups))
        return options
    }
}
