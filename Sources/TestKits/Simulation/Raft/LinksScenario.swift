import Basics
import RaftCore

/// The consensus core on thin links: after the usual faults come one large entry, a backlog, and a path that drops
/// large packets. A connected quorum must commit, and nothing but the last of these may cause an election.
package struct LinksScenario: Scenario {
    package let name = "links"
    package let summary = "the consensus core, on links with a bandwidth, queues and a largest packet"
    package let defects: [Defect] = []
    /// Planted mistakes, which show that the checks can fail.
    package var hasOneQueue = false
    package var isUnpaced = false

    package init() {}

    package func run(seed: UInt64, options: ScenarioOptions) -> ScenarioReport {
        var circumstances = SimulationOptions(seed: seed)
        circumstances.defects = options.defects
        circumstances.initialVoters = max(3, circumstances.initialVoters)
        circumstances.servers = circumstances.initialVoters
        circumstances.faultyTime = options.faultyTime ?? 1_500
        circumstances.faultLimit = options.faultLimit ?? .max
        circumstances.disable(options.disabledFaults.union([.membership]))
        // A server's own settings, at a smaller scale.
        circumstances.preVote = true
        circumstances.electionTicks = 10
        circumstances.proposalInterval = 80
        circumstances.maxInflightMessages = 256
        circumstances.maxMessageBytes = 1 << 20
        circumstances.maxUncommittedBytes = 1 << 20
        circumstances.pace = isUnpaced ? nil : ReplicationPace(ticks: 10, minBytes: 1_000)
        var simulation = RaftSimulation(circumstances)
        var links = ThinLinks(bytesPerMillisecond: simulation.draw(15...40), latency: simulation.draw(1...20))
        links.hasOneQueue = hasOneQueue
        simulation.run(on: links)
        return simulation.report
    }
}

extension RaftSimulation {
    fileprivate mutating func run(on links: ThinLinks) {
        self.links = links
        self.runFaultyPhase()
        self.heal()
        self.runEvents(until: self.now + 3_000) { _ in false }
        let elections = self.checker.elections
        // Each of these keeps a link busy for ten election timeouts.
        let bytes = 2_000 * links.bytesPerMillisecond
        self.commit(1, ofBytes: bytes, within: 3_000)
        // After a lost message the large entry is sent again, and the backlog must not be blamed for that copy.
        self.runEvents(until: self.now + 3_000) { _ in false }
        self.links?.longestWait = 0
        self.commit(bytes / 500, ofBytes: 500, within: 5_000)
        if let wait = self.links?.longestWait, wait > 1_000 {
            self.checker.report("short queues: a message has waited for \(wait) ms behind a backlog")
        }
        if self.checker.elections != elections { self.checker.report("stable leader: a busy link caused an election") }
        self.dropLargePacketsOfLeader()
        self.finish()
    }

    private var leader: RaftNode? {
        self.replicas.compactMap(\.node).filter { $0.role == .leader }.max { $0.term < $1.term }
    }

    /// - Returns: the index of the last of the entries.
    private mutating func propose(_ count: Int, ofBytes bytes: Int) -> LogIndex? {
        guard !self.hasViolation else { return nil }
        guard let leader = self.leader else {
            self.checker.report("liveness: a connected quorum has no leader")
            return nil
        }
        let payloads = Array(repeating: [UInt8](repeating: 1, count: bytes), count: count)
        self.with(leader.id) { _ = try? $0.propose(payloads) }
        return leader.lastIndex + count
    }

    private mutating func commit(_ count: Int, ofBytes bytes: Int, within time: Int) {
        guard let last = self.propose(count, ofBytes: bytes) else { return }
        self.expectProgress(within: time) { $0.replicas.allSatisfy { $0.machine.index >= last } }
    }

    private mutating func dropLargePacketsOfLeader() {
        guard let leader = self.leader?.id else { return }
        self.links?.largestPacket[leader] = 400
        guard let last = self.propose(1, ofBytes: 500) else { return }
        // After a split vote the same node may win again, because its log is the longest. That takes two idle times.
        let elections = self.checker.elections
        self.expectProgress(within: 5 * ThinLinks.idleTime) { $0.checker.elections > elections }
        self.expectProgress(within: 10 * ThinLinks.idleTime) { $0.checker.highestCommit > last }
    }

    private mutating func expectProgress(within time: Int, _ isReached: (Self) -> Bool) {
        guard !self.runEvents(until: self.now + time, isReached), !self.hasViolation, !isReached(self) else { return }
        self.checker.report("liveness: a connected quorum has made no progress within \(time) ms")
    }
}
