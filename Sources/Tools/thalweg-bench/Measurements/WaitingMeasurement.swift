import ProcessKit

/// The cost of very many waiting instances: in throughput, memory, disk space and start-up time.
struct WaitingMeasurement {
    private static let names = CrowdedThroughput.Names(
        alone: "waiting.alone",
        creation: "waiting.creation",
        beside: "waiting.million",
        ratio: "waiting.ratio"
    )
    /// Longer than state changes stay unsaved.
    private static let restSeconds = 10.0

    let load: InstanceLoad.Settings
    let waiting: Int
    /// Starts of which the median is taken.
    let starts: Int

    func run(_ launcher: ServerLauncher, _ model: Model, _ report: inout Report) throws {
        let data = launcher.newPath("waiting")
        let server = try launcher.startLoggedIn(data: data)
        defer { server.stop() }
        Progress.line("server \(server.processID) listens on port \(server.port)")
        let throughput = CrowdedThroughput(
            names: Self.names,
            load: self.load,
            waiting: self.waiting,
            ratioAim: .besideWaiting,
            startEmpty: { try launcher.startLoggedIn(data: launcher.newPath("empty")) }
        )
        try throughput.run(model, server, &report)

        var memory = try ThroughputMeasurement.memory("waiting.memory", server, data)
        memory.aim = .waitingMemory
        try pause(seconds: Self.restSeconds)
        if let idle = ProcessFacts(processID: server.processID).residentBytes {
            memory.add("idle", Double(idle) / 1e6, .megabytes)
        }
        report.add(memory)

        server.stop()
        let size = self.size(of: data)
        report.add(size)
        let each = size.value * 1e6 / Double(self.waiting)
        var disk = Measurement(id: "waiting.disk", title: "that for each waiting instance", value: each, unit: .bytes)
        disk.aim = .waitingBytes
        disk.add("waiting", Double(self.waiting), .count)
        report.add(disk)
        let seconds = try StartUp.times(launcher, count: self.starts) { data }
        report.add(
            StartMeasurement.measurement(
                "waiting.restart",
                "start to ready with all of them, median",
                seconds,
                aim: .waitingRestart
            )
        )
    }

    private func size(of data: String) -> Measurement {
        var size = Measurement(
            id: "waiting.folder",
            title: "data folder of the stopped server",
            value: Double(Files.allocatedBytes(in: data)) / 1e6,
            unit: .megabytes
        )
        for part in ["state", "history", "log"] {
            size.add(part, Double(Files.allocatedBytes(in: "\(data)/\(part)")) / 1e6, .megabytes)
        }
        return size
    }
}
