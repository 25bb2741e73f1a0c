import Glibc
import ProcessKit

/// Puts and gets of objects, each compared with the raw disk in the same round.
struct ObjectMeasurement {
    /// In seconds, except for the memory.
    private struct Round {
        var write = 0.0
        var read = 0.0
        var put = 0.0
        var get = 0.0
        var putOnThree = 0.0
        var peakBytes = 0.0
    }

    private static let path = "/thalweg/v1/objects/bench/"

    let launcher: ServerLauncher

    func large(mebibytes: Int, rounds count: Int, _ report: inout Report) throws {
        guard SystemText.tool("curl") != nil else { return report.omit("objects.put", "curl is not installed") }
        let rounds = try (1...count).map { number in
            Progress.line("round \(number) of \(count)")
            return try self.round(mebibytes: mebibytes)
        }
        func add(_ id: String, _ title: String, own: KeyPath<Round, Double>, disk: (Round) -> Double) {
            let ratios = rounds.map { disk($0) / $0[keyPath: own] }
            var measurement = Measurement(
                id: "objects." + id,
                title: "\(mebibytes) MiB \(title)",
                medianOf: ratios,
                unit: .ratio
            )
            measurement.aim = Aim(direction: .atLeast, limit: 0.5)
            measurement.add("took", rounds.map { $0[keyPath: own] * 1e3 }.sorted()[count / 2], .milliseconds)
            measurement.add("the disk", rounds.map { disk($0) * 1e3 }.sorted()[count / 2], .milliseconds)
            report.add(measurement)
        }
        add("put", "put, against a write and a sync", own: \.put) { $0.write }
        add("get", "got, against a read; both uncached", own: \.get) { $0.read }
        add("put.three", "put on three nodes, against three writes", own: \.putOnThree) { 3 * $0.write }
        let memory = rounds.map { $0.peakBytes / 1e6 }
        report.add(
            Measurement(id: "objects.memory", title: "most memory meanwhile", medianOf: memory, unit: .megabytes)
        )
    }

    private func round(mebibytes: Int) throws -> Round {
        var round = Round()
        let (file, data) = (self.launcher.newPath("content"), self.launcher.newPath("data"))
        defer { unlink(file) }
        round.write = try Self.seconds { try Self.write(mebibytes: mebibytes, to: file) }
        Self.uncache(file)
        round.read = try Self.seconds { try CommandResult.require(["dd", "if=\(file)", "of=/dev/null", "bs=4M"]) }

        let server = try self.launcher.start(data: data)
        defer { server.stop() }
        round.put = try Self.curl(["--upload-file", file], port: server.port)
        Files.walk(data + "/objects") { path, _ in Self.uncache(path) }
        round.get = try Self.curl([], port: server.port)
        round.peakBytes = Double(ProcessFacts(processID: server.processID).peakResidentBytes ?? 0)
        Files.removeTree(data + "/objects")

        let cluster = try self.trio()
        round.putOnThree = try Self.curl(["--upload-file", file], port: cluster.leaderEndpoint().port)
        cluster.stop()
        for node in cluster.nodes { Files.removeTree(node.data) }
        return round
    }

    /// JSON objects of 1 KB, each under a new name, into a collection with an index.
    func small(clients: Int, seconds: Double, _ report: inout Report) throws {
        let cluster = try self.trio()
        defer { cluster.stop() }
        let url = "http://127.0.0.1:\(try cluster.leaderEndpoint().port)"
        try CommandResult.require([
            self.launcher.executable, "objects", "configure", "bench", "--index", "number", "--url", url,
        ])
        let pool = try ClientPool(cluster.endpoints, count: clients)
        defer { pool.finish() }
        var (sent, histogram) = (0, LatencyHistogram())
        let filling = String(repeating: "x", count: 1_000)
        func put(on client: Int) throws {
            sent += 1
            let body = Array(#"{"number":\#(sent),"text":"\#(filling)"}"#.utf8)
            try pool.send(pool.requests.post(Self.path + "\(sent)", body, method: "PUT"), on: client)
        }
        let start = monotonicNanoseconds()
        for client in 0..<clients { try put(on: client) }
        while (monotonicNanoseconds() - start).seconds < seconds {
            try pool.poll(milliseconds: 100) { answer in
                guard answer.status == 201 else {
                    throw BenchError("Expected a new object, but got \(String(decoding: answer.body, as: UTF8.self))")
                }
                histogram.record(answer.nanoseconds)
                try put(on: answer.client)
            }
        }
        let rate = Double(histogram.count) / (monotonicNanoseconds() - start).seconds
        var measurement = Measurement(
            id: "objects.small",
            title: "objects of 1 KB on three nodes",
            value: rate,
            unit: .perSecond
        )
        measurement.aim = Aim(direction: .atLeast, limit: 1_000)
        measurement.add("", histogram)
        report.add(measurement)
    }

    private func trio() throws -> ThalwegCluster {
        try ThalwegCluster(self.launcher, at: [NodePlace(), NodePlace(), NodePlace()])
    }

    private static func seconds(_ work: () throws -> Void) rethrows -> Double {
        let start = monotonicNanoseconds()
        try work()
        return (monotonicNanoseconds() - start).seconds
    }

    private static func curl(_ arguments: [String], port: UInt16) throws -> Double {
        let common = ["curl", "--silent", "--show-error", "--fail", "--noproxy", "*", "--output", "/dev/null"]
        return try self.seconds {
            try CommandResult.require(common + arguments + ["http://127.0.0.1:\(port)\(self.path)large"])
        }
    }

    /// All its chunks differ, because equal chunks would be stored once.
    private static func write(mebibytes: Int, to path: String) throws {
        let descriptor = try Files.openToAppend(path)
        defer { close(descriptor) }
        var block = [UInt8](repeating: 7, count: 1 << 20)
        for number in 0..<mebibytes {
            try Interruption.check()
            (block[0], block[1]) = (UInt8(number & 255), UInt8(number >> 8))
            try Files.append(block, to: descriptor, path: path)
        }
        guard fsync(descriptor) == 0 else { throw BenchError.system("sync '\(path)'") }
    }

    private static func uncache(_ path: String) {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return }
        posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED)
        close(descriptor)
    }
}
