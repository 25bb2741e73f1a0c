import AlarmsFeature
import ClusterAdminFeature
import CommandParsing
import DrillsFeature
import EventsFeature
import FeatureKit
import FleetFeature
import IdentityFeature
import LakeFeature
import Node
import ObjectsFeature
import PluginsFeature
import ProcessesFeature
import RunnersFeature
import SchedulesFeature
import SettingsFeature
import SubscriptionsFeature

/// The options of `serve`.
struct ServeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "serve",
        abstract: "Run a server: one node that keeps its data in one folder.",
        discussion: """
            Without any option the server listens on 127.0.0.1:8080 only and keeps its data in ./thalweg-data. \
            It shuts down gracefully on SIGTERM or Ctrl-C. After a crash or power cut just start it again: \
            everything that was acknowledged is there.

            Examples:
              thalweg serve
              thalweg serve --data /var/lib/thalweg --port 9090
              thalweg serve --history-retention 30d
            """
    )

    @Option(
        name: .long,
        help: ArgumentHelp("The folder to keep all data in.", valueName: "folder"),
        completion: .directory
    )
    var data = "./thalweg-data"

    @Option(name: .long, help: "The address to listen on. Any but loopback needs TLS and --auth, or --insecure.")
    var host = "127.0.0.1"

    @Option(name: .long, help: "The port to listen on; 0 picks a free one and prints it.")
    var port = 8080

    @Option(
        name: .long,
        help: .setting(
            "How long finished instances and the event history are kept, like 12h or 30d.",
            valueName: "duration",
            .retention().deleting("finished instances and events")
        )
    )
    var historyRetention = "30d"

    @Option(
        help: .setting(
            "Disk space for the finished instances and events of each group; the oldest go first. Default: no limit.",
            valueName: "number",
            .agreedInSite.deleting("finished instances and events")
        )
    )
    var historyMegabytes: Int?

    @Option(name: .long, help: "What to log: trace, debug, info, notice, warning, error or critical.")
    var logLevel = "notice"

    @Option(help: "How to write the log.")
    var logFormat = LineLogHandler.Format.text

    @OptionGroup var alarms: AlarmOptions

    @OptionGroup var drills: DrillFaultOptions

    @OptionGroup(title: "Access") var access: AccessOptions

    // Not a part of `access`: debug builds check a group five times for each group around it.
    @OptionGroup(title: "Access") var login: LoginOptions

    /// The parent process holds the other end of standard input, so this one exits with it, however that exits.
    @Flag(name: .long, help: .hidden)
    var stopAtEndOfInput = false

    /// For a restart: checks the options and their files, changes nothing, and exits.
    @Flag(name: .long, help: .hidden)
    var checkStart = false

    @Flag(name: .long, help: "Refuse a data folder that is not a cluster's, such as an empty one after a lost disk.")
    var requireCluster = false

    @Flag(help: "Start without the cluster's settings and the remembered options, to repair them. Retentions stay.")
    var ignoreSettings = false

    @Option(
        help: ArgumentHelp(
            "How many Raft groups store process instances; applies only to the first start. Default: 1. See "
                + "docs/guides/scaling.md for the limits of several groups.",
            valueName: "number"
        )
    )
    var groups: Int?

    @Option(
        help: ArgumentHelp(
            "The copy rate limit for moving replicas, in MiB per second. Repairs are not limited.",
            valueName: "number"
        )
    )
    var moveRate = 16

    @Option(
        help: ArgumentHelp(
            "How many threads the groups of instances share: \(Self.threadBounds.lowerBound) to "
                + "\(Self.threadBounds.upperBound). Default: half the processors.",
            valueName: "number"
        )
    )
    var groupThreads: Int?

    @Option(
        name: .long,
        help: ArgumentHelp(
            "Accept that the cluster's time is this far ahead of the clock, like 90s or 2h, after a clock error: see "
                + "the log.",
            valueName: "duration"
        )
    )
    var clockAhead: String?

    @Flag(name: .long, help: "For testing processes: let clients advance the clock (PUT /v2/clock).")
    var testClock = false

    @Flag(help: "For Camunda Process Test: start empty, and let clients set the clock and purge all data.")
    var testMode = false

    @Option(
        name: .long,
        help: .setting(
            "Steps that a process instance, with its child instances, may take before it is throttled: "
                + "\(Self.bounds(BudgetOptions.bounds.burst)).",
            valueName: "steps"
        )
    )
    var instanceBurst = BudgetOptions.standard.burst

    @Option(
        name: .long,
        help: .setting(
            "Steps per second for a throttled instance: \(Self.bounds(BudgetOptions.bounds.perSecond)).",
            valueName: "steps"
        )
    )
    var instanceRate = BudgetOptions.standard.perSecond

    @Option(
        name: .long,
        help: .setting(
            "Steps without waiting after which an instance is stopped with an incident: "
                + "\(Self.bounds(BudgetOptions.bounds.total)), and at least --instance-burst.",
            valueName: "steps"
        )
    )
    var instanceBudget = BudgetOptions.standard.total

    @Option(
        name: .long,
        help: ArgumentHelp(
            "Seconds between the starts of two scans for damaged files: \(Self.scanBounds.lowerBound) to "
                + "\(Self.scanBounds.upperBound).",
            valueName: "seconds"
        )
    )
    var scanInterval = 60

    @OptionGroup var objects: ObjectOptions

    @OptionGroup var engine: EngineOptions

    @OptionGroup var events: EventOptions

    /// For drills of an upgrade. Once the feature level has risen, this release refuses the data.
    @Flag(name: .long, help: .hidden)
    var actAsNextRelease = false

    /// For measurements: batches that may be in flight to the other nodes at the same time.
    @Option(name: .long, help: .hidden)
    var openBatches: Int?

    @Option(help: ArgumentHelp("The site of this cluster node, like 'north'.", valueName: "name"))
    var site: String?

    @Option(
        help: ArgumentHelp(
            "0 to 100; leadership transfers to voters with a higher priority. Default: 50.",
            valueName: "number"
        )
    )
    var electionPriority: Int?

    @OptionGroup(title: "Backups") var backups: BackupOptions

    @OptionGroup(title: "Built-in jobs") var runner: OwnRunnerOptions

    @OptionGroup(title: "Built-in jobs") var jobLogs: JobLogOptions

    @OptionGroup(title: "Console") var console: ConsoleOptions

    @OptionGroup(title: "Console") var fleet: FleetOptions

    @OptionGroup(title: "Directory") var ldap: DirectoryOptions

    @OptionGroup(title: "FTPS") var ftps: FTPSOptions

    @OptionGroup(title: "Growth") var growth: GrowthOptions

    @OptionGroup(title: "gRPC") var grpc: GRPCOptions

    @OptionGroup(title: "Lake") var lake: LakeOptions

    @OptionGroup(title: "Plug-ins") var plugins: PluginOptions

    @OptionGroup(title: "Proxy") var proxy: ProxyOptions

    @OptionGroup(title: "Schedules") var drops: DropFolderOptions

    @OptionGroup(title: "Subscriptions") var webhooks: WebhookOptions

    /// Where the options came from. The parser sets it through `completing`.
    var settings: StartSettings?

    static let scanBounds = 1...86_400
    static let threadBounds = 1...256

    static func bounds(_ range: ClosedRange<Int64>) -> String { "\(range.lowerBound) to \(range.upperBound)" }
}
