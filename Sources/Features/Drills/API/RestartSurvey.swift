import Alarms
import AlarmsFeature
import Basics
import DrillsModel
import Gateway
import HTTPAPI
import Node
import Runners
import RunnersFeature
import StateMachine

/// Gathers what a `RestartPlan` decides by.
struct RestartSurvey: Sendable {
    /// In milliseconds. The list of runners notes a heartbeat only every 30 seconds.
    private static let silence: Int64 = 45_000
    /// How long runners may need to find a node that has just started.
    private static let reunion = Duration.seconds(10)

    let agent: RestartAgent
    let health: any HealthGateway
    private(set) var plan: RestartPlan
    /// The members without a vote that are away. The plan does not have them.
    private(set) var leftOut: Set<NodeID> = []
    /// What the operator still has to do.
    private(set) var notes: [String] = []
    /// Whether a runner has another program installed than it runs.
    private(set) var hasReplacedRunner = false
    /// Which jobs a node or runner finishes before it restarts.
    private(set) var awaitedJobs: String?

    init(_ call: Call, _ purpose: RestartPlan.Purpose, key: Key? = nil) throws {
        guard let agent = call.services[RestartAgent.self] else { throw Problem.unsupported("Restarting") }
        self.agent = agent
        health = try call.health()
        plan = RestartPlan(purpose, key: key.map { "\($0)" })
    }

    /// Asks all nodes that are not left out.
    func reports(_ question: RestartQuestion) async -> [NodeID: RestartReport] {
        await withTaskGroup(of: (NodeID, RestartReport?).self) { group in
            for entry in health.picture.nodes where !leftOut.contains(entry.node) {
                group.addTask { (entry.node, await agent.ask(entry.node, question)) }
            }
            var reports: [NodeID: RestartReport] = [:]
            for await (node, report) in group { reports[node] = report }
            return reports
        }
    }

    mutating func askNodes(_ question: RestartQuestion) async {
        leftOut = agent.notices.leftOut(ofRestart: plan.key)
        let reports = await reports(question)
        let (picture, verdict) = (health.picture, health.verdict)
        plan.level = agent.node.groups.clusterLevel.rawValue
        plan.lacksMembers = !leftOut.isEmpty
        plan.nodes = picture.nodes.filter { !leftOut.contains($0.node) }.map { entry in
            var node = RestartPlan.Node(entry.node.rawValue)
            node.isVoter = entry.member.isVoter
            node.isLeader = picture.leaders[.cluster] == entry.node
            node.report = reports[entry.node]
            node.trouble = verdict[entry.node].flatMap { $0.condition >= .behind ? $0.reason : nil }
            return node
        }
        awaitedJobs =
            plan.nodes.compactMap { node in node.report?.awaitedJobs.map { "node \(node.id) finishes \($0)" } }.first
        notes = plan.nodes.compactMap { node in
            node.report?.changedUnit.map { Self.unitNote("node \(node.id)", unit: $0) }
        }
        notes += leftOut.sorted().map {
            "node \($0) was not restarted: it is away. Unless it has to start anyway, repeat this once it is back"
        }
    }

    /// Call it after `askNodes`.
    ///
    /// - Parameter begin: of the restart, by the clock of the group that lists the runners.
    mutating func readRunners(since begin: Int64) async throws {
        let view = View.runner
        var rows: [ViewRow] = []
        try await agent.node.queries.forEachPage(of: view, size: 1_000, consistency: .linearizable) { rows += $0 }
        let now = agent.node.clock.date.rawValue
        for row in rows {
            let name = row.text("name", of: view)
            let runner = ListedRunner(Array(row.text("settings", of: view).utf8))
            let seen = row.integer("seenAt", of: view) ?? 0
            let isSilent = now - seen > Self.silence
            guard seen > min(begin, now) - Self.silence else { continue }
            guard let process = runner.process else {
                if !isSilent, let release = runner.release(before: agent.node.configuration.version) {
                    notes.append(
                        "\(name) still runs release \(release). Install the package on its machine, and run there: "
                            + "systemctl restart thalweg-runner"
                    )
                }
                continue
            }
            // One that has started meanwhile needs no turn, unless that was just before the package was installed.
            let isFresh = row.integer("startedAt", of: view) ?? 0 >= begin && process.installedRelease == nil
            let hasRestarted = isFresh || plan.key != nil && process.restartKey == plan.key
            if !hasRestarted, !process.isRestarting, let reason = obstacle(to: process, named: name, isSilent: isSilent)
            {
                notes.append("\(name) was not restarted: \(reason)")
                continue
            }
            if process.isRestarting, !isSilent, let jobs = process.awaitedJobs {
                awaitedJobs = "\(name) finishes \(jobs)"
            }
            plan.runners.append(.init(name, hasRestarted: hasRestarted))
            hasReplacedRunner = hasReplacedRunner || process.installedRelease != nil
            notes += remarks(on: runner, process, named: name)
        }
    }

    /// Why a runner is left out. One that has begun to stop never is.
    private func obstacle(to process: ListedRunner.Process, named name: String, isSilent: Bool) -> String? {
        if isSilent, agent.uptime > Self.reunion { return "it is silent. Check that it runs" }
        if agent.runners?.isOverdue(name, in: plan.key) == true { return "it did not react. Restart it by hand" }
        let version = agent.node.configuration.version
        // Until the nodes are upgraded, their release is not the one to compare with.
        guard plan.purpose == .restart || !plan.hasPendingNodes, process.installedRelease ?? version != version else {
            return nil
        }
        return "its machine does not have the nodes' release, \(version), installed. Install that there"
    }

    private func remarks(on runner: ListedRunner, _ process: ListedRunner.Process, named name: String) -> [String] {
        var remarks: [String] = []
        if let release = runner.release(before: agent.node.configuration.version) {
            remarks.append(
                "\(name) still runs release \(release). Install the package on its machine, and upgrade again"
            )
        }
        if plan.key != nil, process.restartKey == plan.key, process.installedRelease != nil {
            remarks.append("\(name) has restarted, but does not run the installed program. See its log")
        }
        let hasNewOptions = plan.nodes.contains {
            $0.report?.host == process.host && $0.report?.runnerChangedAt ?? 0 > process.launchedAt
        }
        if let unit = process.changedUnit ?? (hasNewOptions ? "thalweg-runner" : nil) {
            remarks.append(Self.unitNote(name, unit: unit))
        }
        return remarks
    }

    private static func unitNote(_ name: String, unit: String) -> String {
        "The unit or the environment file of \(name) has changed, which only systemd can apply. Run on its machine: "
            + "systemctl daemon-reload && systemctl restart \(unit)"
    }
}
