/// How much later than scheduled a ``DelayingSwitch`` delivered its packets.
struct Lateness: Sendable {
    private var histogram = LatencyHistogram()
    private var totalNanoseconds: UInt64 = 0

    /// Counts one packet.
    mutating func record(_ nanoseconds: UInt64) {
        self.histogram.record(nanoseconds)
        self.totalNanoseconds += nanoseconds
    }

    /// The mean and the p99; nothing if there was no packet.
    var details: [Measurement.Detail] {
        guard self.histogram.count > 0 else { return [] }
        let mean = Double(self.totalNanoseconds) / Double(self.histogram.count)
        return [
            Measurement.Detail(name: "packets late, mean", value: mean / 1e3, unit: .microseconds),
            Measurement.Detail(name: "packets late, p99", value: Double(self.histogram.p99) / 1e3, unit: .microseconds),
        ]
    }
}
