/// The results of a drill, from which reports are made.
struct DrillRecord: Sendable {
    var scenario: Scenario
    var isShort = false
    var isOfRunningCluster = false
    var origin = DrillOrigin()
    var network = ""
    /// Names of the nodes, by index.
    var nodeNames: [String] = []
    /// Seconds since the drill began.
    var loadBegan = 0.0
    var loadEnded = 0.0
    var finished = 0.0
    var faults: [FaultRecord] = []
    var roles: [RoleChange] = []
    var acknowledgements: [Acknowledgement] = []
    /// Instances started and acknowledged, by model.
    var instances: [LoadModel: Int] = [:]
    var jobsCompleted = 0
    /// Seconds from the creation to the completion of each job of `thalweg work`; infinite if it is still open.
    var jobDelays: [Double] = []
    var messagesPublished = 0
    var repeats: [String: Int] = [:]
    var findings: [Finding] = []
    /// False if it broke off before anything could be checked.
    var isAudited = true
    /// How many findings of these kinds the node with the most has.
    var lost = 0
    var doubled = 0
    /// Whether its instances were deleted; nil where they need not be.
    var cleanup: Verdict?
    /// The announced losses that really occurred.
    var excused = AnnouncedLoss.Tally()
    /// Alarms that the scenario forbids, and that were raised.
    var falseAlarms: [String] = []
    var registers = RegisterCheck.Verdict(holds: true, text: "no registers")
    var registerOperations = 0
    /// Each node's state digest; nil if it reports none.
    var digests: [String?] = []
    /// The number of nodes that have left the cluster permanently, and are not queried.
    var absentNodes = 0
    var alarms: [FaultRecord.Proof] = []
    var quorum: [FaultRecord.Proof] = []
    /// Processes that exited unexpectedly.
    var crashes: [String] = []
    /// Why it was aborted; nil if it ran to completion.
    var aborted: String?

    var timeline: Timeline {
        Timeline(answered: self.acknowledgements.map { $0.answered }, start: self.loadBegan, end: self.loadEnded)
    }

    /// The longest time in which no command was acknowledged, by any group or by one that had some to answer.
    var longestPause: Double { max(self.timeline.gaps.first?.length ?? 0, GroupPauses(self.acknowledgements).longest) }

    /// From each fault to the next acknowledged command; nil where none came. An operator's cluster has not recovered
    /// before all its groups have, whereas the scenarios for temporary ones may take a group down on purpose.
    var recoveries: [Double?] {
        let pauses = GroupPauses(self.isOfRunningCluster ? self.acknowledgements : [])
        return self.faults.map { fault in
            let slowest = pauses.longest(from: fault.recoveryBase, to: fault.ended ?? .infinity)
            return Timeline.recovery(since: fault.recoveryBase, self.acknowledgements).map { max($0, slowest) }
        }
    }

    /// Nil without jobs of `thalweg work`.
    var jobDelayText: String? {
        let delays = Distribution(self.jobDelays)
        guard let median = delays.median, let longest = delays.maximum else { return nil }
        guard longest.isFinite else { return "\(self.jobDelays.count { !$0.isFinite }) jobs were not completed" }
        let figures = "\(Figures.milliseconds(longest)) (longest), \(Figures.milliseconds(median)) (median)"
        return "\(figures) of \(self.jobDelays.count) jobs"
    }

    var verdicts: [Verdict] { Verdict.all(of: self) }
    var hasPassed: Bool { self.aborted == nil && self.verdicts.allSatisfy { $0.holds } }
}
