package import Basics
import ClusterTransport
import Gateway
import InstanceRecords
import RaftCore
import RaftLog
import Records
import ReplicaCore
import StateMachine
import StateStore
package import System

/// Replaces a stopped node's damaged or diverged state with the leader's. The log installs the new state like any
/// snapshot and keeps its term and vote, so nothing that other members rely on is lost.
package struct StateReset {
    /// Describes a group's new state.
    package struct Result: Hashable, Sendable {
        package var group: GroupID
        /// The last applied entry.
        package var index: LogIndex
        package var byteCount: UInt64
        /// The node that sent it.
        package var leader: UInt64
    }

    /// Which groups get a new state.
    package enum Scope: Sendable {
        case allGroups
        /// Those with entries outside the last segment of a damaged log.
        case lostEntries
    }

    private struct Plan {
        var status: RaftLog.GroupStatus
        var folder: StateFolder
        var manifest: SnapshotManifest
        var leader: NodeID
    }

    private let settings: ClusterSettings
    private let schema: Schema
    private let folder: DataFolder
    private let log: any DurableLog
    private let transport: ClusterTransport
    private let peers: [NodeID]
    private let clock: NodeClock
    /// The deadline for getting an offer. It does not limit the download.
    private let deadline: WallTime

    /// - Parameters:
    ///   - members: the other nodes' addresses; nil to use those in the folder.
    ///   - timeout: for finding the leader and for making the snapshots, not for the download.
    /// - Throws: a message for the operator. The folder is then unchanged, or the change is complete.
    package static func run(
        dataFolder: String,
        with installation: Installation,
        members: [ClusterMember]?,
        scope: Scope = .allGroups,
        timeout: Duration,
        logger: Logger
    ) async throws -> [Result] {
        guard DataFolder.isFormatted(dataFolder), let settings = try ClusterSettings.load(folder: dataFolder) else {
            throw NodeFailure(
                "'\(dataFolder)' is not the data folder of a cluster's node, so no other node has a copy of its state. "
                    + "Restore a backup"
            )
        }
        _ = try FolderLevel(of: dataFolder, supported: installation.catalogue.featureLevel)
        let folder = try DataFolder(path: dataFolder)
        let log = try openLog(folder, settings)
        defer { log.close() }
        var configuration = settings.transportConfiguration(of: folder, catalogue: installation.catalogue)
        configuration.directories = try PeerDirectories(folder: folder.path, logger: logger)
        let transport = try ClusterTransport(configuration: configuration, handler: SilentHandler(), logger: logger)
        transport.start()
        var peers: [NodeID: PeerAddress] = [:]
        for member in members ?? MemberAddresses.read(in: folder.path, settings) where member.node != settings.nodeID {
            peers[NodeID(member.node)] = PeerAddress(host: member.address.host, port: UInt16(member.address.port))
        }
        transport.setPeers(peers)
        let clock = NodeClock()
        let reset = StateReset(
            settings: settings,
            schema: installation.schema,
            folder: folder,
            log: log,
            transport: transport,
            peers: peers.keys.sorted(),
            clock: clock,
            deadline: clock.now + timeout.milliseconds
        )
        do {
            let results = try await reset.run(scope)
            await transport.stop()
            return results
        } catch {
            await transport.stop()
            throw error
        }
    }

    private func run(_ scope: Scope) async throws -> [Result] {
        var results: [Result] = []
        var writes: [LogWrite] = []
        for group in try log.groups() {
            let status = try log.status(of: group)
            if try scope == .lostEntries || ReleaseMark.isSet(status, in: folder), (try? log.verify(group)) != nil {
                // Changes nothing, but lets the log drop its older segments.
                writes.append(LogWrite(group: group, incarnation: status.incarnation))
                continue
            }
            let plan = try await fetch(group)
            writes.append(try Self.install(plan.manifest, in: plan.folder, over: plan.status))
            results.append(
                Result(
                    group: plan.manifest.group,
                    index: plan.manifest.position.appliedIndex,
                    byteCount: plan.manifest.totalBytes,
                    leader: plan.leader.rawValue
                )
            )
        }
        // One atomic write for all groups: the log loses nothing until it is durable.
        try log.append(writes)
        return results
    }

    private static func openLog(_ folder: DataFolder, _ settings: ClusterSettings) throws -> any DurableLog {
        do {
            return try NodeBase.openLog(folder, forRepair: true) { _ in }
        } catch {
            throw unsound(error, settings)
        }
    }

    private static func unsound(_ error: any Error, _ settings: ClusterSettings) -> NodeFailure {
        NodeFailure(
            "The log is damaged: \(error). This node has lost what it acknowledged. Remove it from the cluster "
                + "('thalweg cluster remove \(settings.nodeID)'), and let it join as a new node"
        )
    }

    // MARK: Fetching

    private func fetch(_ group: GroupID) async throws -> Plan {
        let status = try log.status(of: group)
        // An older state would lack entries that this node has acknowledged.
        let needed = max(status.lastIndex, status.snapshot.index.next)
        let states = try StateFolder(
            path: "\(folder.path)/state",
            historyPath: group != EngineGroups.cluster ? "\(folder.path)/history" : nil,
            group: group,
            schema: schema
        )
        let fetch = StateFetch(
            transport: transport,
            group: group,
            incoming: IncomingFolder(path: "\(states.path)/incoming", schema: schema),
            clock: clock
        )
        var replacement = StateReplacement(
            StateRepair(atLeast: needed, sources: []),
            from: .leader,
            for: NodeID(settings.nodeID),
            timing: StateReplacement.Timing(patience: deadline - clock.now)
        )
        // No retries: after a failure the operator decides whether to try again.
        let first = replacement.begin(members: peers, now: clock.now)
        let fetched = try await fetch.run(first, of: &replacement)
        return Plan(status: status, folder: states, manifest: fetched.manifest, leader: fetched.source)
    }

    // MARK: Installing

    /// Installs the downloaded files for a replica that is not running.
    ///
    /// - Returns: the log write that makes them the current state.
    static func install(
        _ manifest: SnapshotManifest,
        in folder: StateFolder,
        over status: RaftLog.GroupStatus,
        areRowsChecked: Bool = false
    ) throws -> LogWrite {
        let generation = status.stateGeneration + 1
        try SnapshotInstaller.install(
            manifest,
            from: "\(folder.path)/incoming",
            as: generation,
            current: status.stateGeneration,
            in: folder,
            areRowsChecked: areRowsChecked,
            options: GroupStarter.stateOptions
        )
        return LogWrite(
            group: status.group,
            incarnation: status.incarnation,
            snapshot: try SnapshotExchange.metadata(of: manifest),
            stateGeneration: generation
        )
    }
}

/// Ignores or refuses everything, since the node is not running.
private final class SilentHandler: TransportHandler {
    func received(_ messages: [RaftMessage]) {}
    func handle(_ request: IncomingRequest) { request.refuse() }
    func peerRefused(_ peer: NodeID) {}
    func peerChanged(_ peer: NodeID, isConnected: Bool) {}
    func unreachable(_ peer: NodeID) {}
    func identityRefused(by peer: NodeID, reason: String, isFinal: Bool) {}
    func serve(_ request: BulkRequest) -> BulkAnswer { .refused("this node does not run") }
}
