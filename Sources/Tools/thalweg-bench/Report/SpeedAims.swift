/// The targets for speed and size that ``SpeedSummary`` lists. Each has the unit of its measurement.
extension Aim {
    /// Instances of three nodes to puts of etcd.
    static let throughput = Aim(direction: .atLeast, limit: 1, floor: 0.6)
    /// Completed tasks of the typical process to puts of etcd.
    static let typicalTasks = Aim(direction: .atLeast, limit: 1)
    /// The duration of the typical process at half load to that on idle nodes.
    static let durationAtHalfLoad = Aim(direction: .atMost, limit: 3)
    /// The rate with TLS and tokens to that without.
    static let withLogin = Aim(direction: .atLeast, limit: 0.9)
    /// The rate of eight groups to that of one, on full cores.
    static let eightGroups = Aim(direction: .atLeast, limit: 0.95)
    /// Commands of one client to its puts.
    static let inSequence = Aim(direction: .atLeast, limit: 1.2, floor: 1)
    /// Instances to puts over delayed links.
    static let delayedThroughput = Aim(direction: .atLeast, limit: 1)
    /// The time of a command on one node to its budget.
    static let oneCommand = Aim(direction: .atMost, limit: 1, floor: 1.15)
    /// The processor time of an instance to that of a put: 190 and 330 µs where a put takes 187.
    static let processorTime = Aim(direction: .atMost, limit: 190.0 / 187.0, floor: 330.0 / 187.0)
    /// Bytes that three nodes write for an instance.
    static let diskBytes = Aim(direction: .atMost, limit: 6_000, floor: 12_000)
    /// The percentage of the rate that remains with ten million waiting instances.
    static let besideWaiting = Aim(direction: .atLeast, limit: 95, floor: 93)
    /// Milliseconds without an acknowledgement after the worst kill of a leader.
    static let longestFailover = Aim(direction: .atMost, limit: 50, floor: 100)
    /// The percentage by which searches slow the load.
    static let searchCost = Aim(direction: .atMost, limit: 5, floor: 15)
    /// The p99 of a search under load, in milliseconds.
    static let busySearch = Aim(direction: .atMost, limit: 50, floor: 200)
    /// Megabytes of an idle server.
    static let idleMemory = Aim(direction: .atMost, limit: 40)
    /// Megabytes of a server with all those waiting instances, at its peak.
    static let waitingMemory = Aim(direction: .atMost, limit: 250, floor: 400)
    /// Bytes of its data folder for each of them.
    static let waitingBytes = Aim(direction: .atMost, limit: 400, floor: 900)
    /// Milliseconds of its restart.
    static let waitingRestart = Aim(direction: .atMost, limit: 300, floor: 1_000)
}
