import ProcessKit

/// Fits a scenario to a running cluster, or refuses it before anything is done.
extension RunningCluster {
    /// In seconds: enough for an election, the detection and the alarm.
    private static let timeForAlarm = 5.0
    private static let longestOutage = 300.0

    /// What can be checked without asking the cluster.
    static func checkKinds(of scenario: Scenario) throws {
        if scenario.load.instancesPerSecond[.command] != nil {
            throw DrillFailure("The model 'command' is not for a running cluster. Use another one, or omit --cluster")
        }
        guard let fault = scenario.faults.first(where: { !$0.kind.suitsRunningCluster }) else { return }
        let kinds = FaultKind.allCases.filter(\.suitsRunningCluster).map(\.rawValue).joined(separator: ", ")
        throw DrillFailure(
            "A running cluster allows only the faults \(kinds), but the scenario has '\(fault.kind.rawValue)'"
        )
    }

    /// Whether the node silences itself. Otherwise the drill stops its process, which must be on this machine.
    func silencesItself(_ plan: FaultPlan) -> Bool { plan.target.isOneNode && self.obstacle(to: "silence") == nil }

    func fitting(_ scenario: Scenario) throws -> Scenario {
        var scenario = scenario
        scenario.nodes = self.members.count
        scenario.network = .plain
        scenario.sites = self.members.map {
            SitePlan(name: $0.site ?? "", nodes: 1, electionPriority: 0, isStandby: !$0.isVoter)
        }
        let wantsAlarm = scenario.expectations.alarmDelivered
        scenario.faults = try scenario.faults.map { try self.fitting($0, checksAlarm: wantsAlarm != false) }
        guard wantsAlarm == true else { return scenario }
        guard self.hasAlarmChannels else {
            throw DrillFailure("The scenario expects 'alarmDelivered', but the cluster has no channel for alarms")
        }
        guard scenario.faults.contains(where: self.raisesAlarm) else {
            throw DrillFailure("'alarmDelivered' needs a kill or a pause of one node, and --allow-drill-faults")
        }
        return scenario
    }

    private func raisesAlarm(_ plan: FaultPlan) -> Bool {
        plan.kind == .kill || plan.kind == .pause && self.silencesItself(plan)
    }

    private func fitting(_ plan: FaultPlan, checksAlarm: Bool) throws -> FaultPlan {
        var plan = plan
        let refusal = "This cluster cannot take the fault '\(plan.kind.rawValue)'."
        if case .node(let id) = plan.target {
            guard let index = self.members.firstIndex(where: { $0.id == id }) else {
                throw DrillFailure("\(refusal) It has no node \(id)")
            }
            plan.target = .node(index + 1)
        }
        if case .site(let name) = plan.target, !self.members.contains(where: { $0.site == name }) {
            throw DrillFailure("\(refusal) It has no site '\(name)'")
        }
        if let obstacle = self.obstacle(to: plan) { throw DrillFailure("\(refusal) \(obstacle)") }
        guard self.raisesAlarm(plan) else { return plan }
        plan.lasting = max(plan.lasting.rounded(.up), checksAlarm ? Self.timeForAlarm : 1)
        guard plan.lasting <= Self.longestOutage else { throw DrillFailure("\(refusal) It may last at most 5m") }
        return plan
    }

    /// The members at sites without a voter. Others without a vote are further nodes of the main site.
    var standby: [Member] {
        let sites = Set(self.members.filter(\.isVoter).map(\.site))
        return self.members.filter { !sites.contains($0.site) }
    }

    private func obstacle(to plan: FaultPlan) -> String? {
        let voters = self.members.count(where: \.isVoter)
        let few = voters < 3 ? "With fewer than three voters, it would stop serving" : nil
        switch plan.kind {
        case .kill where !plan.target.isOneNode: return "Its target must be leader, follower or 'node N'"
        case .kill: return self.obstacle(to: "crash") ?? few
        case .rollingRestart: return self.obstacle(to: "restart") ?? few
        case .switchOver:
            return self.obstacle(to: "switch-over") ?? (self.standby.isEmpty ? "It has no standby" : nil)
        case .transfer: return voters < 2 ? "It has only one voter" : nil
        case .pause where self.silencesItself(plan): return few
        case .pause where self.members.contains(where: \.address.isLocal): return nil
        default: return self.obstacle(to: "silence") ?? "Its target must be leader, follower or 'node N'"
        }
    }
}
