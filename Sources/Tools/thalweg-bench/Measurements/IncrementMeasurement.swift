import ProcessKit

/// How much space a second backup of unchanged history and objects takes, compared with the first.
struct IncrementMeasurement {
    private static let aim = 0.05
    private static let limitSeconds = 3_600.0

    let load: InstanceLoad.Settings

    func run(_ launcher: ServerLauncher, _ model: Model, _ report: inout Report) throws {
        let data = launcher.newPath("data")
        var server = try launcher.start(data: data, arguments: [])
        defer { server.stop() }
        Progress.line("recovery.increment: filling history and objects")
        _ = try model.deploy(SequentialClient(port: server.port))
        _ = try InstanceLoad(self.load, model: model, server: server).run()
        // As large as the history, so that neither hides the other.
        let size = String(try Self.bytes(in: "\(data)/history"))
        let put = #"head --bytes "$1" /dev/urandom | "$0" objects put bench/random - --server "$2""#
        let url = "http://127.0.0.1:\(server.port)"
        try CommandResult.require(["sh", "-c", put, launcher.executable, size, url], seconds: Self.limitSeconds)

        for (kind, key) in [("plain", []), ("encrypted", try BackupMeasurement.keyOptions(launcher))] {
            let backups = launcher.newPath("backups")
            try Files.makeFolder(backups)
            server.stop()
            server = try launcher.start(
                data: data,
                arguments: ["--backup-dir", backups, "--backup-every", "never"] + key
            )
            // A start adds a log entry, which changes the state and the newest partition once it is saved.
            try pause(seconds: 5)
            let sizes = try (1...2).map { _ in
                try CommandResult.require(BackupMeasurement.backup(launcher, server), seconds: Self.limitSeconds)
                return Double(try Self.bytes(in: backups))
            }
            var ratio = Measurement(
                id: "recovery.increment.\(kind)",
                title: "space of a second \(kind) backup to that of the first",
                value: (sizes[1] - sizes[0]) / sizes[0],
                unit: .ratio
            )
            ratio.add("first", sizes[0] / 1e6, .megabytes)
            ratio.aim = Aim(direction: .atMost, limit: Self.aim)
            report.add(ratio)
        }
    }

    /// A file with several hard links counts once.
    private static func bytes(in folder: String) throws -> Int {
        let output = try CommandResult.require(["du", "--summarize", "--block-size=1", folder]).output
        guard let bytes = Int(output.prefix { $0.isNumber }) else {
            throw BenchError("Expected the size of '\(folder)', but got: \(output)")
        }
        return bytes
    }
}
