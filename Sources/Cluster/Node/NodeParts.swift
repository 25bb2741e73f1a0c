import Basics
import Gateway
import InstanceRecords
import Networking
import RaftCore
import RaftLog
import ReplicaCore
import StateMachine
import StateStore
import Synchronization
import System

/// The parts of a running node, built in dependency order.
struct NodeParts: Sendable {
    let base: NodeBase
    let files: GroupFiles
    /// Nil for a single server.
    let cluster: ClusterParts?
    let ticker: RequestTicker
    private let placement: PlacementController
    let context: NodeContext
    let services: [any NodeService]
    let scan: FileScan
    private let hostWatch: HostMonitor

    /// Opens everything and starts all threads. On failure the folder is released, so that the caller can repair it.
    init(_ configuration: NodeConfiguration, logger: Logger) throws {
        let settings = try ClusterSettings.load(folder: configuration.dataFolder)
        let base = try NodeBase(configuration, settings, logger: logger)
        let ticker = RequestTicker(runners: base.groups.inUse, reports: base.reports, link: base.link)
        let undo = StartupRollback(ticker, base.groups.possible.reversed(), base.log)
        try self.init(base, settings, ticker, undo)
        try begin(undo)
        undo.keep()
    }

    private init(_ base: NodeBase, _ settings: ClusterSettings?, _ ticker: RequestTicker, _ undo: StartupRollback)
        throws
    {
        let (folder, groups, logger) = (base.folder, base.groups, base.logger)
        let opener = Self.starter(base, settings, agreedLevel: base.folderLevel)
        // Before executing anything: work that is already due may be what crashed the process.
        base.crashFile.watchSignals()
        base.blame.reportGuilty()
        if settings == nil { try GroupCount.check(base.formattedGroups, against: try base.log.groups(), in: folder) }
        let own = Set(try opener.groupsToStart())
        try GroupStarter.checkFileLimit(groups: own.count)
        for runner in groups.possible where !own.contains(runner.group) { runner.mailbox.close() }
        let runners = groups.possible.filter { own.contains($0.group) }
        let opened = try mapGroups(runners) { try opener.open($0.group, hasHistory: $0.group != EngineGroups.cluster) }
        // A new single server has nobody to wait for, and no release to go back to.
        let isNew = settings == nil && opened.allSatisfy(\.isNew)
        let starter = isNew ? Self.starter(base, nil, agreedLevel: base.configuration.catalogue.featureLevel) : opener
        let sources = opened.map { ($0.group, $0.source) }
        let files = GroupFiles(Dictionary(uniqueKeysWithValues: sources), damages: base.damages)
        let right = LeadershipGate(runners: groups.possible, isClockKnown: settings == nil)
        let ahead = base.configuration.clockAhead
        let timeWatch = TimeCheck(clock: base.clock, allowed: ahead, runners: groups.possible, logger: logger)
        let context = NodeContext(
            commands: NodeCommands(base),
            vitals: NodeVitals(certificates: settings?.certificates, clock: base.clock),
            base: base,
            files: files,
            right: right,
            timeWatch: timeWatch,
            clockMonitor: ClockMonitor(base, right: right)
        )
        let features = base.configuration.installation.features
        let builtIn: [any NodeService] = [
            context.clockMonitor, HoldService(base), HistoryService(base), GrowthAnswers(base),
        ]
        let services = try builtIn + features.compactMap { try $0.nodeService(on: context) }
        let cluster = try settings.map { try ClusterParts($0, context, services) }
        let connections = Self.connections(base, cluster, right, services)
        ticker.start()
        let replicas = Array(zip(runners, opened))
        try mapGroups(replicas) { [snapshots = cluster?.snapshots] in
            try starter.start($0.0, $0.1, connections, snapshots)
        }
        // From here on the log may hold votes and acknowledgements.
        try folder.noteLog()
        self.base = base
        self.files = files
        self.cluster = cluster
        self.ticker = ticker
        self.context = context
        self.services = services
        // Only now: on a first start, noting the log replaces the identity file that this watches.
        hostWatch = HostMonitor(
            place: folder.place,
            space: DiskSpaceMonitor(folder: folder, runners: groups.possible, right: right, logger: logger),
            time: timeWatch,
            onLoss: base.configuration.onFailure
        )
        let replicaLifecycle = ReplicaLifecycle(base, starter, files, cluster, connections, right)
        placement = PlacementController(base, keeper: replicaLifecycle)
        undo.add { for runner in runners { runner.stopReaders() } }
        try mapGroups(replicas.filter { $0.1.source.history != nil }) {
            try NodeParts.attachReaders(base, $0.0, $0.1.source, files)
        }
        for threads in base.queryLanes.pools { undo.add { Task { await threads.shutDown() } } }
        let pace = FileScan.Pace(secondsBetweenPasses: base.configuration.scanInterval)
        scan = FileScan(log: base.log, sources: { files.all }, damages: base.damages, logger: logger, pace: pace)
    }

    private static func starter(_ base: NodeBase, _ settings: ClusterSettings?, agreedLevel: FeatureLevel)
        -> GroupStarter
    {
        GroupStarter(
            folder: base.folder,
            log: base.log,
            crashFile: base.crashFile,
            configuration: base.configuration,
            members: founders(settings, base.folder),
            groupCount: base.formattedGroups,
            agreedLevel: max(agreedLevel, .floor),
            threads: base.groups.threads,
            progress: UpgradeProgress { [logger = base.logger] in logger.notice("\($0)") }
        )
    }

    /// Starts the background work, once everything is open.
    private func begin(_ undo: StartupRollback) throws {
        hostWatch.start()
        cluster?.health.start()
        undo.add { [hostWatch, cluster] in
            cluster?.health.stop()
            hostWatch.stop()
        }
        if let cluster {
            keepOwner(cluster.settings)
            try cluster.connect(base)
        }
        for runner in base.groups.instances { files.reportDamage(of: runner.group) }
        scan.start()
        Task { [placement] in await placement.run() }
        for service in services { service.start() }
        base.expiry.start(services)
    }

    var replicaAccess: ReplicaAccess { ReplicaAccess(base: base, files: files, services: services.registered) }

    /// Shuts down gracefully: commands, the current batch, the history, the connections, the files.
    func stop() async {
        await placement.stop()
        base.expiry.stop()
        for service in services { service.stop() }
        scan.stop()
        cluster?.health.stop()
        hostWatch.stop()
        ticker.stop()
        cluster?.repairer.stop()
        // Each replica saves its state, so stop them in parallel.
        _ = try? mapGroups(base.groups.hosted.filter { $0.group != EngineGroups.cluster }) { $0.stop() }
        for runner in base.groups.possible.reversed() { runner.stop() }
        await cluster?.link.stop()
        for runner in base.groups.possible { runner.stopReaders() }
        for threads in base.queryLanes.pools { await threads.shutDown() }
        base.log.close()
    }

    private static func connections(
        _ base: NodeBase,
        _ cluster: ClusterParts?,
        _ right: LeadershipGate,
        _ services: [any NodeService]
    ) -> GroupConnections {
        GroupConnections(
            send: { cluster?.link.send($0) },
            membersChanged: { group, membership in
                if cluster?.link.membersChanged(group, membership) == true { right.set(.identity, isRaised: false) }
                if cluster != nil, group == .cluster {
                    MemberAddresses.keep(membership, in: base.folder.path, logger: base.logger)
                }
            },
            installer: cluster?.snapshots,
            heldIndex: { cluster?.snapshots.heldIndex($0) ?? .max },
            route: { base.groups[$0]?.requests.notify(.brought($1)) },
            settled: { base.blame.settle($1, group: $0) },
            notify: { cluster?.link.notify($2, of: $0, to: $1) },
            repair: { cluster?.repairer.begin($1, for: $0) },
            clusterLevel: { base.groups.clusterLevel },
            noteLevel: { try FolderLevel($0, version: base.configuration.version).note(in: base.folder.path) },
            topologyChanged: { base.reports.hurry() },
            briefing: base.briefing,
            placement: base.groups.placement,
            coordinator: base.groups.coordinator,
            observers: { group in services.compactMap { $0.observer(of: group) } },
            damages: base.damages,
            keepTimeline: { TimelineFile(of: $0, in: base.folder.path).write($1) },
            foundOldCopy: { cluster?.withdraw(for: $0, base) },
            fail: base.configuration.onFailure
        )
    }

    /// Opens the readers of a group's state and history, and starts archiving.
    static func attachReaders(
        _ base: NodeBase,
        _ runner: GroupRunner,
        _ source: SnapshotExchange.Source,
        _ files: GroupFiles
    ) throws {
        guard let ended = source.history else { preconditionFailure("this group has a history") }
        let live = source.folder.file(of: source.generation)
        // An added group is opened before it is counted.
        let isFrugal = base.groups.areMany || NodeGroups.areMany(Int(runner.group.rawValue))
        let pool = ReaderPool(live: live, history: ended, timeLimit: .seconds(10), keepsPartitions: !isFrugal)
        let history = HistoryRunner(
            runner,
            generation: source.generation,
            base.log,
            queue: base.groups.threads.historian(of: runner.group),
            clock: base.clock,
            base.damages,
            base.expiry,
            base.configuration.installation,
            logger: base.logger
        )
        try history.start(
            live: live,
            folder: ended,
            retention: base.configuration.historyRetention,
            byteLimit: base.configuration.historyBytes,
            readers: pool,
            isFrugal: isFrugal
        )
        let readers = GroupReaders(pool: pool, history: history)
        files.attach(group: runner.group, opened: source.generation) { readers.switchTo($0) }
        runner.readers.withLock { $0 = readers }
        // From now on the group wakes the history when there is work.
        history.wake()
    }

    /// Writes the owner marker beside the data folder.
    private func keepOwner(_ settings: ClusterSettings) {
        do {
            try settings.owner.keep(of: base.folder.path)
        } catch {
            base.logger.notice(
                "cannot write the marker beside the data folder, so an emptied folder would not be detected",
                metadata: ["error": "\(error)"]
            )
        }
    }

    /// The groups' initial members; nil for a joining node, which learns them from a snapshot.
    private static func founders(_ settings: ClusterSettings?, _ folder: DataFolder) -> Membership? {
        guard let settings, settings.origin != .single else {
            return Membership(configuration: ClusterConfiguration(voters: [NodeID(folder.identity.nodeID)]))
        }
        guard settings.origin == .founder else { return nil }
        return Membership(
            configuration: ClusterConfiguration(voters: settings.members.map { NodeID($0.node) }.sorted()),
            addresses: settings.members.map { .init(node: NodeID($0.node), text: $0.address.description) }
        )
    }
}
