import AlarmsFeature
import Authentication
import ClusterAdminFeature
import CommandLineClient
import CommandParsing
import FeatureKit
import Foundation
import Gateway
import Glibc
import IdentityFeature
import InstalledFeatures
import LakeFeature
import Node
import Runner
import SchedulesFeature
import SettingsFeature
import SetupFeature
import StateMachine
import System
import TracingFeature

/// Checks the options' values, and turns them into the node's configuration.
extension ServeCommand {
    func checkOwnValues() throws {
        _ = (try retentionDuration(), try clockAheadDuration(), try budget())
        try checkRanges()
    }

    func nodeConfiguration(_ logger: Logger) throws -> NodeConfiguration {
        var configuration = NodeConfiguration(
            installation: actAsNextRelease ? .nextRelease : .installed,
            dataFolder: data,
            historyRetention: try retentionDuration(),
            host: host,
            version: ThalwegVersion.current,
            clockAhead: try clockAheadDuration().components.seconds * 1_000,
            clockMayBeMoved: testClock,
            instanceBudget: try budget().value,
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
        configuration.backups = try backups.settings(data: data, jobFolders: runner.settings.folderPaths)
        configuration.backups?.serveArguments = recordedArguments
        configuration.shares = ShareWatch(sharedFolders)
        configuration.options = featureOptions(logger)
        configuration.options[SecretBox.self] = try runner.secretsKeyFile.map {
            try OwnRunnerOptions.keys(in: $0, data: data)
        }
        configuration.options[SettingsHost.self] = settingsHost()
        configuration.historyBytes = historyMegabytes.map { UInt64($0) << 20 }
        configuration.hasTenants = login.multiTenancy
        configuration.groupThreads = groupThreads
        configuration.moveBytesPerSecond = moveRate << 20
        configuration.recentLog = LineLogHandler.recent
        try usage { try configuration.setLabels(site: site, electionPriority: electionPriority) }
        return configuration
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
        for group in sections.members { add(group) }
        add(Self.declared)
        add(TenantIsolation(isOn: login.multiTenancy))
        add(KeyFiles(secrets: runner.secretsKeyFile, backups: backups.backupKeyFile, clients: access.tlsCert))
        add(SecretsKeyFile(runner.secretsKeyFile))
        if let tracing = TraceSettings(ProcessInfo.processInfo.environment, logger: logger) {
            add(tracing)
            add(TraceSeed(tracing.serviceName))
        }
        return options
    }

    /// The ranges of other options are checked only as the server starts.
    func checkSettingRanges() throws { try checkRanges { $0.contains { $0 is SettingTraits } } }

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
