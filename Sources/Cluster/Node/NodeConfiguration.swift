package import ReplicaCore

/// How a node runs.
package struct NodeConfiguration: Sendable {
    package var dataFolder: String
    /// How long finished instances and the event stream are kept.
    package var historyRetention: Duration
    /// Nil for a node that takes no backups.
    package var backups: BackupSettings?
    var labels = NodeLabels.standard
    /// What other parts of the cluster and clients are told; not what is listened on.
    package var host: String
    package var version: String
    /// The file with channels and thresholds for alarms.
    package var alarmsFile: String?
    /// Milliseconds that the node takes its time to be ahead of the wall clock (`NodeClock`).
    package var clockAhead: Int64
    /// For tests: whether clients may move the time on.
    package var clockMayBeMoved: Bool
    /// What each instance may do by itself.
    package var instanceBudget: InstanceBudget
    /// How many groups keep the instances; nil for as many as the folder was made with, or one.
    package var groups: Int?
    /// How many threads step the groups of instances, at least one; nil for half the processors.
    package var groupThreads: Int?
    /// For measurements: see `ReplicaLimits`; nil for what is usual.
    package var openBatches: Int?
    /// Seconds from the beginning of one scan of all files to that of the next, at least.
    package var scanInterval: Double
    /// For tests: see `EngineEnvironment`.
    package var trappingElementIDs: Set<String>
    /// For drills: whether the node supports one feature level more than this release does.
    package var actsAsNextRelease = false
    /// For how long the chunks of an object stay after it was deleted.
    package var objectGrace = Duration.seconds(900)
    /// Filled by whoever writes the log.
    package var recentLog = RecentLog()
    /// What the whole logs of jobs may take on the disk.
    package var jobLogBytes: Int64 = 4 << 30
    /// How fast snapshots are made and fetched for replicas that move.
    package var moveBytesPerSecond = 16 << 20
    /// Called when the node cannot go on; it must end the process.
    package var onFailure: @Sendable (String) -> Void

    package init(
        dataFolder: String,
        historyRetention: Duration,
        host: String,
        version: String,
        alarmsFile: String? = nil,
        clockAhead: Int64 = 0,
        clockMayBeMoved: Bool = false,
        instanceBudget: InstanceBudget = .standard,
        groups: Int? = nil,
        openBatches: Int? = nil,
        scanInterval: Double = 60,
        trappingElementIDs: Set<String> = [],
        onFailure: @escaping @Sendable (String) -> Void
    ) {
        self.dataFolder = dataFolder
        self.historyRetention = historyRetention
        self.host = host
        self.version = version
        self.alarmsFile = alarmsFile
        self.clockAhead = clockAhead
        self.clockMayBeMoved = clockMayBeMoved
        self.instanceBudget = instanceBudget
        self.groups = groups
        self.openBatches = openBatches
        self.scanInterval = scanInterval
        self.trappingElementIDs = trappingElementIDs
        self.onFailure = onFailure
    }
}
