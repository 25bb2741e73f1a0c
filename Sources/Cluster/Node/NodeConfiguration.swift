package import Gateway
package import ReplicaCore
import StateMachine

/// How a node runs.
package struct NodeConfiguration: Sendable {
    package let installation: Installation
    /// The features' own settings, by type. A feature that finds none uses its defaults.
    package var options = Services()
    package var dataFolder: String
    /// How long finished instances and the event stream are kept.
    package var historyRetention: Duration
    /// How large each group's history may be; nil for no limit.
    package var historyBytes: UInt64?
    /// Nil for a node that takes no backups.
    package var backups: BackupSettings?
    /// Watches the folders that may be on other machines.
    package var shares = ShareWatch()
    var labels = NodeLabels.standard
    /// The host that is advertised to clients, not the one that is bound.
    package var host: String
    package var version: String
    /// Milliseconds to add to the wall clock (`NodeClock`).
    package var clockAhead: Int64
    /// For tests: whether clients may advance the clock.
    package var clockMayBeMoved: Bool
    /// The background work budget of each instance.
    package var instanceBudget: InstanceBudget
    /// How many groups keep the instances; nil for as many as the folder was made with, or one.
    package var groups: Int?
    /// How many threads step the groups of instances, at least one; nil for half the processors.
    package var groupThreads: Int?
    /// For benchmarks: see `ReplicaLimits`; nil for the default.
    package var openBatches: Int?
    /// The minimum number of seconds between the starts of two file scans.
    package var scanInterval: Double
    /// Whether tenants are isolated, so that no metric may show a name that a tenant chose.
    package var hasTenants = false
    /// Filled by the log handler.
    package var recentLog = RecentLog()
    /// How fast snapshots are made and fetched for replicas that move.
    package var moveBytesPerSecond = 16 << 20
    /// Called when the node cannot continue; it must exit the process.
    package var onFailure: @Sendable (String) -> Void

    var catalogue: Catalogue { installation.catalogue }

    package init(
        installation: Installation,
        dataFolder: String,
        historyRetention: Duration,
        host: String,
        version: String,
        clockAhead: Int64 = 0,
        clockMayBeMoved: Bool = false,
        instanceBudget: InstanceBudget = .standard,
        groups: Int? = nil,
        openBatches: Int? = nil,
        scanInterval: Double = 60,
        onFailure: @escaping @Sendable (String) -> Void
    ) {
        self.installation = installation
        self.dataFolder = dataFolder
        self.historyRetention = historyRetention
        self.host = host
        self.version = version
        self.clockAhead = clockAhead
        self.clockMayBeMoved = clockMayBeMoved
        self.instanceBudget = instanceBudget
        self.groups = groups
        self.openBatches = openBatches
        self.scanInterval = scanInterval
        self.onFailure = onFailure
    }
}
