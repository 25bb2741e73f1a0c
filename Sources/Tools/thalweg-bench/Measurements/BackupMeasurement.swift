import JSON
import ProcessKit

/// How long a restore takes compared with a plain copy of the backup's files, and how much a backup slows a full load.
struct BackupMeasurement {
    private static let restoreAim = 1.5
    /// During a backup the rate may fall by a tenth.
    private static let rateAim = 90.0
    private static let limitSeconds = 3_600.0

    let megabytes: Int
    let load: InstanceLoad.Settings
    let rounds: Int

    func run(_ launcher: ServerLauncher, _ model: Model, _ report: inout Report) throws {
        let (data, backups) = (launcher.newPath("data"), launcher.newPath("backups"))
        try Files.makeFolder(backups)
        let options = ["--backup-dir", backups, "--backup-every", "never"]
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
        _ = try self.compareRestore("recovery.restore", "at rest", launcher, of: backups, &report)

        let encrypted = (folder: launcher.newPath("encrypted"), key: try Self.keyOptions(launcher))
        try Files.makeFolder(encrypted.folder)
        server.stop()
        let keyed = ["--backup-dir", encrypted.folder, "--backup-every", "never"] + encrypted.key
        server = try launcher.start(data: data, arguments: keyed)
        try CommandResult.require(Self.backup(launcher, server), seconds: Self.limitSeconds)
        server.stop()
        _ = try self.compareRestore(
            "recovery.restore.encrypted",
            "with a key",
            launcher,
            of: backups,
            instead: encrypted,
            &report
        )
        Files.removeTree(encrypted.folder)
        server = try launcher.start(data: data, arguments: options)

        let loadSeconds = try self.compareLoad(launcher, server, model, &report)
        // The log is archived every ten seconds.
        try pause(seconds: 11)
        server.stop()
        let id = "recovery.restore.busy"
        let plain = try self.compareRestore(id, "beside full load", launcher, of: backups, &report)
        let (seconds, _) = try Self.time(launcher) {
            [launcher.executable, "restore", "--from", backups, "--data", $0]
        }
        var replay = Measurement(
            id: "recovery.restore.replay",
            title: "replay of the log after it, against the time of that load",
            value: 100 * (seconds - plain) / loadSeconds,
            unit: .percent
        )
        replay.add("load", loadSeconds, .seconds)
        replay.add("whole restore", seconds, .seconds)
        report.add(replay)
    }

    /// The option that names a new key.
    static func keyOptions(_ launcher: ServerLauncher) throws -> [String] {
        let file = launcher.newPath("key")
        try CommandResult.require([
            "sh", "-c", #"umask 077; od -An -N32 -tx1 -v /dev/urandom | tr -d ' \n' >"$0""#, file,
        ])
        return ["--backup-key-file", file]
    }

    /// The newest backup, as `backup list` shows it.
    private static func newest(_ launcher: ServerLauncher, in backups: String, _ key: [String] = []) throws -> JSONValue
    {
        let list = try CommandResult.require([launcher.executable, "backup", "list", backups, "--json"] + key)
        guard let backup = try JSONParser.parse(Array(list.output.utf8))["items"].arrayValue?.last else {
            throw BenchError("Expected a backup in '\(backups)', but got: \(list)")
        }
        return backup
    }

    static func backup(_ launcher: ServerLauncher, _ server: ServerProcess) -> [String] {
        [launcher.executable, "backup", "--server", "http://127.0.0.1:\(server.port)"]
    }

    /// Runs a command that fills a new folder, which is removed afterwards.
    private static func time(
        _ launcher: ServerLauncher,
        _ command: (_ target: String) -> [String]
    ) throws -> (seconds: Double, bytes: Int) {
        try Interruption.check()
        let target = launcher.newPath("restored")
        defer { Files.removeTree(target) }
        // Sync first, so that this command does not pay for earlier writes and deletions.
        try CommandResult.require(["sync", "--file-system", launcher.folder.path], seconds: Self.limitSeconds)
        let start = monotonicNanoseconds()
        try CommandResult.require(command(target), seconds: Self.limitSeconds)
        return ((monotonicNanoseconds() - start).seconds, Files.allocatedBytes(in: target))
    }

    /// Restores the newest backup to its own time, without the log that was archived after it.
    ///
    /// - Parameter encrypted: a backup of the same data to restore instead. The copy is still that of the plain files.
    /// - Returns: the seconds of the last restore.
    private func compareRestore(
        _ id: String,
        _ kind: String,
        _ launcher: ServerLauncher,
        of backups: String,
        instead encrypted: (folder: String, key: [String])? = nil,
        _ report: inout Report
    ) throws -> Double {
        let source = "\(backups)/\(try Self.newest(launcher, in: backups).text("name"))"
        let (folder, key) = encrypted ?? (backups, [])
        let backup = try Self.newest(launcher, in: folder, key)
        let origin = "\(folder)/\(backup.text("name"))"
        let restore =
            [launcher.executable, "restore", "--from", origin, "--until", backup.text("time")] + key + ["--data"]
        // Copies only the groups' folders, not the log.
        let copy = #"mkdir "$1" && cp --recursive --reflink=never "$0"/[0-9]* "$1" && find "$1" -exec sync {} +"#
        // Otherwise the first copy would have to read from the disk, and the restore would not.
        let read = #"find "$0" -type f -exec cat {} + >/dev/null"#
        for path in [source, origin] {
            try CommandResult.require(["sh", "-c", read, path], seconds: Self.limitSeconds)
        }
        var (copies, restores, bytes) = ([Double](), [Double](), 0)
        for round in 1...self.rounds {
            Progress.line("\(id): round \(round) of \(self.rounds)")
            let copied = try Self.time(launcher) { ["sh", "-c", copy, source, $0] }
            copies.append(copied.seconds)
            restores.append(try Self.time(launcher) { restore + [$0] }.seconds)
            bytes = copied.bytes
        }
        let title = "restore of \(Unit.megabytes.text(Double(bytes) / 1e6)) backed up \(kind)"
        report.add(Measurement(id: id, title: title, medianOf: restores, unit: .seconds))
        let copyTitle = "cp copies its files, and they are synced"
        report.add(Measurement(id: "\(id).copy", title: copyTitle, medianOf: copies, unit: .seconds))
        var ratio = Measurement(
            id: "\(id).ratio",
            title: "time of the restore to that of the copy",
            medianOf: zip(restores, copies).map { $0 / $1 },
            unit: .ratio
        )
        ratio.aim = Aim(direction: .atMost, limit: Self.restoreAim)
        report.add(ratio)
        return restores.last ?? 0
    }

    /// Each backup is compared with the mean of the loads before and after it: machines and histories drift.
    ///
    /// - Returns: for how many seconds the load has run since the last backup began.
    private func compareLoad(
        _ launcher: ServerLauncher,
        _ server: ServerProcess,
        _ model: Model,
        _ report: inout Report
    ) throws -> Double {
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
        return (durations.last ?? 0) + self.load.warmUpSeconds + self.load.seconds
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
