/// A drill's load, faults and expectations. Read from a file in `chaos/`.
package struct Scenario: Hashable, Sendable {
    /// As many as a cluster may have: `GroupCounts.limit`, which drills do not import.
    package static let groupLimit = 1_024

    package var name: String
    /// The claim that the drill tests.
    package var hypothesis: String
    /// Describes the drill's impact, and how to stop it early.
    package var stop: String
    /// How many nodes the cluster has; one is a single server without a cluster.
    package var nodes: Int
    package var network: NetworkChoice
    /// How long new work is started, in seconds.
    package var duration: Double
    package var load: LoadPlan
    package var faults: [FaultPlan]
    package var expectations: Expectations
    /// Further options of `thalweg serve`.
    package var serveOptions: [String]
    /// How many groups of instances the cluster is founded with.
    package var groups = 1
    /// The nodes' sites in order: the first nodes are at the first site, and so on. Empty without sites.
    package var sites: [SitePlan] = []

    /// By node, counted from 0; empty without sites.
    var sitesOfNodes: [SitePlan] { self.sites.flatMap { Array(repeating: $0, count: $0.nodes) } }

    /// The nodes that are not there until a fault lets them join, counted from 0.
    var latecomers: [Int] {
        if self.faults.contains(where: { $0.kind == .grow }) { return Array(1..<self.nodes) }
        return (0..<self.nodes).filter { node in
            self.faults.contains { $0.kind == .join && $0.target == .node(node + 1) }
        }
    }

    /// The scenario in its short form.
    package func shortened(by variant: ShortVariant?) -> Scenario {
        guard let variant else { return self }
        var result = self
        if let duration = variant.duration { result.duration = duration }
        if let times = variant.times {
            for index in result.faults.indices { result.faults[index].times = min(result.faults[index].times, times) }
        }
        if let finish = variant.finishAll { result.expectations.finishAll = finish }
        if let ballast = variant.ballastMegabytes { result.load.ballastMegabytes = ballast }
        if let lasting = variant.lasting {
            for (index, fault) in result.faults.enumerated() {
                result.faults[index].lasting = min(fault.lasting, lasting)
            }
        }
        return result
    }
}

/// Nodes at one site, which may fail together.
package struct SitePlan: Hashable, Sendable {
    package var name: String
    package var nodes: Int
    package var electionPriority: Int
    /// Whether its nodes are learners.
    package var isStandby: Bool
}

/// How nodes reach each other.
package enum NetworkChoice: String, CaseIterable, Hashable, Sendable {
    /// Over the loopback interface; links cannot be disturbed.
    case plain
    /// Network namespaces of the drill's own where the machine allows it, else relays.
    case links
    /// Namespaces, or the drill cannot run.
    case namespaces
    /// Relays in the drill's own process.
    case relays
}

/// A scenario as written in its file, with its variant for a quick run.
package struct ScenarioFile: Hashable, Sendable {
    package var scenario: Scenario
    package var short: ShortVariant?
}

/// What is different in the short form of a scenario, which CI runs.
package struct ShortVariant: Hashable, Sendable {
    package var duration: Double?
    /// The largest number of repetitions of each fault.
    package var times: Int?
    package var finishAll: Double?
    /// The longest that a fault lasts.
    package var lasting: Double?
    package var ballastMegabytes: Int?
}

/// Kinds of process instances that the load mixes.
package enum LoadModel: String, CaseIterable, Hashable, Sendable {
    /// Waits for a timer, then for a job.
    case timer
    /// Waits for a message that the load publishes.
    case message
    /// Two jobs side by side.
    case parallel
    /// A sub-process whose job fails once and is tried again.
    case retries
    /// Like `timer`, but whoever creates it waits for its result.
    case awaited
    /// Like `message`, but the message is buffered or the instance waits for some seconds. It then listens for a
    /// duplicate.
    case mailbox
    /// One job, which `thalweg work` does.
    case command

    /// Whether the load publishes a message for each instance.
    var hasMessage: Bool { self == .message || self == .mailbox }
}

/// What clients and workers do during a drill.
package struct LoadPlan: Hashable, Sendable {
    /// New instances per second, by model.
    package var instancesPerSecond: [LoadModel: Double]
    /// Threads that start instances; spread over the nodes.
    package var clients: Int
    /// Worker processes per node.
    package var workersPerNode: Int
    /// How many variables serve as registers; 0 is none.
    package var registers: Int
    /// Threads per node that read and write registers.
    package var registerClientsPerNode: Int
    /// Pause of a register client after each operation, in seconds.
    package var registerPause: Double
    /// Variables of instances that are there before the load begins, and wait all the time.
    package var ballastMegabytes = 0
}
