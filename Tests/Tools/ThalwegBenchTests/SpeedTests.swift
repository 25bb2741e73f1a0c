import JSON
import Testing

@testable import thalweg_bench

@Suite
struct SpeedTests {
    private static let load = InstanceLoad.Settings(
        creators: 31,
        workers: 33,
        openLimit: 1,
        warmUpSeconds: 0,
        seconds: 1
    )

    private func emptyReport() -> Report {
        let machine = MachineFacts(cores: 2, processor: "P", memoryBytes: 1, kernel: "K", fileSystem: "F")
        return Report(machine: machine, isQuick: false)
    }

    /// A second in which a thousand instances were created and completed.
    private func result(processorSeconds: Double = 1, diskBytes: Int? = nil) -> InstanceLoad.Result {
        var result = InstanceLoad.Result(seconds: 1, created: 1_000, completed: 1_000)
        result.consumption = Consumption(
            serverProcessorSeconds: processorSeconds,
            ownProcessorSeconds: 0,
            writtenBytes: 0,
            diskBytes: diskBytes
        )
        return result
    }

    /// The line of the summary that begins with a label, with single spaces.
    private func line(_ label: String, of report: Report) -> String? {
        let lines = SpeedSummary.text(of: report).split(separator: "\n")
        let squeezed: [String] = lines.map { $0.split(separator: " ").joined(separator: " ") }
        return squeezed.first { $0.hasPrefix(label) }
    }

    @Test(arguments: [(250.0, "aim"), (250.5, "floor"), (400.0, "floor"), (400.5, "below the floor")])
    func `a value is judged by its aim and its floor`(value: Double, verdict: String) {
        var report = self.emptyReport()

        report.add(Measurement(id: "waiting.memory", title: "", value: value, unit: .megabytes))

        #expect(
            self.line("memory, peak", of: report) == "memory, peak, with waiting \(value) MB ≤ 250 MB 400 MB \(verdict)"
        )
        #expect(self.line("instances to", of: report) == "instances to etcd's puts - ≥ 1.00 0.60 not measured")
    }

    @Test func `the summary fits 80 columns even when everything is far too large`() {
        var report = self.emptyReport()
        for row in SpeedSummary.rows {
            report.add(Measurement(id: row.id, title: "", value: 99_999, unit: row.unit))
        }

        let lines = SpeedSummary.text(of: report).split(separator: "\n")
        let widest = lines.map(\.count).max() ?? 0

        #expect(lines.count == SpeedSummary.rows.count + 2)
        #expect(widest <= 80)
    }

    @Test(arguments: [(0.6, true, "but the floor of 0.60"), (0.5, false, "nor the floor of 0.60")])
    func `the table and the JSON text show the floor`(value: Double, isMet: Bool, text: String) throws {
        var report = self.emptyReport()
        report.add(Measurement(id: "a", title: "", value: value, unit: .ratio, aim: .throughput))

        let measurements = try JSONParser.parse(report.json()).objectValue?["measurements"]?.arrayValue
        let aim = measurements?.first?.objectValue?["aim"]?.objectValue
        let floor = try #require(aim?["floor"]?.numberValue?.double)

        #expect(report.table().contains(text))
        #expect(abs(floor - 0.6) < 0.001)
        #expect(aim?["isFloorMet"]?.boolValue == isMet)
    }

    @Test func `a part that fails is named, and the others keep their results`() throws {
        var report = self.emptyReport()

        let failed = try SpeedCommand.attempt([.sequence, .delay, .idle], &report) { part, report in
            if part == .delay { throw BenchError("no links") }
            report.add(Measurement(id: part.rawValue, title: "", value: 1, unit: .count))
        }

        #expect(failed == [.delay])
        #expect(report.measurements.map(\.id) == ["sequence", "idle"])
        #expect(report.table().contains("NOT MEASURED: delay: no links"))
    }

    @Test func `processor time is judged against the puts of the same round`() throws {
        var report = self.emptyReport()
        // 250, 500 and 750 µs against 250, 125 and 500: the ratio of the medians would be 2.
        let results = [0.25, 0.5, 0.75].map { self.result(processorSeconds: $0, diskBytes: 7_000_000) }
        let puts = [4_000.0, 8_000.0, 2_000.0].map { EtcdCluster.Puts(perSecond: $0, cores: 1) }

        try InstanceCost(id: "cluster.throughput", results: results, puts: puts).add(to: &report)

        #expect(self.line("processor time to", of: report) == "processor time to a put's 1.50 ≤ 1.02 1.76 floor")
        #expect(self.line("of an instance", of: report) == "of an instance 500 µs")
        #expect(self.line("of a put", of: report) == "of a put 250 µs")
        #expect(self.line("disk per instance", of: report) == "disk per instance 7,000 B ≤ 6,000 B 12,000 B floor")
    }

    @Test func `without etcd and without a known disk the processor time alone is reported`() throws {
        var report = self.emptyReport()

        try InstanceCost(id: "a", results: [self.result()], puts: []).add(to: &report)

        #expect(report.measurements.map(\.id) == ["a.processor"])
        #expect(report.table().contains("NOT MEASURED: a.disk"))
    }

    @Test func `round trips limit clients that have one request open, and no others`() throws {
        var report = self.emptyReport()
        var busy = Self.load
        busy.jobsAtOnce = 32
        let limit = DelayLimit(load: Self.load, delayMilliseconds: 10)
        let puts = [EtcdCluster.Puts(perSecond: 2_260)]

        let share = try #require(limit.share("cluster.delay.limit", [self.result()], puts))
        let unbound = DelayLimit(load: busy, delayMilliseconds: 10).share("a", [self.result()], puts)
        report.add(share)

        #expect(Int(limit.instancesPerSecond) == 1_575)
        #expect(self.line("share", of: report) == "share of the links' limit 63.5 %")
        #expect(self.line("that limit", of: report) == "that limit to etcd's puts 0.70")
        #expect(unbound?.id == nil)
    }

    @Test func `the lateness of packets is told by its mean and its p99`() {
        var lateness = Lateness()
        let before = lateness.details

        for _ in 0..<9 { lateness.record(10_000) }
        lateness.record(1_010_000)

        let values = lateness.details.map(\.value)
        #expect(before.isEmpty)
        #expect(values.first == 110)
        #expect(abs(values[1] - 1_010) < 10)
    }

    @Test func `a command may take an empty request, one and a half syncs and 100 microseconds`() {
        var (empty, sync) = (LatencyHistogram(), LatencyHistogram())
        empty.record(50_000)
        sync.record(200_000)

        let budget = LatencyMeasurement.budget(empty: empty, sync: sync)

        #expect(abs(budget - 450) < 4)
    }
}
