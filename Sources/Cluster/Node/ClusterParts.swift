import Basics
import ClusterCertificates
import ClusterTransport
import Gateway
import ReplicaCore
import StateMachine
import StateStore
import System

/// The parts that a cluster node has in addition to those of a single server.
struct ClusterParts: Sendable {
    let settings: ClusterSettings
    let link: ClusterLink
    let snapshots: SnapshotExchange
    let repairer: StateRepairer
    let health: LeadershipMonitor
    private let traffic: PeerTraffic

    init(_ settings: ClusterSettings, _ context: NodeContext, _ services: [any NodeService]) throws {
        let (base, files, right) = (context.base, context.files, context.right)
        let (folder, logger) = (base.folder, base.logger)
        guard let link = base.link else { preconditionFailure("a member of a cluster has a way to the others") }
        link.sites.load(from: folder, own: base.configuration.labels)
        let snapshots = SnapshotExchange(
            folder: folder,
            clock: base.clock,
            link: link,
            groups: base.groups,
            files: files,
            damages: base.damages,
            pace: MoveThrottle(
                bytesPerSecond: base.configuration.moveBytesPerSecond,
                groups: base.groups,
                node: base.node,
                clock: base.clock
            ),
            logger: logger
        )
        self.settings = settings
        self.link = link
        self.snapshots = snapshots
        repairer = StateRepairer(
            node: base.node,
            link: link,
            snapshots: snapshots,
            clock: base.clock,
            logger: logger
        )
        health = LeadershipMonitor(link: link, groups: base.groups, clock: base.clock, logger: logger)
        traffic = PeerTraffic(
            link: link,
            groups: base.groups,
            requests: PeerRequests(
                base: base,
                own: OwnPeerHandlers(
                    groups: base.groups,
                    snapshots: snapshots,
                    replicas: ReplicaAccess(base: base, files: files),
                    sites: link.sites,
                    blame: base.blame,
                    comparison: base.comparisonAnswers,
                    reports: base.reports
                ),
                features: services.flatMap(\.peerHandlers) + NodeInspection(context: context).peerHandlers,
                catalogue: link.schema.catalogue,
                logger: logger
            ),
            snapshots: snapshots,
            services: services,
            blame: base.blame,
            right: right,
            clock: base.clock,
            logger: logger
        )
        if let copy = OldCopy(in: folder.path), link.conflict.note(copy, on: base.node) {
            right.set(.identity, isRaised: true)
            logger.critical("\(copy.message(node: base.node))")
        }
    }

    /// Listens and dials, once the groups run.
    func connect(_ base: NodeBase) throws {
        try checkCertificate()
        let views = base.groups.views
        if !views.isEmpty { _ = link.membersChanged(views.map { (group: $0.group, membership: $0.view.membership) }) }
        var transport = settings.transportConfiguration(of: base.folder, catalogue: base.configuration.catalogue)
        transport.neededFeatureLevel = { max(base.groups.clusterLevel, base.folderLevel).rawValue }
        transport.steadyClock = { [clock = base.clock] in clock.microseconds }
        transport.date = { [clock = base.clock] in clock.report }
        transport.epoch.groups = { base.groups.placement.visibleCount }
        transport.epoch.superseded = { [settings, traffic] peer, epoch, groups in
            guard traffic.superseded(by: peer) else { return }
            base.hold.noteTakeover(epoch: epoch, source: "node \(peer)")
            Task { await FolderReplacement.rejoin(settings, epoch: epoch, groups: groups, base) }
        }
        if let warning = settings.loopbackWarning { base.logger.warning("\(warning)") }
        try link.start(transport, traffic: traffic)
    }

    /// Stops all groups from changing, now and after a restart. Blocks.
    func withdraw(for copy: OldCopy, _ base: NodeBase) {
        guard link.conflict.note(copy, on: base.node) else { return }
        traffic.stopServing()
        do {
            try copy.keep(in: base.folder.path)
        } catch {
            base.logger.critical("cannot record an old copy; do not restart this node", metadata: ["error": "\(error)"])
        }
        let message = copy.message(node: base.node)
        if copy.side == .own { base.configuration.onFailure(message) } else { base.logger.critical("\(message)") }
    }

    /// - Throws: unless the certificate in its folder is this node's.
    func checkCertificate() throws {
        let identity = try CertificateFolder.read(settings.certificates)
        try settings.check(certificateCluster: "\(identity.clusterID)", certificateNode: identity.nodeID)
    }
}

extension ClusterSettings {
    /// The transport settings of this folder's node.
    func transportConfiguration(of folder: DataFolder, catalogue: Catalogue) -> TransportConfiguration {
        var configuration = TransportConfiguration(
            node: NodeID(folder.identity.nodeID),
            clusterID: clusterID,
            directoryID: String(folder.identity.directoryID, radix: 16),
            listenHost: bindHost,
            listenPort: UInt16(listen.port),
            certificateFolder: certificates,
            featureLevel: catalogue.featureLevel.rawValue
        )
        configuration.epoch.number = epoch
        return configuration
    }
}
