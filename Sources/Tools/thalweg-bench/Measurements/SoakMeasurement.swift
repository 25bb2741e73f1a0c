import ProcessKit

/// Whether memory, data folder and latencies stay flat under a long steady load while old instances expire.
struct SoakMeasurement {
    /// Nothing should grow; this allows for noise.
    private static let growthAimPercent = 10.0

    /// At a steady rate.
    let load: InstanceLoad.Settings
    /// Seconds for which finished instances are kept.
    let retention: Int
    /// Seconds between two samples.
    let interval: Double

    private struct Sample {
        let memoryMegabytes: Double
        let folderMegabytes: Double
        /// The p99 of the creations since the sample before.
        let creationMilliseconds: Double
    }

    func run(_ launcher: ServerLauncher, _ model: Model, _ report: inout Report) throws {
        let data = launcher.newPath("soak")
        let server = try launcher.start(data: data, arguments: ["--history-retention", "\(self.retention)s"])
        defer { server.stop() }
        Progress.line("server \(server.processID) listens on port \(server.port)")
        let definitionKey = try model.deploy(SequentialClient(port: server.port))
        let load = try InstanceLoad(self.load, model: model, server: server)
        var samples: [Sample] = []
        var lastTime = monotonicNanoseconds()
        var counted = LatencyHistogram()
        let result = try load.run {
            let now = monotonicNanoseconds()
            let times = load.creationTimes
            // This is called about once a second.
            guard (now - lastTime).seconds > self.interval - 0.5, times.count > counted.count else { return }
            samples.append(try self.sample(server, data, times.since(counted)))
            lastTime = now
            counted = times
        }
        report.add(ThroughputMeasurement.measurement("soak.rate", "created and completed, steady load", result))
        self.add("soak.memory", "growth of memory", samples.map(\.memoryMegabytes), .megabytes, &report)
        self.add("soak.folder", "growth of the data folder", samples.map(\.folderMegabytes), .megabytes, &report)
        let latencies = samples.map(\.creationMilliseconds)
        self.add("soak.latency", "growth of the p99 of a creation", latencies, .milliseconds, &report)

        let active = try Verification(client: SequentialClient(port: server.port))
            .keys(definitionKey: definitionKey, state: "ACTIVE")
        guard active.isEmpty else {
            throw BenchError("Expected no active instance after the load, but found \(active.count)")
        }
    }

    private func sample(_ server: ServerProcess, _ data: String, _ times: LatencyHistogram) throws -> Sample {
        guard let memory = ProcessFacts(processID: server.processID).residentBytes else {
            throw BenchError("The server has exited")
        }
        let sample = Sample(
            memoryMegabytes: Double(memory) / 1e6,
            folderMegabytes: Double(Files.allocatedBytes(in: data)) / 1e6,
            creationMilliseconds: Double(times.p99) / 1e6
        )
        Progress.line(
            "  memory \(Unit.megabytes.text(sample.memoryMegabytes)), data folder "
                + "\(Unit.megabytes.text(sample.folderMegabytes)), p99 of a creation "
                + Unit.milliseconds.text(sample.creationMilliseconds)
        )
        return sample
    }

    private func add(_ id: String, _ title: String, _ values: [Double], _ unit: Unit, _ report: inout Report) {
        guard let quarters = Self.quarters(values), quarters.second > 0 else {
            return report.omit(id, "there are too few samples")
        }
        var growth = Measurement(
            id: id,
            title: "\(title), last against second quarter",
            value: (quarters.last / quarters.second - 1) * 100,
            unit: .percent
        )
        growth.aim = Aim(direction: .atMost, limit: Self.growthAimPercent)
        growth.add("second quarter", quarters.second, unit)
        growth.add("last quarter", quarters.last, unit)
        growth.add("highest", values.max() ?? 0, unit)
        growth.add("samples", Double(values.count), .count)
        report.add(growth)
    }

    /// The medians of the second and the last quarter of values in the order of time; nil if there are too few to say.
    static func quarters(_ values: [Double]) -> (second: Double, last: Double)? {
        guard values.count >= 8 else { return nil }
        let size = values.count / 4
        let second = values[size..<(2 * size)].sorted()
        let last = values.suffix(size).sorted()
        return (second[size / 2], last[size / 2])
    }
}
