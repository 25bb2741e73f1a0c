/// The latency of one sequential client, compared with its two lower bounds: a disk sync and an empty HTTP request.
struct LatencyMeasurement {
    /// A command may cost one empty request, one and a half syncs, and this.
    private static let allowanceMicroseconds = 100.0

    /// The duration of each turn of the disk.
    let diskSeconds: Double
    /// The number of requests per turn.
    let requests: Int
    /// Each round measures all three, because the disk's speed varies from second to second.
    let rounds: Int

    /// The latency budget of a command in microseconds, given the times of an empty request and a sync.
    static func budget(empty: LatencyHistogram, sync: LatencyHistogram) -> Double {
        let (emptyTime, syncTime) = (Double(empty.median) / 1e3, Double(sync.median) / 1e3)
        return emptyTime + 1.5 * syncTime + Self.allowanceMicroseconds
    }

    func run(_ launcher: ServerLauncher, _ model: Model, _ report: inout Report) throws {
        let server = try launcher.start()
        defer { server.stop() }
        let client = try SequentialClient(port: server.port)
        _ = try model.deploy(client)
        var turns = Rounds()
        for round in 1...self.rounds {
            Progress.line("latency, round \(round) of \(self.rounds)")
            for turn in try self.round(client, launcher.folder, model) { turns.add(turn) }
        }
        for median in turns.medians { report.add(median) }
        report.add(
            try turns.ratio(
                "latency.create.ratio",
                "time of a creation to its budget",
                of: "latency.create",
                to: "latency.budget",
                aim: .oneCommand
            )
        )
    }

    private func round(_ client: SequentialClient, _ folder: TemporaryFolder, _ model: Model) throws -> [Measurement] {
        let disk = try RawDisk.run(path: folder.newPath("disk"), seconds: self.diskSeconds)
        var sync = Measurement(
            id: "disk.fdatasync",
            title: "fdatasync after 4 KiB, preallocated file",
            value: disk.callsPerSecond,
            unit: .perSecond
        )
        sync.add("", disk.histogram)
        sync.add("calls", Double(disk.histogram.count), .count)
        let empty = try self.times(client, client.requests.post("/thalweg/v1/echo", model.creationBody), expected: 204)
        let request = client.requests.post("/v2/process-instances", model.creationBody)
        let creation = try self.times(client, request, expected: 200)
        return [
            sync,
            self.measurement("latency.empty", "empty POST, one client in sequence, p50", empty),
            self.measurement("latency.create", "create an instance, one client in sequence, p50", creation),
            Measurement(
                id: "latency.budget",
                title: "its budget: empty POST + 1.5 × fdatasync + 100 µs",
                value: Self.budget(empty: empty, sync: disk.histogram),
                unit: .microseconds
            ),
        ]
    }

    /// Runs an uncounted warm-up of a tenth of the requests first.
    private func times(_ client: SequentialClient, _ request: [UInt8], expected: Int) throws -> LatencyHistogram {
        for _ in 0..<(self.requests / 10) { _ = try client.time(request, expected: expected) }
        var histogram = LatencyHistogram()
        for _ in 0..<self.requests { histogram.record(try client.time(request, expected: expected)) }
        return histogram
    }

    private func measurement(_ id: String, _ title: String, _ histogram: LatencyHistogram) -> Measurement {
        var measurement = Measurement(id: id, title: title, value: Double(histogram.median) / 1e3, unit: .microseconds)
        measurement.add("p99", Double(histogram.p99) / 1e3, .microseconds)
        measurement.add("max", Double(histogram.max) / 1e3, .microseconds)
        measurement.add("requests", Double(histogram.count), .count)
        return measurement
    }
}
