import ProcessKit

/// Throughput with many concurrent clients, on an otherwise empty server and with many waiting instances, and the
/// memory used.
struct ThroughputMeasurement {
    private static let names = CrowdedThroughput.Names(
        alone: "throughput",
        creation: "throughput.creation",
        beside: "throughput.waiting",
        ratio: "throughput.ratio"
    )
    private static let rateAim = 3_000.0
    /// With waiting instances the rate may fall by less than a tenth.
    private static let ratioAim = Aim(direction: .atLeast, limit: 90)

    let load: InstanceLoad.Settings
    let waiting: Int

    /// - Returns: the data folder, whose server has been stopped.
    func run(_ launcher: ServerLauncher, _ model: Model, _ report: inout Report) throws -> String {
        let data = launcher.newPath("throughput")
        let server = try launcher.start(data: data)
        defer { server.stop() }
        Progress.line("server \(server.processID) listens on port \(server.port)")
        let throughput = CrowdedThroughput(
            names: Self.names,
            load: self.load,
            waiting: self.waiting,
            rateAim: Self.rateAim,
            ratioAim: Self.ratioAim
        )
        try throughput.run(model, server, &report)
        report.add(try Self.memory("memory.peak", server, data))
        return data
    }

    static func measurement(_ id: String, _ title: String, _ result: InstanceLoad.Result) -> Measurement {
        var measurement = Measurement(id: id, title: title, value: result.rate, unit: .perSecond)
        measurement.add("create", result.creation)
        measurement.add("complete", result.completion)
        measurement.add("created", Double(result.created), .count)
        measurement.add("completed", Double(result.completed), .count)
        measurement.add("counted", result.seconds, .seconds)
        measurement.add("refused and repeated", Double(result.refusals), .count)
        if let used = result.consumption, result.seconds > 0, result.instances > 0 {
            measurement.add("server", used.serverProcessorSeconds / result.seconds, .cores)
            measurement.add("load generator", used.ownProcessorSeconds / result.seconds, .cores)
            measurement.add("written per instance", Double(used.writtenBytes) / result.instances, .bytes)
        }
        if let time = result.processorMicroseconds { measurement.add("server per instance", time, .microseconds) }
        if let bytes = result.diskBytes { measurement.add("disk per instance", bytes, .bytes) }
        return measurement
    }

    /// The server's peak memory so far.
    static func memory(_ id: String, _ server: ServerProcess, _ data: String) throws -> Measurement {
        let facts = ProcessFacts(processID: server.processID)
        guard let peak = facts.peakResidentBytes, let now = facts.residentBytes else {
            throw BenchError("The server has exited")
        }
        var memory = Measurement(id: id, title: "memory at its peak", value: Double(peak) / 1e6, unit: .megabytes)
        memory.add("at the end", Double(now) / 1e6, .megabytes)
        memory.add("data folder", Double(Files.allocatedBytes(in: data)) / 1e6, .megabytes)
        return memory
    }
}
