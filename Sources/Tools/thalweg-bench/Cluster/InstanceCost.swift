/// The cost of an instance on all nodes together: bytes on disk, and processor time compared with an etcd put.
struct InstanceCost {
    /// The prefix of the IDs.
    let id: String
    /// One of each round.
    let results: [InstanceLoad.Result]
    /// Of the same rounds; empty without etcd.
    let puts: [EtcdCluster.Puts]
    /// The targets apply only to the process with one task.
    var hasAims = true

    /// - Throws: when a round has completed no instance.
    func add(to report: inout Report) throws {
        let (own, other) = (self.id + ".processor", self.id + ".etcd.processor")
        var rounds = Rounds()
        for result in self.results {
            guard let time = result.processorMicroseconds else {
                throw BenchError("Expected completed instances in each round of '\(self.id)', but one had none")
            }
            rounds.add(Measurement(id: own, title: "processor time of an instance", value: time, unit: .microseconds))
        }
        for turn in self.puts {
            let time = turn.processorMicroseconds
            rounds.add(Measurement(id: other, title: "processor time of a put", value: time, unit: .microseconds))
        }
        for median in rounds.medians { report.add(median) }
        if !self.puts.isEmpty {
            let title = "processor time of an instance to that of a put"
            let aim: Aim? = self.hasAims ? Aim.processorTime : nil
            report.add(try rounds.ratio(own + ".ratio", title, of: own, to: other, aim: aim))
        }

        let bytes = self.results.compactMap(\.diskBytes)
        guard !bytes.isEmpty else {
            return report.omit(self.id + ".disk", "the data folders lie on no single disk; choose one with --folder")
        }
        var disk = Measurement(id: self.id + ".disk", title: "disk per instance", medianOf: bytes, unit: .bytes)
        if self.hasAims { disk.aim = .diskBytes }
        report.add(disk)
    }
}
