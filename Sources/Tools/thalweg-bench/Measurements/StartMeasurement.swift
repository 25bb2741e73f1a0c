/// How fast a server starts, and its memory when idle.
struct StartMeasurement {
    private static let startAim = Aim(direction: .atMost, limit: 100)
    private static let idleSeconds = 2.0

    let count: Int

    /// - Parameter filledFolder: a data folder that no server uses now; nil leaves that measurement out.
    func run(_ launcher: ServerLauncher, _ filledFolder: String?, _ report: inout Report) throws {
        let empty = try StartUp.times(launcher, count: self.count) { launcher.newPath("empty") }
        let aim = Self.startAim
        report.add(Self.measurement("start.empty", "start to ready, empty folder, median", empty, aim: aim))
        if let filledFolder {
            let filled = try StartUp.times(launcher, count: self.count) { filledFolder }
            report.add(Self.measurement("start.filled", "start to ready, filled folder, median", filled, aim: aim))
        }
        report.add(try Self.idleMemory(launcher))
    }

    /// The size of a server with an empty folder that nobody uses.
    static func idleMemory(_ launcher: ServerLauncher) throws -> Measurement {
        let (server, _) = try StartUp.run(launcher, data: launcher.newPath("idle"))
        defer { server.stop() }
        try pause(seconds: Self.idleSeconds)
        guard let bytes = ProcessFacts(processID: server.processID).residentBytes else {
            throw BenchError("The server has exited")
        }
        var idle = Measurement(
            id: "memory.idle",
            title: "memory of an idle server",
            value: Double(bytes) / 1e6,
            unit: .megabytes
        )
        idle.aim = .idleMemory
        return idle
    }

    /// - Parameters:
    ///   - seconds: of each start, in order of size.
    ///   - aim: of the median, in milliseconds.
    static func measurement(_ id: String, _ title: String, _ seconds: [Double], aim: Aim) -> Measurement {
        var measurement = Measurement(
            id: id,
            title: title,
            value: seconds[seconds.count / 2] * 1e3,
            unit: .milliseconds
        )
        measurement.aim = aim
        measurement.add("shortest", (seconds.first ?? 0) * 1e3, .milliseconds)
        measurement.add("longest", (seconds.last ?? 0) * 1e3, .milliseconds)
        measurement.add("starts", Double(seconds.count), .count)
        return measurement
    }
}
