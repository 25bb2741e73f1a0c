import Basics
import ClusterTransport
package import Gateway
import RaftCore
import RaftLog
import ReplicaCore
import SQLite
import StateMachine
import StateStore
import Synchronization
package import System

/// A running node: its parts and its gateways.
package final class ThalwegNode: Sendable {
    package let commands: NodeCommands
    package let queries: NodeQueries
    package let status: NodeStatus
    package let administration: NodeAdministration
    /// What the features' services have registered, and the node's `InspectionGateway`.
    package let services: Services
    private let parts: NodeParts
    /// What the node does in the background.
    private let tasks: [Task<Void, Never>]
    private let heartbeat: HeartbeatKeeper?
    private let port = KnownPort()
    private let logger: Logger

    /// - Throws: a message for the operator if the node cannot start.
    init(configuration: NodeConfiguration, logger: Logger) throws {
        try SQLiteVersion.check()
        let parts = try NodeParts(configuration, logger: logger)
        let base = parts.base
        self.parts = parts
        self.logger = logger
        let context = parts.context
        let backups = try configuration.backups.map { try BackupService($0, access: parts.replicaAccess) }
        heartbeat = try configuration.backups.map { try HeartbeatKeeper($0, base) }
        heartbeat?.start()
        backups?.start()
        if let backups { context.vitals.watch(backups) }
        (commands, queries) = (context.commands, context.queries)
        status = NodeStatus(
            configuration: configuration,
            folder: base.folder,
            port: port,
            groups: base.groups,
            node: base.node,
            link: base.link,
            damages: base.damages,
            backups: backups,
            scan: parts.scan,
            timeWatch: context.timeWatch,
            queries: context.queries.placed,
            services: parts.services
        )
        administration = NodeAdministration(
            node: base.node,
            groups: base.groups,
            link: base.link,
            clock: base.configuration.clockMayBeMoved ? base.clock : nil,
            backups: backups,
            comparisons: ClusterComparison(
                node: base.node,
                groups: base.groups,
                link: base.link,
                own: base.comparisonAnswers
            ),
            services: parts.services
        )
        var services = parts.services.registered
        services[(any InspectionGateway).self] = NodeInspection(context: context)
        self.services = services
        tasks = Self.startTasks(parts, administration)
    }

    private static func startTasks(_ parts: NodeParts, _ administration: NodeAdministration) -> [Task<Void, Never>] {
        let base = parts.base
        let own = parts.services.map { service in Task { await service.run() } }
        guard let link = base.link, let settings = parts.cluster?.settings else { return own }
        let upkeep = MemberUpkeep(address: settings.address, groups: base.groups, link: link, logger: base.logger)
        return own + [
            Task { await upkeep.run() },
            Task { await ClusterOpening.announce(settings, administration) },
            Task { await Takeover.serve(settings, parts.replicaAccess) },
            Task { await link.sites.run(link: link, folder: base.folder.path) },
            Task { await SelfPromotion.run(folder: base.folder, administration: administration, logger: base.logger) },
        ]
    }

    /// Opens the data folder and recovers. A single server leads all groups at once. A cluster node connects to its
    /// peers, and first fetches the leader's state if its own state or log is damaged.
    ///
    /// - Throws: a message for the operator if the node cannot start.
    package static func start(configuration: NodeConfiguration, logger: Logger) async throws -> ThalwegNode {
        if let copy = OldCopy(in: configuration.dataFolder), copy.side == .own,
            let settings = try ClusterSettings.load(folder: configuration.dataFolder)
        {
            throw NodeFailure(copy.message(node: NodeID(settings.nodeID)))
        }
        do {
            return try ThalwegNode(configuration: configuration, logger: logger)
        } catch let failure as any StorageFailure where failure.isDamage {
            guard try ClusterSettings.load(folder: configuration.dataFolder) != nil else {
                throw NodeFailure(withRemedy(failure))
            }
            logger.critical(
                "the state is damaged; replacing it from another member before this node starts",
                metadata: ["error": "\(failure)"]
            )
            try await reset(.allGroups, configuration, logger)
        } catch let failure as RaftLogError where failure.code == .corrupted {
            guard try ClusterSettings.load(folder: configuration.dataFolder) != nil else {
                throw NodeFailure(withRemedy(failure))
            }
            logger.critical(
                "the log is damaged; trying to repair this node from its leader before it starts",
                metadata: ["error": "\(failure)"]
            )
            try await reset(.lostEntries, configuration, logger)
        } catch let failure as RaftLogError where failure.code == .foreignIdentity {
            throw NodeFailure(withRemedy("\(failure): the log is another server's, or the file 'identity' is damaged"))
        }
        return try ThalwegNode(configuration: configuration, logger: logger)
    }

    private static func withRemedy(_ failure: some Any) -> String {
        let text = "\(failure)"
        return text.hasSuffix("restore a backup") ? text : "\(text). Put back what is missing, or restore a backup"
    }

    private static func reset(
        _ scope: StateReset.Scope,
        _ configuration: NodeConfiguration,
        _ logger: Logger
    ) async throws {
        let results = try await StateReset.run(
            dataFolder: configuration.dataFolder,
            with: configuration.installation,
            members: nil,
            scope: scope,
            timeout: .seconds(600),
            logger: logger
        )
        for result in results {
            logger.notice(
                "the state was replaced",
                metadata: ["group": "\(result.group)", "raft.index": "\(result.index)", "node": "\(result.leader)"]
            )
        }
    }

    package var folder: DataFolder { parts.base.folder }

    package var clock: NodeClock { parts.base.clock }

    /// Whether it is a single server, and no member of a cluster.
    package var isSingle: Bool { parts.cluster == nil }

    package var featureLevel: UInt64 { UInt64(parts.base.groups.clusterLevel.rawValue) }

    package var growthKeeper: GrowthKeeper { GrowthKeeper(parts.base, administration) }

    /// Sets the client port, once it is bound.
    package func setPort(_ number: Int) { port.set(number) }

    /// Reloads the certificates, for new connections.
    ///
    /// - Returns: false if the old ones stay in use.
    @discardableResult
    package func reloadCertificates() -> Bool {
        guard let cluster = parts.cluster else { return true }
        do {
            try cluster.checkCertificate()
            try cluster.link.reloadCertificates()
            parts.context.vitals.readCertificates()
            logger.notice("reloaded the node's certificates")
            return true
        } catch {
            logger.error("the new certificates are invalid; keeping the old ones", metadata: ["error": "\(error)"])
            return false
        }
    }

    /// Watches the expiry of the certificates that clients are served with. Call it whenever the file is loaded.
    package func noteClientCertificate(_ file: String) { parts.context.vitals.readClientCertificate(file) }

    /// Makes the features reload their configuration files.
    package func reloadServices() { for service in parts.services { service.reload() } }

    /// Transfers the leadership of this node's groups, and waits briefly for that.
    package func handOver() async {
        let leading = parts.base.groups.hosted.filter { $0.view.withLock { $0.isLeader } }
        // Unstructured tasks, so that they survive the cancellation with which a failed service stops the server.
        let transfers = leading.map { runner in
            Task { await runner.requests.ask(.transferLeadership(to: nil), timeout: .seconds(2)) }
        }
        for transfer in transfers { _ = await transfer.value }
    }

    /// Shuts down gracefully.
    package func stop() async {
        for task in tasks { task.cancel() }
        await administration.backups?.stop()
        administration.comparisons.stop()
        await parts.stop()
        await heartbeat?.stop()
    }
}
