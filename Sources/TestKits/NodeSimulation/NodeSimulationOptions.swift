import Basics
import ProcessEngine
import RaftLog
import ReplicaCore
import SQLite
import Simulation

/// The parameters of one run, all drawn from its seed so that runs differ in kind and not only in timing. Times are
/// simulated milliseconds, and chances are thousandths.
struct NodeSimulationOptions: Sendable {
    var seed: UInt64
    /// Overrides for the seed's parameters.
    var scenario: ScenarioOptions
    var founders: Int
    /// Whether it is a single server that can never join a cluster. Without this, one founder is a cluster that may
    /// grow.
    var isAlone = false
    /// Whether the group of definitions runs too; otherwise group 1 is given its definitions directly.
    var hasClusterGroup: Bool
    /// The final number of instance groups. More than one requires the group of definitions.
    var instanceGroups = 1
    /// How many of them are added during the run.
    var addedGroups = 0
    /// Whether `GroupGrowth` decides when to add them, in a cluster of five.
    var growsByLoad = false
    var faultyTime = 12_000
    /// The fault-free time within which everything must settle.
    var healingTime = 60_000
    var tickTime = 50
    var lossChance: Int
    var duplicateChance: Int
    var latency: ClosedRange<Int>
    var diskLatency: ClosedRange<Int>
    var faultInterval: Int
    var upkeepInterval: Int
    /// Entries kept in the log behind what is durable.
    var logTail: UInt64
    var checkpointBytes: Int
    var logSegmentBytes: Int
    var logCacheBytes: Int
    var instances: Int
    var registers: Int
    var workers: Int
    /// The range of job activation timeouts, in milliseconds.
    var jobTimes = 300...3_000
    /// Whether workers send an idempotency key, and retry with it when the response is lost.
    var repeatsActivations = false
    var maxMessageBytes: Int
    var maxInflightMessages: Int
    var leaseGrace: Int64
    /// How many of a leader's batches may be in flight at once.
    var openBatches: Int
    var compressesEvents = false
    var replyPatience = EngineLimits().replyPatience
    /// Whether there is an instance that never ends by itself.
    var hasRunaway: Bool
    /// Whether there is an instance whose timer crashes every process that triggers it.
    var hasTrap: Bool
    /// Whether nodes monitor each other and keep alarms, which requires the group of definitions.
    var hasAlarms = false
    /// See `SimulatedDates`.
    var hasWrongDates = false
    /// How likely each kind of fault is, relative to the others.
    var weights: [(kind: FaultKind, weight: Int)]

    /// Draws the parameters for a seed.
    init(seed: UInt64, scenario: ScenarioOptions = ScenarioOptions()) {
        var random = SplitMix64(seed: seed ^ 0x0DE5_0000_71DE_5EED)
        func range(_ lowest: Int, _ highest: Int) -> Int { lowest + random.next(below: highest - lowest + 1) }
        let scenario = Self.showingDefects(scenario)
        self.seed = seed
        self.scenario = scenario
        if let time = scenario.faultyTime { self.faultyTime = time }
        self.founders = [1, 3, 3, 3, 3, 3][range(0, 5)]
        self.hasClusterGroup = range(0, 1) > 0
        self.lossChance = range(0, 2) > 0 ? range(0, 100) : 0
        self.duplicateChance = range(0, 1) > 0 ? range(0, 100) : 0
        let base = range(1, 5)
        self.latency = base...(base + range(0, 40))
        self.diskLatency = 0...range(0, 40)
        self.faultInterval = [range(150, 900), range(900, 4_000)][range(0, 1)]
        self.upkeepInterval = range(200, 1_500)
        self.logTail = UInt64([0, 3, 20, 100][range(0, 3)])
        self.checkpointBytes = [32 << 10, 128 << 10, 1 << 20][range(0, 2)]
        self.logSegmentBytes = [16, 64, 512][range(0, 2)] << 10
        self.logCacheBytes = [0, 4_000, 1 << 20][range(0, 2)]
        self.instances = range(6, 24)
        self.registers = range(1, 2)
        self.workers = range(1, 3)
        self.maxMessageBytes = [2_000, 1 << 20][range(0, 1)]
        self.maxInflightMessages = [1, 4, 256][range(0, 2)]
        self.leaseGrace = [0, 500][range(0, 1)]
        self.openBatches = [1, 2, 8][range(0, 2)]
        self.weights = FaultKind.ofNodes.map { ($0, range(0, 4)) }
        self.hasRunaway = range(0, 3) == 0
        self.hasTrap = range(0, 3) == 0
        // So short that many activations expire before the worker hears of them.
        if Self.isChosen(seed, by: 0x0DE5_0000_4A57_0064) {
            self.jobTimes = 20...300
            self.repeatsActivations = true
        }
        // Only for some seeds: the others must take the same course with any version of the compression library.
        self.compressesEvents = Self.isChosen(seed, by: 0x0DE5_0000_2517_0004)
        let isAlone = Self.isChosen(seed, by: 0x0DE5_0000_A10E_008C)
        self.addedGroups = scenario.addedGroups ?? 0
        // Low seeds keep the course that tests know.
        self.growsByLoad = self.addedGroups > 0 && seed > 1_000 && !seed.isMultiple(of: 2)
        if self.growsByLoad { self.founders = 5 }
        // A single server cannot add groups.
        if isAlone, !scenario.disabledFaults.contains(.alone), self.addedGroups == 0 { self.beAlone() }
        if Self.isChosen(seed, by: 0x0DE5_0000_A1A2_0246) || self.has(.stopsWithoutProbes) {
            self.hasAlarms = true
            self.hasClusterGroup = true
        }
        if self.hasClusterGroup, Self.isChosen(seed, by: 0x0DE5_0000_6700_0D00) { self.instanceGroups = 3 }
        if let groups = scenario.groups { (self.instanceGroups, self.hasClusterGroup) = (groups, true) }
        precondition(self.foundedGroups > 0, "Expected fewer added groups than groups, but got \(self.addedGroups)")
        if Self.choosesWrongDates(seed, scenario) { self.getWrongDates() }
        // The slots of a drained group move one share at a time.
        if self.instanceGroups > 1 { self.healingTime *= 2 }
    }

    /// No seed adds groups by itself, so defects that need added groups turn them on.
    private static func showingDefects(_ asked: ScenarioOptions) -> ScenarioOptions {
        let ofGrowth: Set<Defect> = [.addedGroupsNotSearched, .cursorsOfOneGroup, .lastOccurrenceDropped]
        guard asked.groups == nil, !asked.defects.isDisjoint(with: ofGrowth) else { return asked }
        var options = asked
        (options.groups, options.addedGroups, options.faultyTime) = (4, 2, asked.faultyTime ?? 3_000)
        return options
    }

    /// Whether a seed is in the eighth of all seeds that a number selects. It uses a separate generator, so the other
    /// seeds' runs are unaffected.
    ///
    /// - Parameter number: must not select any seed that tests use for something else.
    private static func isChosen(_ seed: UInt64, by number: UInt64) -> Bool {
        var random = SplitMix64(seed: seed ^ number)
        return random.next(below: 8) == 0
    }

    /// Low seeds keep the course that tests know, unless a defect needs wrong dates.
    private static func choosesWrongDates(_ seed: UInt64, _ scenario: ScenarioOptions) -> Bool {
        guard !scenario.disabledFaults.contains(.wrongDate) else { return false }
        return !scenario.defects.isDisjoint(with: [.dateOfStartKept, .dateConfirmedAlone])
            || seed > 1_000 && Self.isChosen(seed, by: 0x0DE5_0000_DA7E_0002)
    }

    /// One wrong date must be a minority, so the cluster keeps three voters.
    private mutating func getWrongDates() {
        guard self.founders == 3 else { return }
        self.hasWrongDates = true
        self.weights.removeAll { $0.kind == .membership || $0.kind == .diskLoss }
    }

    /// A single server has all groups and waits for no other node's leases.
    private mutating func beAlone() {
        self.isAlone = true
        self.founders = 1
        self.hasClusterGroup = true
        self.leaseGrace = ReplicaLimits().leaseGraceMilliseconds
        self.weights.removeAll { FaultKind.ofClusters.contains($0.kind) }
    }

    /// With several instance groups, they sleep so soon that it happens often in a run of a few seconds.
    var sleep: SleepTiming? {
        guard self.instanceGroups > 1 else { return nil }
        var timing = SleepTiming()
        timing.idleTicks = 3
        timing.round = 3_000
        return timing
    }

    /// An instance's work budget, small enough for a run to exhaust it.
    static let instanceBurst: Int64 = 300
    static let instanceWorkInAll: Int64 = 900

    /// How nodes treat unsynced data that they find on their disks.
    var settling: WriteAheadRecovery {
        self.has(.cacheTrustedAtOpen) ? .nothing : self.has(.givenUpPagesTrusted) ? .syncs : .rewrites
    }

    /// The same for the log.
    var logSettling: RaftLogOptions.Settling {
        switch self.settling {
        case .rewrites: .rewrites
        case .syncs: .syncs
        case .nothing: .nothing
        }
    }

    /// How many groups keep instances at the start.
    var foundedGroups: Int { self.instanceGroups - self.addedGroups }

    var hasSearches: Bool { self.scenario.addedGroups != nil }

    /// How often a timer is to start an instance.
    var timerOccurrences: Int { self.scenario.addedGroups != nil ? 3 : self.scenario.groups != nil ? 1 : 0 }

    /// In their order, with those that will be added.
    var groupNumbers: [GroupID] { self.groupNumbers(through: self.instanceGroups) }

    func groupNumbers(through last: Int) -> [GroupID] {
        let first = self.hasClusterGroup ? EngineGroups.cluster : EngineGroups.instances
        return (first.rawValue...UInt32(last)).map { GroupID($0) }
    }

    /// How many steps one command of an instance takes before it yields.
    var stepsPerCommand: Int { self.has(.batchesWithoutEnd) ? 6_000 : EngineLimits().stepsPerCommand }

    var engineLimits: EngineLimits {
        var limits = EngineLimits()
        limits.stepsPerCommand = self.stepsPerCommand
        limits.replyPatience = self.replyPatience
        // Make a slot move take several steps even with the few rows of a run.
        limits.slotRowsPerStep = 24
        return limits
    }

    func has(_ defect: Defect) -> Bool { self.scenario.defects.contains(defect) }
}

extension FaultKind {
    /// A link is cut in one direction.
    static let oneWayCut = Self("one-way-cut")
    /// A node's clock or disk is found to be wrong, so that it may not lead for a while.
    static let mayNotLead = Self("may-not-lead")

    /// A sync hangs for many election timeouts, blocking everything that waits for the disk.
    static let hungDisk = Self("hung-disk")
    /// Another node became leader while a leader's disk hung; not a fault, but counted like one.
    static let hangOutlived = Self("hang-outlived")
    /// A command crashes every process that executes it.
    static let trap = Self("trap")

    /// The run uses a single server; not a fault, but counted like one. If it is disabled, the seed runs its cluster
    /// instead.
    static let alone = Self("alone")

    /// A notification about an alarm has arrived; not a fault, but counted like one.
    static let notified = Self("notified")
    /// A node was stopped after `can-stop` had agreed.
    static let plannedStop = Self("planned-stop")
    /// A follower has fallen asleep; not a fault, but counted like one.
    static let sleep = Self("sleep")
    /// A group has been handed slots; not a fault, but counted like one.
    static let slotMove = Self("slot-move")
    /// A drained group has retired; not a fault, but counted like one.
    static let groupRetired = Self("group-retired")
    /// A message was sent to an instance in another group; not a fault, but counted like one.
    static let remoteMessage = Self("remote-message")
    /// All added groups serve and have their slots; not a fault, but counted like one.
    static let groupsAdded = Self("groups-added")
    /// The load has called for more groups; not a fault, but counted like one.
    static let grownByLoad = Self("grown-by-load")
    /// A search over all groups was checked; not a fault, but counted like one.
    static let search = Self("search")
    /// It has found an instance in an added group; not a fault, but counted like one.
    static let foundInAddedGroup = Self("found-in-added-group")

    /// Faults that need other nodes: to be cut off from, to join, or to repair damage.
    static let ofClusters: Set<FaultKind> = [
        .partition, .oneWayCut, .membership, .diskLoss, .rottenRow, .wrongRow, .strayRows, .bitFlip,
    ]

    /// The faults that are injected into nodes, in a fixed order.
    static let ofNodes: [FaultKind] = [
        .powerCut, .crashAtWrite, .crash, .partition, .oneWayCut, .diskStall, .diskFull, .clockJump, .pause, .transfer,
        .compaction, .membership, .diskLoss, .mayNotLead, .rottenRow, .killAtWrite, .syncFailure,
        .hungDisk, .wrongRow, .strayRows, .bitFlip,
    ]
}
