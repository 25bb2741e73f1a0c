import Glibc
import ProcessKit

/// How long an empty node takes to receive everything, compared with a plain copy of as many bytes over TLS.
struct RestoreMeasurement {
    private static let limitSeconds = 1_800.0

    let megabytes: Int

    func run(_ launcher: ServerLauncher, _ model: Model, _ report: inout Report) throws {
        let places = Array(repeating: NodePlace(), count: 3)
        let cluster = try ThalwegCluster(launcher, at: places)
        defer { cluster.stop() }
        _ = try cluster.deploy(model)
        Progress.line("cluster.restore: filling \(self.megabytes) MB")
        let count = try Ballast(megabytes: self.megabytes).create(model, at: cluster.endpoints)
        let leader = try cluster.leader()
        guard let status = try cluster.status(of: leader) else { throw BenchError("Expected a leader, but it is gone") }

        let node = try cluster.join(at: NodePlace())
        try cluster.start(node)
        guard let server = node.server else { return }
        let seconds = try CatchUp.wait(
            cluster,
            node,
            index: status.appliedIndex,
            since: server.startTime,
            Self.limitSeconds
        )
        let state = Files.allocatedBytes(in: node.data + "/state")
        let history = Files.allocatedBytes(in: node.data + "/history")
        let bytes = state + history
        var restore = Measurement(
            id: "cluster.restore",
            title: "an empty node receives \(Unit.megabytes.text(Double(bytes) / 1e6)) of state",
            value: seconds,
            unit: .seconds
        )
        restore.add("in all", Double(bytes) / 1e6, .megabytes)
        restore.add("state", Double(state) / 1e6, .megabytes)
        restore.add("history", Double(history) / 1e6, .megabytes)
        restore.add("log", Double(Files.allocatedBytes(in: node.data + "/log")) / 1e6, .megabytes)
        restore.add("a second", Double(bytes) / 1e6 / seconds, .megabytes)
        restore.add("snapshots", Double(node.countInLog("installed a snapshot")), .count)
        restore.add("instances", Double(count), .count)
        report.add(restore)

        // Even an idle cluster must not disturb the copy, so stop it.
        let files = Self.largestFile(in: node.data + "/state")
        cluster.stop()
        guard SystemText.tool("openssl") != nil else {
            return report.omit("cluster.restore.copy", "openssl is not installed (Debian: openssl)")
        }
        let copy = try TLSCopy(certificates: leader.certificates, launcher.folder).run(files)
        let copySeconds = copy.seconds * Double(bytes) / Double(copy.bytes)
        var measurement = Measurement(
            id: "cluster.restore.copy",
            title: "openssl copies as many bytes through TLS and syncs them",
            value: copySeconds,
            unit: .seconds
        )
        measurement.add("copied", Double(copy.bytes) / 1e6, .megabytes)
        measurement.add("a second", Double(copy.bytes) / 1e6 / copy.seconds, .megabytes)
        report.add(measurement)
        var ratio = Measurement(
            id: "cluster.restore.ratio",
            title: "time of the restore to that of the copy",
            value: seconds / copySeconds,
            unit: .ratio
        )
        ratio.aim = .restore
        report.add(ratio)
    }

    /// The path of the largest file in a folder; empty if there is none.
    private static func largestFile(in folder: String) -> String {
        var found = (path: "", size: 0)
        Files.walk(folder) { path, status in
            if status.st_mode & S_IFMT == S_IFREG, Int(status.st_size) > found.size {
                found = (path, Int(status.st_size))
            }
        }
        return found.path
    }
}
