import ProcessKit
import RaftCore
import RaftLog

/// Durable appends per second, compared with the raw disk for the same bytes. The kinds of writers alternate in short
/// rounds and the median counts, to filter out other activity on the machine.
struct LogMeasurement {
    let writers: Int
    let payloadBytes: Int
    let rounds: Int
    let sliceSeconds: Double

    /// As many groups as a node has at first.
    private static let nodeGroups = 2

    private struct Series {
        var sum = LogWriters.Outcome()
        var rates: [Double] = []

        mutating func add(_ outcome: LogWriters.Outcome) {
            self.sum += outcome
            self.rates.append(outcome.rate)
        }
    }

    private struct Results {
        var (one, batch, told, blocked) = (Series(), Series(), Series(), Series())
        var (toldEach, blockedEach) = (Series(), Series())
        var disk: [Double] = []
        /// The bytes per append, which the raw disk writes too.
        var bytes = 0
    }

    func run(_ folder: TemporaryFolder, _ report: inout Report) throws {
        var results = Results()
        for _ in 0..<self.rounds { try self.round(folder, &results) }
        self.report(results, &report)
    }

    private func round(_ folder: TemporaryFolder, _ results: inout Results) throws {
        let (shared, each) = (Self.nodeGroups, self.writers)
        results.one.add(try self.slice(folder, shared) { try $0.one(seconds: $1) })
        let one = results.one.sum
        results.bytes = one.appends > 0 ? one.writtenBytes / one.appends : 4096
        let path = folder.newPath("disk")
        let disk = try RawDisk.run(path: path, seconds: self.sliceSeconds, blockBytes: results.bytes)
        results.disk.append(disk.callsPerSecond)
        results.batch.add(try self.slice(folder, shared) { try $0.batches(of: self.writers, seconds: $1) })
        results.told.add(try self.slice(folder, shared) { try $0.told(self.writers, seconds: $1) })
        results.blocked.add(try self.slice(folder, shared) { try $0.blockedClients(self.writers, seconds: $1) })
        results.toldEach.add(try self.slice(folder, each) { try $0.told(self.writers, seconds: $1) })
        results.blockedEach.add(try self.slice(folder, each) { try $0.blocked(self.writers, seconds: $1) })
    }

    /// One timed run on a new log.
    private func slice(
        _ folder: TemporaryFolder,
        _ groups: Int,
        _ write: (LogWriters, _ seconds: Double) throws -> LogWriters.Outcome
    ) throws -> LogWriters.Outcome {
        try Interruption.check()
        let path = folder.newPath("log")
        try Files.makeFolder(path)
        defer { Files.removeTree(path) }
        let log = try MeasuredLog.open(path)
        defer { log.close() }
        return try write(LogWriters(log, groups: groups, payloadBytes: self.payloadBytes), self.sliceSeconds)
    }

    private func report(_ results: Results, _ report: inout Report) {
        var raw = Measurement(
            id: "raft.disk",
            title: "fdatasync after \(results.bytes) bytes, preallocated file",
            value: Self.median(results.disk),
            unit: .perSecond
        )
        raw.add("rounds", Double(results.disk.count), .count)
        report.add(raw)
        var single = Measurement(
            id: "raft.log.one",
            title: "durable appends, one writer",
            value: Self.median(results.one.rates),
            unit: .perSecond
        )
        self.addDetails(results.one, &single)
        report.add(single)
        var ratio = Measurement(
            id: "raft.log.one.ratio",
            title: "one writer against the disk, median of the rounds",
            value: Self.median(zip(results.one.rates, results.disk).map { $0 / $1 * 100 }),
            unit: .percent
        )
        ratio.aim = Aim(direction: .atLeast, limit: 80)
        report.add(ratio)
        for (id, title, series) in [
            ("batch", "one writer, batches of \(self.writers)", results.batch),
            ("told", "\(self.writers) writers that are told, \(Self.nodeGroups) groups", results.told),
            ("blocked", "\(self.writers) blocked threads, \(Self.nodeGroups) groups", results.blocked),
            ("told.groups", "\(self.writers) writers that are told, a group each", results.toldEach),
            ("blocked.groups", "\(self.writers) blocked threads, a group each", results.blockedEach),
        ] {
            report.add(self.measurement("raft.log.\(id)", title, series, results.one))
        }
    }

    private func measurement(_ id: String, _ title: String, _ series: Series, _ one: Series) -> Measurement {
        let ratios = zip(series.rates, one.rates).map { $0 / $1 }
        var measurement = Measurement(
            id: id,
            title: "times one writer: \(title)",
            value: Self.median(ratios),
            unit: .times
        )
        measurement.aim = Aim(direction: .atLeast, limit: 20)
        measurement.add("entries", Self.median(series.rates), .perSecond)
        self.addDetails(series, &measurement)
        return measurement
    }

    private func addDetails(_ series: Series, _ measurement: inout Measurement) {
        let (appends, flushes) = (Double(max(1, series.sum.appends)), Double(max(1, series.sum.flushes)))
        measurement.add("entries a sync", appends / flushes, .decimal)
        measurement.add("syncs", flushes / series.sum.seconds, .perSecond)
        measurement.add("processor", series.sum.processorSeconds / series.sum.seconds, .cores)
        measurement.add("written per entry", Double(series.sum.writtenBytes) / appends, .bytes)
    }

    private static func median(_ values: [Double]) -> Double {
        let sorted = values.sorted()
        return sorted.isEmpty ? 0 : sorted[sorted.count / 2]
    }
}
