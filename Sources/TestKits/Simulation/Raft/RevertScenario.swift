import Basics
import RaftCore

/// The consensus core while some servers, often a majority, are reverted to snapshots of their disks.
///
/// That is outside the atlas, and Raft's properties no longer hold. What must hold is that a fork does not stay silent:
/// no server follows a leader that lacks what it has applied, or lets a snapshot replace it, and no server stops
/// without cause.
package struct RevertScenario: Scenario {
    package let name = "revert"
    package let summary = "the consensus core, with disks that are reverted to snapshots"
    package let defects: [Defect] = []
    /// A planted mistake, which shows that the checks can fail.
    package var ignoresForks = false

    package init() {}

    package func run(seed: UInt64, options: ScenarioOptions) -> ScenarioReport {
        var circumstances = SimulationOptions(seed: seed)
        circumstances.defects = options.defects
        circumstances.ignoresForks = ignoresForks
        // Half of the clusters have lost their clocks, so that either history may have the later terms.
        circumstances.firstDate = seed % 2 == 0 ? 0 : 1_800_000_000_000
        circumstances.initialVoters = max(3, circumstances.initialVoters)
        circumstances.servers = circumstances.initialVoters
        circumstances.faultyTime = options.faultyTime ?? 800
        circumstances.disable(options.disabledFaults.union([.membership, .longDelay, .duplication]))
        // Both histories must get far enough to differ.
        circumstances.latency = 1...10
        circumstances.diskLatency = 0...10
        circumstances.electionTicks = 5
        circumstances.proposalInterval = 60
        circumstances.faultLimit = options.faultLimit ?? .max
        var simulation = RaftSimulation(circumstances)
        simulation.runWithRevertedDisks()
        return simulation.report
    }
}

extension FaultKind {
    package static let diskReverted = Self("disk-reverted")
    /// A server has stopped because its leader lacks its entries; not a fault, but counted like one.
    package static let forkNoticed = Self("fork-noticed")
    /// A server has stopped because it lacks what it has acknowledged; not a fault, but counted like one.
    package static let lossNoticed = Self("loss-noticed")
}

extension RaftSimulation {
    /// Longer than any message is delayed, as it takes to revert a machine.
    private static let downTime = 100

    fileprivate mutating func runWithRevertedDisks() {
        self.lineage = Lineage()
        self.runFaultyPhase()
        var victims = self.replicas.map(\.id)
        let isMajority = self.random.next(below: 3) > 0
        for _ in 0..<(isMajority ? victims.count / 2 : victims.count - 1) {
            victims.remove(at: self.random.next(below: victims.count))
        }
        let copies = victims.map { self.replicas[self.position($0)].diskCopy }
        self.run(for: self.random.next(below: self.options.faultyTime + 1))
        if !self.hasViolation {
            self.revert(to: copies)
            self.run(for: self.options.faultyTime)
            self.heal()
            self.run(for: 1_000)
            self.judge(victims: victims)
        }
        self.finish()
    }

    private mutating func run(for time: Int) { self.runEvents(until: self.now + time) { _ in false } }

    private mutating func revert(to copies: [SimulatedReplica]) {
        self.checker.isMuted = true
        for copy in copies {
            self.count(.diskReverted)
            self.replicas[self.position(copy.id)].crash(survivingWork: 0)
            self.replicas[self.position(copy.id)].isRetired = true
        }
        self.run(for: Self.downTime)
        // The others return after a reverted majority has worked for a while.
        if copies.count > 1 {
            let time = self.now + 300 + self.random.next(below: self.options.faultyTime + 1)
            for other in self.replicas where other.node != nil {
                self.replicas[self.position(other.id)].crash(survivingWork: 0)
                self.queue.plan(.start(other.id), at: time)
            }
        }
        for var copy in copies {
            copy.life = self.replicas[self.position(copy.id)].life
            self.replicas[self.position(copy.id)] = copy
            self.start(copy.id)
        }
    }

    private mutating func judge(victims: [NodeID]) {
        self.checker.isMuted = false
        guard let lineage = self.lineage else { return }
        for sentence in lineage.violations { self.checker.report(sentence) }
        let leader = self.replicas.first { $0.node?.role == .leader && $0.node?.term == $0.machine.term }
        for server in self.replicas {
            switch server.fault {
            case .forked where self.checker.hasFork: self.count(.forkNoticed)
            case .acknowledgedEntriesLost where victims.contains(server.id): self.count(.lossNoticed)
            case let fault?: self.checker.report("no node stops without cause: \(server.id) does, for \(fault)")
            case nil:
                guard let leader, !lineage.areRelated(server.machine, leader.machine) else { continue }
                self.checker.report("no silent fork: \(server.id) follows \(leader.id), which lacks its entries")
            }
        }
    }

    /// Called when a server has accepted a snapshot, which is going to replace its state.
    mutating func checkReplacement(by snapshot: Snapshot, in message: RaftMessage) {
        let machine = self.replicas[self.position(message.to)].machine
        guard self.lineage?.areRelated(machine, ChainMachine(snapshot: snapshot)) == false else { return }
        self.lineage?.violations.append("forked data is kept: a snapshot of \(message.from) replaces \(message.to)'s")
    }
}

/// The tree of all states that any server has had.
struct Lineage {
    var violations: [String] = []
    private var parents: [UInt64: UInt64] = [:]
    private var chains: [EntryID: UInt64] = [:]

    mutating func note(_ machine: ChainMachine, after parent: ChainMachine) {
        self.parents[machine.chain] = parent.chain
        let known = self.chains.updateValue(machine.chain, forKey: EntryID(term: machine.term, index: machine.index))
        if known ?? machine.chain != machine.chain {
            self.violations.append("no two histories share an entry's id: \(machine.index) of term \(machine.term)")
        }
    }

    /// Whether one state has come from the other.
    func areRelated(_ one: ChainMachine, _ other: ChainMachine) -> Bool {
        let (earlier, later) = one.index < other.index ? (one, other) : (other, one)
        var chain: UInt64? = later.chain
        for _ in 0..<later.index.distance(from: earlier.index) { chain = chain.flatMap { self.parents[$0] } }
        return chain == earlier.chain
    }
}
