/// The typical process on three nodes with TLS and tokens: at full load compared with etcd's puts, then at half that
/// rate.
struct TypicalMeasurement {
    private static let id = "cluster.typical"

    let load: InstanceLoad.Settings
    let rounds: Int

    /// - Parameter etcd: nil where it is not installed.
    func run(_ cluster: ThalwegCluster, _ etcd: EtcdCluster?, _ report: inout Report) throws {
        let full = ComparedThroughput(
            id: Self.id,
            condition: ", typical process",
            load: self.load,
            rounds: self.rounds,
            aim: .typicalTasks
        )
        let (rate, instances) = try full.run(cluster, etcd, TypicalProcess.model, &report)
        let bytes = Double(try cluster.counter("thalweg_event_bytes_total", of: cluster.leader()))
        let title = "events in the log per instance"
        report.add(Measurement(id: Self.id + ".log", title: title, value: bytes / Double(instances), unit: .bytes))

        var half = self.load
        half.instancesPerSecond = max(1, Int(rate / 2))
        half.seconds *= 2
        Progress.line("\(Self.id), half load")
        let result = try GroupsSetup.throughput(half, of: TypicalProcess.model.copy(named: "half"), on: cluster)
        guard result.duration.count > 0 else { throw BenchError("Expected finished instances at half load") }
        var latency = Measurement(
            id: Self.id + ".latency",
            title: "from creation to end at half load, p50",
            value: Double(result.duration.median) / 1e6,
            unit: .milliseconds
        )
        latency.add("p99", Double(result.duration.p99) / 1e6, .milliseconds)
        latency.add("instances", result.rate, .perSecond)
        latency.add("create", result.creation)
        latency.add("complete", result.completion)
        report.add(latency)
    }
}
