import AlarmsFeature
import Authentication
import ClusterAdminCommands
import ClusterAdminFeature
import CommandLineClient
import CommandParsing
import DrillsFeature
import EventsFeature
import FeatureKit
import FileStores
import FleetFeature
import Foundation
import Gateway
import Glibc
import HTTPAPI
import IdentityFeature
import InstalledFeatures
import LakeFeature
import LegacyImport
import Logs
import Node
import ObjectsFeature
import PluginsFeature
import ProcessesFeature
import Runner
import RunnersFeature
import SchedulesFeature
import SettingLayers
import SettingsFeature
import SetupFeature
import StateMachine
import SubscriptionsFeature
import TestMode
import TracingFeature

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

    mutating func run() async throws {
        let retention = try retentionDuration()
        let ahead = try clockAheadDuration()
        let budget = try budget()
        try Self.require("--port", port, in: 0...65_535)
        guard Self.scanBounds.contains(scanInterval) else {
            let (least, most) = (Self.scanBounds.lowerBound, Self.scanBounds.upperBound)
            throw ValidationError("--scan-interval must be between \(least) and \(most).")
        }
        if let openBatches, !Self.openBatchBounds.contains(openBatches) {
            let (least, most) = (Self.openBatchBounds.lowerBound, Self.openBatchBounds.upperBound)
            throw ValidationError("--open-batches must be between \(least) and \(most).")
        }
        if let groupThreads, !Self.threadBounds.contains(groupThreads) {
            let (least, most) = (Self.threadBounds.lowerBound, Self.threadBounds.upperBound)
            throw ValidationError("--group-threads must be between \(least) and \(most).")
        }
        if settings?.awaitsCopy != true { try access.check(host: host, login: login) }
        guard let level = Logger.Level(rawValue: logLevel) else {
            throw ValidationError("The log level '\(logLevel)' is unknown. Use one like 'info' or 'warning'.")
        }
        Self.raiseFileLimit()
        let logger = Logger(level: level) { [logFormat] in LineLogHandler(format: logFormat).log($0) }
        // The new program reads the options' files as that user.
        if ServingUser.becomeOwner(of: data, logger: logger) { try RestartInPlace().perform() }
        var configuration = nodeConfiguration(retention, ahead, budget, logger)
        configuration.backups = try backups.settings(data: data, jobFolders: runner.settings.folderPaths)
        try backups.credentials()?.choose(for: .backup)
        configuration.backups?.serveArguments = recordedArguments
        configuration.shares = ShareWatch(sharedFolders)
        configuration.options = featureOptions(logger)
        configuration.options[SecretBox.self] = try runner.secretsKeyFile.map {
            try OwnRunnerOptions.keys(in: $0, data: data)
        }
        configuration.options[SettingsHost.self] = settingsHost()
        configuration.historyBytes = try historyBytes()
        configuration.hasTenants = login.multiTenancy
        configuration.groupThreads = groupThreads
        try Self.require("--move-rate", moveRate, in: 1...100_000)
        configuration.moveBytesPerSecond = moveRate << 20
        configuration.recentLog = LineLogHandler.recent
        try usage { try configuration.setLabels(site: site, electionPriority: electionPriority) }
        if testMode { return try await serveTests(configuration, logger: logger) }
        try TestFolder.checkIsOrdinary(data)
        try checkJobFolders()
        if checkStart { return try ServerRun(options: self, logger: logger).checkFiles() }
        try FolderReplacement.complete(folder: data, logger: logger)
        // After the options are checked, since an import cannot be undone; before signals are caught, since it can be
        // ended at any point.
        try LegacyFolder.importIfNeeded(data, schema: Installation.installed.schema, retention: retention) { [logger] in
            logger.notice("\($0)")
        }
        proxy.apply(logger: logger)
        let stop = StopRequest(logger: logger)
        await RestartInPlace.awaitEndOfOutage()
        try ClusterOpening.complete(folder: data)
        if requireCluster, try ClusterSettings.load(folder: data) == nil {
            throw ServeFailure(
                "'\(data)' is not the data folder of a cluster's node. If the disk was lost, remove the node from the "
                    + "cluster and add it again with a new id (thalweg cluster join)"
            )
        }
        do {
            try FirstStart.check(data, backups: configuration.backups, lake: lake.location(writtenFrom:))
        } catch {
            throw ServeFailure("thalweg cannot start: \(error)")
        }
        let run = ServerRun(options: self, logger: logger)
        // Otherwise a new data folder would be left behind.
        if !FileManager.default.fileExists(atPath: data), let obstacle = PortProbe.obstacle(host: host, port: port) {
            throw run.listenFailure(obstacle)
        }
        if stopAtEndOfInput { ServeCommand.watchInput() }
        try await run.serve(configuration, until: stop)
    }

    func historyBytes() throws -> UInt64? {
        guard let historyMegabytes else { return nil }
        guard (8...1 << 30).contains(historyMegabytes) else {
            throw ValidationError("--history-megabytes must be between 8 and \(1 << 30).")
        }
        return UInt64(historyMegabytes) << 20
    }

    private var sharedFolders: [SharedFolder] {
        [
            SharedFolder("--backup-dir", backups.backupDir), SharedFolder("--drop-folder", drops.location),
            SharedFolder("--backup-verify-dir", backups.backupVerifyDir, isMadeByNode: true),
            SharedFolder("--lake", lake.location, isMadeByNode: true),
        ].compactMap(\.self)
    }

    /// Each feature finds its own by type.
    private func featureOptions(_ logger: Logger) -> Services {
        var options = Services()
        func add<Options: Sendable>(_ group: Options) { options[Options.self] = group }
        add(alarms)
        add(objects)
        add(engine)
        add(events)
        add(jobLogs)
        add(fleet)
        add(lake)
        add(drops)
        add(TenantIsolation(isOn: login.multiTenancy))
        add(webhooks)
        add(KeyFiles(secrets: runner.secretsKeyFile, backups: backups.backupKeyFile, clients: access.tlsCert))
        add(SecretsKeyFile(runner.secretsKeyFile))
        if let tracing = TraceSettings(ProcessInfo.processInfo.environment, logger: logger) {
            add(tracing)
            add(TraceSeed(tracing.serviceName))
        }
        return options
    }

    private static let scanBounds = 1...86_400
    private static let threadBounds = 1...256
    private static let openBatchBounds = 1...64

    private static func bounds(_ range: ClosedRange<Int64>) -> String { "\(range.lowerBound) to \(range.upperBound)" }

    func budget() throws -> BudgetOptions {
        guard
            let budget = BudgetOptions(burst: instanceBurst, perSecond: instanceRate, total: instanceBudget)
        else {
            let bounds = BudgetOptions.bounds
            throw ValidationError(
                "--instance-burst must be \(Self.bounds(bounds.burst)), --instance-rate "
                    + "\(Self.bounds(bounds.perSecond)), and --instance-budget \(Self.bounds(bounds.total)) and "
                    + "at least the burst. They are \(instanceBurst), \(instanceRate) and \(instanceBudget)."
            )
        }
        return budget
    }

    private func nodeConfiguration(
        _ retention: Duration,
        _ clockAhead: Duration,
        _ budget: BudgetOptions,
        _ logger: Logger
    ) -> NodeConfiguration {
        NodeConfiguration(
            installation: actAsNextRelease ? .nextRelease : .installed,
            dataFolder: data,
            historyRetention: retention,
            host: host,
            version: ThalwegVersion.current,
            clockAhead: clockAhead.components.seconds * 1_000,
            clockMayBeMoved: testClock,
            instanceBudget: budget.value,
            groups: groups,
            openBatches: openBatches,
            scanInterval: Double(scanInterval),
            onFailure: { reason in
                logger.critical(
                    "the node cannot continue and exits; fix the cause, then start it again",
                    metadata: ["reason": "\(reason)"]
                )
                // Whether the last write reached the disk is unknown, so nothing more may be sent or acknowledged.
                _exit(70)
            }
        )
    }

    /// Connections, history partitions and log segments take at least one file handle each. Many systems allow a
    /// process only 1024 unless it raises its limit.
    private static func raiseFileLimit() {
        var limit = rlimit()
        guard getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else { return }
        limit.rlim_cur = min(limit.rlim_max, 65_536)
        _ = setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
    }

    /// Asks this process to shut down gracefully when its input ends.
    static func watchInput() {
        let thread = Thread {
            var bytes = [UInt8](repeating: 0, count: 256)
            while true {
                let count = read(STDIN_FILENO, &bytes, bytes.count)
                if count == 0 || count < 0 && errno != EINTR { break }
            }
            _ = kill(getpid(), SIGTERM)
        }
        thread.start()
    }

    func retentionDuration() throws -> Duration {
        if let duration = Duration(option: historyRetention) { return duration }
        throw ValidationError("The retention must be a duration like 12h or 30d, not '\(historyRetention)'.")
    }

    private func clockAheadDuration() throws -> Duration {
        guard let clockAhead else { return .zero }
        if let duration = Duration(option: clockAhead) { return duration }
        throw ValidationError("--clock-ahead takes a duration like 90s or 2h, not '\(clockAhead)'.")
    }
}

/// Why the server did not run.
struct ServeFailure: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}
