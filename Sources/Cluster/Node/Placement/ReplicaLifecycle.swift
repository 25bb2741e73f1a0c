import Basics
import RaftCore
import RaftLog
import ReplicaCore
import StateMachine
import StateStore
import Synchronization
import System

/// Starts and releases replicas while the node runs. A released replica loses its state and history, but keeps its
/// term, its vote and the end of its log, so its group sees it as a stopped member (`docs/internals/groups.md`).
final class ReplicaLifecycle: Sendable {
    private let base: NodeBase
    private let starter: GroupStarter
    private let files: GroupFiles
    /// Nil for a single server, which only starts replicas.
    private let cluster: ClusterParts?
    private let connections: GroupConnections
    private let right: LeadershipGate
    /// Held while files and threads change.
    private let isStopped = Mutex(false)

    init(
        _ base: NodeBase,
        _ starter: GroupStarter,
        _ files: GroupFiles,
        _ cluster: ClusterParts?,
        _ connections: GroupConnections,
        _ right: LeadershipGate
    ) {
        self.base = base
        self.starter = starter
        self.files = files
        self.cluster = cluster
        self.connections = connections
        self.right = right
    }

    /// Waits for the current change, and prevents further ones.
    func stop() { isStopped.withLock { $0 = true } }

    private func change(_ body: @escaping @Sendable () throws -> Void) async throws {
        try await offload { [self] in try isStopped.withLock { if !$0 { try body() } } }
    }

    /// Stores the number of groups. The node reports the new count only afterwards.
    func keepCount() async throws {
        try await change { [base] in
            let count = base.groups.placement.visibleCount
            try GroupCount.keep(count, in: base.folder)
            base.groups.placement.keptCount.store(count, ordering: .relaxed)
        }
    }

    // MARK: Starting

    func host(_ runner: GroupRunner, _ survey: PlacementSurvey) async throws {
        let (group, log) = (runner.group, base.log)
        if try !log.groups().contains(group) {
            // A group never leaves the log, so no node founds one twice. Non-founders wait for a snapshot.
            let row = survey.table[group]
            let founders = ClusterConfiguration(voters: row?.founders ?? [], learners: row?.foundingLearners ?? [])
            let founding = Founding.snapshot(Membership(configuration: founders))
            let snapshot = founders.allMembers.contains(base.node) ? founding : SnapshotMetadata()
            try await change { [base] in
                if base.link == nil { try GroupCount.keepFounded(base.formattedGroups, in: base.folder) }
                try log.createGroup(group, incarnation: IncarnationID(1), snapshot: snapshot)
            }
        } else if try ReleaseMark.isSet(log.status(of: group), in: base.folder) {
            guard let report = survey.directory.current(group), report.members.allMembers.contains(base.node) else {
                return
            }
            try await fetchState(report)
        }
        try await change { [self] in
            do {
                try start(runner)
            } catch {
                end(runner)
                throw error
            }
        }
    }

    private func start(_ runner: GroupRunner) throws {
        try GroupStarter.checkFileLimit(groups: base.groups.hosted.count + 1)
        let opened = try starter.open(runner.group, hasHistory: true)
        files.change(to: opened.source, group: runner.group)
        runner.mailbox.open()
        right.remind(runner)
        base.reports.presence?.remind(runner)
        try starter.start(runner, opened, connections, cluster?.snapshots)
        try NodeParts.attachReaders(base, runner, opened.source, files)
        base.logger.notice("started a replica", metadata: ["group": "\(runner.group)"])
    }

    /// Fetches the leader's state for a released replica that returns.
    private func fetchState(_ report: GroupReport) async throws {
        guard let cluster, let transport = cluster.link.files else { throw NodeFailure("the node is starting") }
        let status = try base.log.status(of: report.group)
        let states = try starter.states(of: report.group, hasHistory: true)
        // The log may end with uncommitted entries, at an index that an idle group never reaches.
        let needed = max(min(status.lastIndex, report.index), status.hardState.commit, status.snapshot.index.next)
        var replacement = StateReplacement(
            StateRepair(atLeast: needed, sources: []),
            from: .leader,
            for: base.node,
            // The leader throttles the snapshot for a move.
            timing: StateReplacement.Timing(patience: 600_000)
        )
        let incoming = IncomingFolder(path: "\(states.path)/incoming", schema: base.configuration.installation.schema)
        var fetch = StateFetch(transport: transport, group: report.group, incoming: incoming, clock: base.clock)
        fetch.pace = cluster.snapshots.pace
        let first = replacement.begin(members: report.members.allVoters, now: base.clock.now)
        let manifest = try await fetch.run(first, of: &replacement).manifest
        let position = manifest.position
        guard position.appliedIndex >= status.lastIndex || position.appliedTerm > status.lastTerm else {
            throw NodeFailure(
                "The state ends at \(position.appliedIndex), but this node has acknowledged entries up to "
                    + "\(status.lastIndex)"
            )
        }
        let isChecked = incoming.areRowsChecked(of: manifest)
        try await change { [base] in
            try base.log.append(StateReset.install(manifest, in: states, over: status, areRowsChecked: isChecked))
        }
    }

    // MARK: Releasing

    func release(_ runner: GroupRunner) async throws {
        try await change { [self] in
            let (group, members) = (runner.group, runner.view.withLock { $0.membership.configuration })
            end(runner)
            let status = try base.log.status(of: group)
            try ReleaseMark.write(status, in: base.folder)
            try starter.removeFiles(of: group)
            let committed = status.hardState.commit
            try base.log.compact(group, incarnation: status.incarnation, through: committed, configuration: members)
            base.logger.notice("released a replica", metadata: ["group": "\(group)"])
        }
    }

    private func end(_ runner: GroupRunner) {
        runner.stopReaders()
        runner.endReplica()
        cluster?.repairer.stop(runner.group)
        files.remove(runner.group)
        cluster?.snapshots.forget(runner.group)
        base.damages.replaced(group: runner.group)
        if cluster?.link.membersChanged(runner.group, nil) == true { right.set(.identity, isRaised: false) }
    }
}
