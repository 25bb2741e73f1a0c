import AlarmsFeature
import ClusterAdminFeature
import CommandParsing
import DrillsFeature
import EventsFeature
import FeatureKit
import IdentityFeature
import InstalledFeatures
import LakeFeature
import Node
import ObjectsFeature
import PluginsFeature
import ProcessesFeature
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
        help: .local("The folder to keep all data in.", valueName: "folder", traits: [.unrecorded]),
        completion: .directory
    )
    var data = "./thalweg-data"

    @Option(
        name: .long,
        help: .local(
            "The address to listen on. Any but loopback needs TLS and --auth, or --insecure.",
            traits: [.notInherited]
        )
    )
    var host = "127.0.0.1"

    @Option(
        name: .long,
        help: .local(
            "The port to listen on; 0 picks a free one and prints it.",
            within: 0...65_535,
            traits: [.inherited, .port]
        )
    )
    var port = 8080

    @Option(
        name: .long,
        help: .setting(
            "How long finished instances and the event history are kept, like 12h or 30d.",
            valueName: "duration",
            .retention().deleting("finished instances and events"),
            traits: [.notInherited]
        )
    )
    var historyRetention = "30d"

    @Option(
        help: .setting(
            "Disk space for the finished instances and events of each group; the oldest go first. Default: no limit.",
            valueName: "number",
            .agreedInSite.deleting("finished instances and events"),
            within: 8...1 << 30,
            traits: [.inherited]
        )
    )
    var historyMegabytes: Int?

    @Option(
        name: .long,
        help: .local("What to log: trace, debug, info, notice, warning, error or critical.", traits: [.notInherited])
    )
    var logLevel = "notice"

    @Option(help: .local("How to write the log.", traits: [.notInherited]))
    var logFormat = LineLogHandler.Format.text

    @OptionGroup var alarms: AlarmOptions

    @OptionGroup var drills: DrillFaultOptions

    @OptionGroup(title: "Access") var access: AccessOptions

    // Not a part of `access`: debug builds check a group five times for each group around it.
    @OptionGroup(title: "Access") var login: LoginOptions

    /// The parent process holds the other end of standard input, so this one exits with it, however that exits.
    @Flag(name: .long, help: .hidden.with([.unrecorded]))
    var stopAtEndOfInput = false

    /// For a restart: checks the options and their files, changes nothing, and exits.
    @Flag(name: .long, help: .hidden)
    var checkStart = false

    @Flag(
        name: .long,
        help: .local(
            "Refuse a data folder that is not a cluster's, such as an empty one after a lost disk.",
            traits: [.notInherited, .restoredInClusterOnly]
        )
    )
    var requireCluster = false

    @Flag(
        help: .local(
            "Start without the cluster's settings and the remembered options, to repair them. Retentions stay.",
            traits: [.notInherited]
        )
    )
    var ignoreSettings = false

    @Option(
        help: .local(
            "How many Raft groups store process instances; applies only to the first start. Default: 1. See "
                + "docs/guides/scaling.md for the limits of several groups.",
            valueName: "number",
            traits: [.unrecorded]
        )
    )
    var groups: Int?

    @Option(
        help: .local(
            "The copy rate limit for moving replicas, in MiB per second. Repairs are not limited.",
            valueName: "number",
            within: 1...100_000,
            traits: [.inherited]
        )
    )
    var moveRate = 16

    @Option(
        help: .local(
            "How many threads the groups of instances share: \(Self.threadBounds.lowerBound) to "
                + "\(Self.threadBounds.upperBound). Default: half the processors.",
            valueName: "number",
            within: Self.threadBounds,
            traits: [.notInherited]
        )
    )
    var groupThreads: Int?

    @Option(
        name: .long,
        help: .local(
            "Accept that the cluster's time is this far ahead of the clock, like 90s or 2h, after a clock error: see "
                + "the log.",
            valueName: "duration",
            traits: [.notInherited]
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
            valueName: "steps",
            traits: [.inherited]
        )
    )
    var instanceBurst = BudgetOptions.standard.burst

    @Option(
        name: .long,
        help: .setting(
            "Steps per second for a throttled instance: \(Self.bounds(BudgetOptions.bounds.perSecond)).",
            valueName: "steps",
            traits: [.inherited]
        )
    )
    var instanceRate = BudgetOptions.standard.perSecond

    @Option(
        name: .long,
        help: .setting(
            "Steps without waiting after which an instance is stopped with an incident: "
                + "\(Self.bounds(BudgetOptions.bounds.total)), and at least --instance-burst.",
            valueName: "steps",
            traits: [.inherited]
        )
    )
    var instanceBudget = BudgetOptions.standard.total

    @Option(
        name: .long,
        help: .local(
            "Seconds between the starts of two scans for damaged files: \(Self.scanBounds.lowerBound) to "
                + "\(Self.scanBounds.upperBound).",
            valueName: "seconds",
            within: Self.scanBounds,
            traits: [.notInherited]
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
    @Option(name: .long, help: .hidden.within(1...64))
    var openBatches: Int?

    // A main site needs no name to have a standby site.
    @Option(
        help: .local(
            "The site of this cluster node, like 'north'.",
            valueName: "name",
            traits: [.inherited, .compared(.presenceOnVoters), .restoredInClusterOnly]
        )
    )
    var site: String?

    @Option(
        help: .local(
            "0 to 100; leadership transfers to voters with a higher priority. Default: 50.",
            valueName: "number",
            traits: [.inherited, .restoredInClusterOnly]
        )
    )
    var electionPriority: Int?

    /// Those of this program's own parts, and those that features declare.
    let sections = OptionSections(Self.ownSections + installedFeatures.flatMap(\.options))

    /// Where the options came from. The parser sets it through `completing`.
    var settings: StartSettings?

    var backups: BackupOptions { sections[BackupOptions.self] }
    var runner: OwnRunnerOptions { sections[OwnRunnerOptions.self] }
    var console: ConsoleOptions { sections[ConsoleOptions.self] }
    var ldap: DirectoryOptions { sections[DirectoryOptions.self] }
    var ftps: FTPSOptions { sections[FTPSOptions.self] }
    var growth: GrowthOptions { sections[GrowthOptions.self] }
    var grpc: GRPCOptions { sections[GRPCOptions.self] }
    var lake: LakeOptions { sections[LakeOptions.self] }
    var plugins: PluginOptions { sections[PluginOptions.self] }
    var proxy: ProxyOptions { sections[ProxyOptions.self] }
    var drops: DropFolderOptions { sections[DropFolderOptions.self] }
    var webhooks: WebhookOptions { sections[WebhookOptions.self] }

    private static let ownSections = [
        OptionSection("Backups", BackupOptions.self), OptionSection("Built-in jobs", OwnRunnerOptions.self),
        OptionSection("Console", ConsoleOptions.self), OptionSection("FTPS", FTPSOptions.self),
        OptionSection("gRPC", GRPCOptions.self), OptionSection("Proxy", ProxyOptions.self),
    ]

    static let declared = ServeOptions(optionSummaries)
    static let scanBounds = 1...86_400
    static let threadBounds = 1...256

    static func bounds(_ range: ClosedRange<Int64>) -> String { "\(range.lowerBound) to \(range.upperBound)" }
}
