/// The typical process on three nodes with TLS and tokens: at full load compared with etcd's puts, then its duration at
/// half that rate and on idle nodes.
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
        let (rate, instances, isAtLeader) = try full.run(cluster, etcd, TypicalProcess.model, &report)
        let bytes = Double(try cluster.counter("thalweg_event_bytes_total", of: cluster.leader()))
        let title = "events in the log per instance"
        report.add(Measurement(id: Self.id + ".log", title: title, value: bytes / Double(instances), unit: .bytes))

        // A worker that took its jobs one by one would be a queue of its own.
        var half = self.load
        (half.workers, half.jobsAtOnce) = (max(1, half.workers / half.activationSize), half.activationSize)
        var idle = half
        half.instancesPerSecond = max(1, Int(rate / 2))
        half.seconds *= 2
        (idle.creators, idle.openLimit, idle.seconds) = (1, 1, idle.seconds / 2)
        let loaded = try self.duration(".latency", "half", half, on: cluster, isAtLeader: isAtLeader)
        let alone = try self.duration(".idle", "no", idle, on: cluster, isAtLeader: isAtLeader)
        var ratio = Measurement(
            id: Self.id + ".latency.ratio",
            title: "duration at half load to that at no load",
            value: loaded.value / alone.value,
            unit: .ratio
        )
        ratio.aim = .durationAtHalfLoad
        for measurement in [loaded, alone, ratio] { report.add(measurement) }
    }

    private func duration(
        _ suffix: String,
        _ name: String,
        _ load: InstanceLoad.Settings,
        on cluster: ThalwegCluster,
        isAtLeader: Bool
    ) throws -> Measurement {
        Progress.line("\(Self.id), \(name) load")
        let model = TypicalProcess.model.copy(named: name)
        let result = try GroupsSetup.throughput(load, of: model, on: cluster, isAtLeader: isAtLeader)
        guard result.duration.count > 0 else { throw BenchError("Expected finished instances at \(name) load") }
        var latency = Measurement(
            id: Self.id + suffix,
            title: "from creation to end at \(name) load, p50",
            value: Double(result.duration.median) / 1e6,
            unit: .milliseconds
        )
        latency.add("p99", Double(result.duration.p99) / 1e6, .milliseconds)
        latency.add("instances", result.rate, .perSecond)
        latency.add("create", result.creation)
        latency.add("complete", result.completion)
        return latency
    }
}
