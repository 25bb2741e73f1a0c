import Basics
import Gateway
import Networking
import RaftLog
import ReplicaCore
import StateMachine
import System

/// The parts of a node that all others depend on, created before any thread runs.
struct NodeBase: Sendable {
    let configuration: NodeConfiguration
    let folder: DataFolder
    let clock: NodeClock
    /// Nil for a single server.
    let link: ClusterLink?
    let groups: NodeGroups
    /// How many groups of instances the data folder was made with.
    let formattedGroups: Int
    /// The feature level that the data folder had at the start, which every member must support.
    let folderLevel: FeatureLevel
    let reports: ReportExchange
    let log: any DurableLog
    let crashFile: CrashFile
    let blame: CrashTracker
    let damages: DamageMonitor
    let hold: Hold
    let expiry = ExpiryGate()
    let queryLanes = QueryLanes()
    let logger: Logger

    /// - Parameter settings: nil for a single server.
    init(_ configuration: NodeConfiguration, _ settings: ClusterSettings?, logger: Logger) throws {
        folderLevel = try FolderLevel(of: configuration.dataFolder, supported: configuration.catalogue.featureLevel)
            .level
        let folder = try DataFolder(path: configuration.dataFolder)
        let clock = NodeClock(ahead: configuration.clockAhead)
        let node = NodeID(folder.identity.nodeID)
        let link = try settings.map {
            try ClusterLink($0, node: node, folder: folder, schema: configuration.installation.schema, logger: logger)
        }
        let count = try GroupCount.settle(folder, settings, wanted: configuration.groups)
        let placement = KnownPlacement(
            founded: settings?.origin == .joiner && count > 1 ? nil : count,
            visible: max(count, try GroupCount.read(folder) ?? 1)
        )
        let groups = NodeGroups(
            placement,
            node: node,
            link: link,
            coordinator: configuration.installation.coordinator,
            threadCount: configuration.groupThreads ?? max(1, ProcessUsage.processorCount / 2),
            clock: clock,
            logger: logger
        )
        let crashFile = try CrashFile(folder: folder)
        hold = try Hold(
            folder: folder.path,
            isJoining: settings?.origin == .joiner && !folder.hasLog,
            looksFirst: configuration.backups != nil,
            logger: logger
        )
        var withHold = configuration
        withHold.options[Hold.self] = hold
        self.configuration = withHold
        self.folder = folder
        self.clock = clock
        self.link = link
        self.groups = groups
        formattedGroups = count
        reports = ReportExchange(groups: groups, node: node, link: link, clock: clock)
        self.crashFile = crashFile
        self.logger = logger
        blame = CrashTracker(file: crashFile) { groups.post($0, $1) }
        damages = DamageMonitor(logger: logger) { groups.post($0, .damageFound($1)) }
        log = try Self.openLog(folder, onFailure: configuration.onFailure)
    }

    var node: NodeID { NodeID(folder.identity.nodeID) }

    /// For blocking reads of the states.
    var queryThreads: BlockingPool { queryLanes.light }

    /// Nil for a single server.
    var briefing: LeaderCatchUp? { link.map { LeaderCatchUp(groups: groups, link: $0, clock: clock) } }

    var comparisonAnswers: ComparisonAnswers {
        ComparisonAnswers(groups: groups, threads: queryThreads, clock: clock)
    }

    /// - Parameter forRepair: see `RaftLogOptions.discardsOlderSegments`.
    static func openLog(
        _ folder: DataFolder,
        forRepair: Bool = false,
        onFailure: @escaping @Sendable (String) -> Void
    ) throws -> any DurableLog {
        var options = RaftLogOptions(mustExist: folder.hasLog, onFailure: { onFailure("the log's disk failed: \($0)") })
        options.discardsOlderSegments = forRepair
        return try SegmentRaftLog(
            path: "\(folder.path)/log",
            identity: LogIdentity(node: NodeID(folder.identity.nodeID), directory: folder.identity.directoryID),
            options: options
        )
    }
}
