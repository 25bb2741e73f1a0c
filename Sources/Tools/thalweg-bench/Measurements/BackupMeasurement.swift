import ProcessKit

/// How long a backup takes to restore, beside a plain copy of its files; and what taking one costs a full load.
struct BackupMeasurement {
    private static let restoreAim = 1.5
    /// Beside a backup the rate may fall by a tenth.
    private static let rateAim = 90.0
    private static let limitSeconds = 3_600.0

    let megabytes: Int
    let load: InstanceLoad.Settings
    let rounds: Int

    func run(_ launcher: ServerLauncher, _ folder: TemporaryFolder, _ model: Model, _ report: inout Report) throws {
        let (data, backups) = (folder.newPath("data"), folder.newPath("backups"))
        try Files.makeFolder(backups)
        let options = ["--backup-dir", backups, "--backup-every", "never", "--backup-log-every", "never"]
        var server = try launcher.start(data: data, arguments: options)
        defer { server.stop() }
        let ballast = model.copy(named: "ballast")
        for model in [model, ballast] { _ = try model.deploy(SequentialClient(port: server.port)) }
        Progress.line("recovery: filling \(self.megabytes) MB")
        _ = try Ballast(megabytes: self.megabytes).create(ballast, at: [Endpoint(port: server.port)])
        // A stop saves everything, so that this backup has no log to replay.
        server.stop()
        server = try launcher.start(data: data, arguments: options)
        try CommandResult.require(Self.backup(launcher, server), seconds: Self.limitSeconds)
        server.stop()
        try self.compareRestore(launcher, of: backups, folder, &report)

        server = try launcher.start(data: data, arguments: options)
        try self.compareLoad(launcher, server, model, &report)
        server.stop()
        let (seconds, _) = try Self.time(folder) { [launcher.executable, "restore", "--from", backups, "--data", $0] }
        let title = "restore of the last backup, with the log of the load beside it"
        report.add(Measurement(id: "recovery.restore.replay", title: title, value: seconds, unit: .seconds))
    }

    private static func backup(_ launcher: ServerLauncher, _ server: ServerProcess) -> [String] {
        [launcher.executable, "backup", "--server", "http://127.0.0.1:\(server.port)"]
    }

    /// Runs a command that fills a new folder, which is removed afterwards.
    private static func time(
        _ folder: TemporaryFolder,
        _ command: (_ target: String) -> [String]
    ) throws -> (seconds: Double, bytes: Int) {
        try Interruption.check()
        let target = folder.newPath("restored")
        defer { Files.removeTree(target) }
        // What was written or deleted before must not be paid for by this one.
        try CommandResult.require(["sync", "--file-system", folder.path], seconds: Self.limitSeconds)
        let start = monotonicNanoseconds()
        try CommandResult.require(command(target), seconds: Self.limitSeconds)
        return ((monotonicNanoseconds() - start).seconds, Files.allocatedBytes(in: target))
    }

    private func compareRestore(
        _ launcher: ServerLauncher,
        of backups: String,
        _ folder: TemporaryFolder,
        _ report: inout Report
    ) throws {
        let copy = #"cp --recursive --reflink=never "$0" "$1" && find "$1" -exec sync {} +"#
        var (copies, restores, bytes) = ([Double](), [Double](), 0)
        for round in 1...self.rounds {
            Progress.line("recovery.restore: round \(round) of \(self.rounds)")
            let copied = try Self.time(folder) { ["sh", "-c", copy, backups, $0] }
            let restored = try Self.time(folder) { [launcher.executable, "restore", "--from", backups, "--data", $0] }
            copies.append(copied.seconds)
            restores.append(restored.seconds)
            bytes = copied.bytes
        }
        let title = "restore of a backup of \(Unit.megabytes.text(Double(bytes) / 1e6))"
        report.add(Measurement(id: "recovery.restore", title: title, medianOf: restores, unit: .seconds))
        let copyTitle = "cp copies its files, and they are synced"
        report.add(Measurement(id: "recovery.restore.copy", title: copyTitle, medianOf: copies, unit: .seconds))
        var ratio = Measurement(
            id: "recovery.restore.ratio",
            title: "time of the restore to that of the copy",
            medianOf: zip(restores, copies).map { $0 / $1 },
            unit: .ratio
        )
        ratio.aim = Aim(direction: .atMost, limit: Self.restoreAim)
        report.add(ratio)
    }

    /// Each backup is compared with the mean of the loads before and after it: machines and histories drift.
    private func compareLoad(
        _ launcher: ServerLauncher,
        _ server: ServerProcess,
        _ model: Model,
        _ report: inout Report
    ) throws {
        var alone = [try InstanceLoad(self.load, model: model, server: server).run().rate]
        var (shares, durations) = ([Double](), [Double]())
        for round in 1...self.rounds {
            Progress.line("recovery.backup: round \(round) of \(self.rounds)")
            let beside = try self.loadBesideBackup(launcher, server, model)
            alone.append(try InstanceLoad(self.load, model: model, server: server).run().rate)
            shares.append(100 * beside.rate / max(1, alone.suffix(2).reduce(0, +) / 2))
            durations.append(beside.seconds)
        }
        report.add(Measurement(id: "recovery.load", title: "instances, alone", medianOf: alone, unit: .perSecond))
        report.add(
            Measurement(id: "recovery.backup", title: "a backup beside that load", medianOf: durations, unit: .seconds)
        )
        var share = Measurement(
            id: "recovery.backup.ratio",
            title: "rate beside a backup to that without",
            medianOf: shares,
            unit: .percent
        )
        share.aim = Aim(direction: .atLeast, limit: Self.rateAim)
        report.add(share)
    }

    /// Counts from the beginning of a backup to its end.
    private func loadBesideBackup(
        _ launcher: ServerLauncher,
        _ server: ServerProcess,
        _ model: Model
    ) throws -> InstanceLoad.Result {
        var settings = self.load
        (settings.warmUpSeconds, settings.seconds) = (0, Self.limitSeconds)
        let load = try InstanceLoad(settings, model: model, server: server)
        let backup = try ChildProcess(
            Self.backup(launcher, server),
            output: .file("/dev/null"),
            errors: launcher.logPath
        )
        defer { backup.kill() }
        let result = try load.run(until: { !backup.isRunning })
        guard backup.ending == .exited(0) else {
            throw BenchError("Expected a backup, but got: \((Files.text(launcher.logPath) ?? "").suffix(1_000))")
        }
        return result
    }
}
