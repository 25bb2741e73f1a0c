import ClusterAdminFeature
import CommandLineClient
import CommandParsing
import FileStores
import Foundation
import Glibc
import InstalledFeatures
import LakeFeature
import LegacyImport
import Node
import SettingsFeature
import StateMachine
import System
import TestMode

/// The steps from the parsed options to a running server.
extension ServeCommand {
    mutating func run() async throws {
        try checkOwnValues()
        if settings?.awaitsCopy != true { try access.check(host: host, login: login) }
        guard let level = Logger.Level(rawValue: logLevel) else {
            throw ValidationError("The log level '\(logLevel)' is unknown. Use one like 'info' or 'warning'.")
        }
        Self.raiseFileLimit()
        let logger = Logger(level: level) { [logFormat] in LineLogHandler(format: logFormat).log($0) }
        // The new program reads the options' files as that user.
        if ServingUser.becomeOwner(of: data, logger: logger) { try RestartInPlace().perform() }
        let configuration = try nodeConfiguration(logger)
        try backups.credentials()?.choose(for: .backup)
        if testMode { return try await serveTests(configuration, logger: logger) }
        try TestFolder.checkIsOrdinary(data)
        try checkJobFolders()
        if checkStart { return try ServerRun(options: self, logger: logger).checkFiles() }
        try FolderReplacement.complete(folder: data, logger: logger)
        // After the options are checked, since an import cannot be undone; before signals are caught, since it can be
        // ended at any point.
        let retention = try retentionDuration()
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
}

/// Why the server did not run.
struct ServeFailure: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}
